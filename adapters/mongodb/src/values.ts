import { randomUUID } from "node:crypto";
import type { ValuesDefinition } from "@rollcall/core/lease";
import { type Collection, DUPLICATE_KEY, type ReadOptions } from "./client/collection.js";
import { latestReads } from "./client/deployment.js";

/** Keeps each value in a document of the collection of leases. */
export function valuesOn(leases: Collection, service: string): ValuesDefinition {
  let latest: ReadOptions | undefined;
  return {
    read: (key, { signal }) =>
      leases.askPrepared(signal, async (requests) => {
        // A standalone server can become a replica set while the node runs.
        if (latest?.level !== "linearizable") latest = await latestReads(requests);
        const [found] = await requests.aggregate([{ $match: { _id: { service, key } } }], latest);
        if (!found) await requests.requireCollection();
        return found && { value: found.value, version: found.version };
      }),
    replace: (key, value, { signal, version }) =>
      leases.askPrepared(signal, async (requests) => {
        const upsert = version === undefined;
        if (upsert) await requests.requireCollection();
        const next = randomUUID();
        const q = { _id: { service, key }, version: version ?? { $exists: false } };
        const count = await requests.update({ q, u: { $set: { value, version: next } }, upsert }).catch((error) => {
          if (!upsert || error.code !== DUPLICATE_KEY) throw error;
        });
        return count === 1 ? next : undefined;
      }),
  };
}
