import type { RecordId } from "@rollcall/core/store";
import { originalOf } from "./identity-record.js";

/** The version of the stored format of the service record; see docs/reference/stored-form.md. */
const FORMAT = 1;

/** The id of the service record, which names the service that owns the records of a system. */
export const serviceRecordOf = (system: string): RecordId => ({ ...originalOf(system), key: "service" });

export const formatService = (service: string): string => JSON.stringify({ format: FORMAT, service });

export interface ServiceRecord {
  /** The owner of the records. */
  readonly service: string;
  /** The owners before `rollcall store rename --to-service`. */
  readonly former: readonly string[];
}

/**
 * Undefined if the state is missing or damaged. It ignores the version number in `format`, because later formats keep
 * these fields.
 */
export function parseService(state: string | null | undefined): ServiceRecord | undefined {
  try {
    const { former, service } = Object(JSON.parse(state ?? "null")) as Partial<Record<keyof ServiceRecord, unknown>>;
    return typeof service === "string"
      ? { service, former: Array.isArray(former) ? former.map(String) : [] }
      : undefined;
  } catch {
    return undefined;
  }
}
