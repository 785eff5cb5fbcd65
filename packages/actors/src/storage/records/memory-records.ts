import type { ShardAlarms } from "../alarms/shard-alarms.js";
import type { Commits } from "../gate/open-record.js";
import { ALWAYS_VALID } from "../session/permit.js";
import type { TypeRecords } from "./type-records.js";

/** Takes the place of the commit queue for a type without a store: each write counts as durable at once. */
const IMMEDIATE_COMMITS: Commits = {
  name: "memory",
  problem: undefined,
  countWaiting() {},
  write(writer) {
    if (writer.takeWrite() !== undefined) writer.written();
  },
};

/** The records of a type without a store. They have only alarms, which move with their shards. */
export function memoryRecords(collection: string, alarmsOf: (shard: number) => ShardAlarms | undefined): TypeRecords {
  return {
    isUnavailable: false,
    open: async ({ name }, key, shard) => ({
      id: { collection, key },
      shard,
      version: 0,
      state: null,
      alarms: alarmsOf(shard)?.of(name) ?? [],
      permit: ALWAYS_VALID,
      commits: IMMEDIATE_COMMITS,
    }),
    close() {},
    alarmsChanged: (name, shard, { sealedAlarms }) => alarmsOf(shard)?.set(name, sealedAlarms),
    has: async () => false,
    read: async () => undefined,
    keys: async () => [],
    release() {},
    async returned() {},
    stop() {},
  };
}
