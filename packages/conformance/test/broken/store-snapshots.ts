import type { RecordId, RecordWrite } from "@rollcall/core/store";
import { MapStore } from "../support/map-store.js";
import type { BrokenStore } from "./store-records.js";

const forever = () => new Promise<never>(() => {});
const copyOf = ({ rows }: MapStore) => new MapStore(structuredClone(rows));
const locked = new WeakSet<object>();

/** One method of its snapshots reads the present records. */
const withLive = (method: "collections" | "keys" | "read"): BrokenStore => [
  `runs ${method} of a snapshot outside its transaction`,
  "snapshot hides",
  `${method} of the snapshot`,
  class extends MapStore {
    override async snapshot() {
      return Object.assign(copyOf(this), { [method]: this[method].bind(this) });
    }
  },
];

export const brokenSnapshots: readonly BrokenStore[] = [
  [
    "takes its snapshots from an old copy",
    "snapshot shows",
    "include each commit",
    class extends MapStore {
      readonly old = copyOf(this);
      override async snapshot() {
        return this.old;
      }
    },
  ],
  [
    "takes its snapshot at the first read",
    "snapshot fixes",
    "read something before you resolve",
    class extends MapStore {
      override async snapshot() {
        let copy: MapStore | undefined;
        const read = (ids: readonly RecordId[]) => {
          copy ??= copyOf(this);
          return copy.read(ids);
        };
        return Object.assign(copyOf(this), { read });
      }
    },
  ],
  withLive("keys"),
  withLive("read"),
  withLive("collections"),
  [
    "locks its tables for a snapshot",
    "snapshot delays",
    "read without locks",
    class extends MapStore {
      override async snapshot() {
        locked.add(this.rows);
        return Object.assign(copyOf(this), { [Symbol.asyncDispose]: async () => void locked.delete(this.rows) });
      }
      override commit(writes: readonly RecordWrite[]) {
        return locked.has(this.rows) ? forever() : super.commit(writes);
      }
    },
  ],
  [
    "keeps the connection of a disposed snapshot",
    "snapshot frees",
    "free the connection",
    class extends MapStore {
      connections = 10;
      override snapshot() {
        return this.connections-- > 0 ? super.snapshot() : forever();
      }
    },
  ],
  [
    "begins the transaction of a snapshot again on a new connection",
    "snapshot does not continue",
    "reject instead of repeating",
    class extends MapStore {
      override async snapshot() {
        let copy = copyOf(this);
        const { open } = this.door;
        this.door.open = () => {
          copy = copyOf(this);
          open();
        };
        return Object.assign(copyOf(this), { read: (ids: readonly RecordId[]) => copy.read(ids) });
      }
    },
  ],
  [
    "has no timeout for the start of a snapshot",
    "snapshot rejects",
    "give it a timeout",
    class extends MapStore {
      override timeout() {
        return forever();
      }
    },
  ],
];
