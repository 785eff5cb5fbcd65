import type { RecordId } from "@rollcall/core/store";
import { originalOf } from "./identity-record.js";

/** The version of the stored format of the service record; see docs/reference/stored-form.md. */
const FORMAT = 1;

/** The id of the service record, which names the service that owns the records of a system. */
export const serviceRecordOf = (system: string): RecordId => ({ ...originalOf(system), key: "service" });

export const formatService = (service: string): string => JSON.stringify({ format: FORMAT, service });

/**
 * Parses the name of the owning service from the service record. Undefined if the state is missing or damaged. It
 * ignores the version number in `format`, because later formats keep the field `service`.
 */
export function parseService(state: string | null | undefined): string | undefined {
  try {
    const { service } = Object(JSON.parse(state ?? "null")) as { readonly service?: unknown };
    return typeof service === "string" ? service : undefined;
  } catch {
    return undefined;
  }
}
