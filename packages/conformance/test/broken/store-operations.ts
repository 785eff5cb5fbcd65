import type { LoadRequest, RecordId, RecordWrite } from "@rollcall/core/store";
import { MapStore, type Row } from "../support/map-store.js";
import type { BrokenStore } from "./store-records.js";

export const brokenOperations: readonly BrokenStore[] = [
  [
    "reads no alarms",
    "read returns the latest",
    "each whole record",
    class extends MapStore {
      override async read(ids: readonly RecordId[]) {
        return (await super.read(ids)).map((record) => record && { ...record, alarms: [] });
      }
    },
  ],
  [
    "claims in order to read",
    "read changes nothing",
    "only claim creates",
    class extends MapStore {
      override read(ids: readonly RecordId[]) {
        return this.claim(ids);
      }
    },
  ],
  [
    "takes a failed read for missing records",
    "read rejects",
    "never turn an error",
    class extends MapStore {
      override read(ids: readonly RecordId[]) {
        return super.read(ids).catch(() => ids.map(() => null));
      }
    },
  ],
  [
    "ends a claim before the record that reaches the limit",
    "a claim with maxBytes",
    "reaches the limit",
    class extends MapStore {
      override claim(ids: readonly RecordId[], { maxBytes = Infinity }: LoadRequest = {}) {
        return super.claim(ids.slice(0, maxBytes / 106));
      }
    },
  ],
  [
    "ends a read in the order of its keys",
    "a read with maxBytes",
    "the first records",
    class extends MapStore {
      override read(ids: readonly RecordId[], request?: LoadRequest) {
        return super.read(
          ids.toSorted((one, other) => one.key.localeCompare(other.key)),
          request,
        );
      }
    },
  ],
  [
    "lists only collections with states",
    "collections lists",
    "nothing but alarms",
    class extends MapStore {
      override async collections() {
        return [...new Set([...this.rows.values()].flatMap((row) => (row.state === null ? [] : row.collection)))];
      }
    },
  ],
  [
    "counts versions for itself",
    "many nodes can claim",
    "one atomic step",
    class extends MapStore {
      count = 0;
      override raise(row: Row) {
        row.version = ++this.count;
        return row;
      }
    },
  ],
  [
    "blames a record after it has applied others",
    "a record that the database refuses",
    "only if nothing has changed",
    class extends MapStore {
      override async commit(writes: readonly RecordWrite[]) {
        return writes.map((write) => {
          this.checkWrites([write]);
          return this.write(write);
        });
      }
    },
  ],
  [
    "keeps the alarms of a refused state",
    "a record that the database refuses",
    "of a record together",
    class extends MapStore {
      override checkWrites(writes: readonly RecordWrite[]) {
        for (const write of writes) this.apply({ ...write, state: undefined });
        super.checkWrites(writes);
      }
    },
  ],
  [
    "creates missing tables at any time",
    "a store whose tables vanish",
    "only before the first request",
    class extends MapStore {
      override travel() {
        this.server.hasTables = true;
        return super.travel();
      }
    },
  ],
  [
    "accepts later versions",
    "a write is not confirmed after",
    "for equality",
    class extends MapStore {
      override accepts(write: RecordWrite) {
        return write.version >= this.row(write).version;
      }
    },
  ],
  [
    "does not wait for durability",
    "a commit that is not durable",
    "ends early",
    class extends MapStore {
      override checkWrites() {}
    },
  ],
  [
    "does not wait for the durability of a write that changes nothing",
    "an empty write is not confirmed",
    "as the proof",
    class extends MapStore {
      override checkWrites(writes: readonly RecordWrite[]) {
        if (writes.some(({ state }) => state !== undefined)) super.checkWrites(writes);
      }
    },
  ],
  [
    "blames the records for a lost connection",
    "a commit without a connection",
    "neither isRejected nor locked",
    class extends MapStore {
      override travel() {
        return super.travel().catch((error: Error) => Promise.reject(Object.assign(error, { isRejected: true })));
      }
    },
  ],
  [
    "writes states into its statements",
    "keys, states and",
    "as parameters",
    class extends MapStore {
      override apply(write: RecordWrite) {
        this.server.log += `UPDATE states SET state = '${write.state}'`;
        super.apply(write);
      }
    },
  ],
  [
    "creates public tables",
    "other users have no",
    "private ones",
    class extends MapStore {
      override travel() {
        this.server.isPublic = true;
        return super.travel();
      }
    },
  ],
];
