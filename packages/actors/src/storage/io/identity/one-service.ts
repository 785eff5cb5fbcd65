import { wrapStore } from "@rollcall/core/internal";
import type { Store } from "@rollcall/core/store";
import { type AdmissionContext, ServiceAdmission } from "./service-admission.js";

/**
 * Wraps the store of a backend, so that its requests fail while its records belong to another service. See
 * `ServiceAdmission`.
 */
export function forOneService(context: AdmissionContext): Store {
  const admission = new ServiceAdmission(context);
  return wrapStore(
    context.store,
    (method) =>
      (...args) =>
        admission.isAdmitted ? method(...args) : admission.admit().then(() => method(...args)),
  );
}
