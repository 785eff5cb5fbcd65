import type { Clock, Endpoint } from "@rollcall/core";
import type { Logger, UniqueNode } from "@rollcall/membership/internal";
import { type KeptLease, loadRecordKeeper, type RecordPart } from "@rollcall/membership/internal";
import { placesOf } from "../address/places.js";
import type { RecordSettings } from "./use-backend.js";

/** Prepares the keeper of the cluster record. Only a node with a backend loads this code. */
export async function keepRecord(
  { leaseDetector, ...settings }: RecordSettings,
  node: { readonly self: UniqueNode; readonly bound: Endpoint; readonly formation: KeptLease },
  parts: { readonly clock: Clock; readonly logger: Logger },
): Promise<RecordPart> {
  const { RecordKeeper } = await loadRecordKeeper();
  const { bound, formation, self } = node;
  const options = { ...settings, formation, key: `${self.system}/$cluster`, places: placesOf(self, bound, parts) };
  return { leaseDetector, keeper: (context) => new RecordKeeper({ ...context, ...options }) };
}
