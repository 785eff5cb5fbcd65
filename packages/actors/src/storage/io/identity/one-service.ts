import type { Store } from "@rollcall/core/store";
import { type AdmissionContext, ServiceAdmission } from "./service-admission.js";

/**
 * Wraps the store of a backend, so that its requests fail while its records belong to another service. See
 * `ServiceAdmission`.
 */
export function forOneService(context: AdmissionContext): Store {
  const { store } = context;
  const admission = new ServiceAdmission(context);
  const gated =
    <Args extends unknown[], Result>(method: (...args: Args) => Promise<Result>) =>
    (...args: Args) =>
      admission.isAdmitted ? method.apply(store, args) : admission.admit().then(() => method.apply(store, args));
  return {
    name: store.name,
    claim: gated(store.claim),
    commit: gated(store.commit),
    due: gated(store.due),
    keys: gated(store.keys),
    ...(store.dueOfAll && { dueOfAll: gated(store.dueOfAll) }),
    ...(store.peek && { peek: gated(store.peek) }),
    ...(store.read && { read: gated(store.read) }),
    ...(store.collections && { collections: gated(store.collections) }),
  };
}
