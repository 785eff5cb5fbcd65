import type { DueQuery, RecordId, RecordWrite } from "@rollcall/core/store";
import { MapStore, type Row } from "../support/map-store.js";

/** The defect, the start of the name of the case that rejects it, a part of that case's message, and the store. */
export type BrokenStore = readonly [that: string, rejectedBy: string, says: string, Kind: typeof MapStore];

export const brokenRecords: readonly BrokenStore[] = [
  [
    "gives a new record an empty string",
    "a new record has",
    "the state null",
    class extends MapStore {
      override load(row: Row) {
        return { ...super.load(row), state: row.state ?? "" };
      }
    },
  ],
  [
    "takes undefined for null",
    "a write without a state",
    "only null deletes",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, state: write.state ?? null });
      }
    },
  ],
  [
    "takes null for undefined",
    "null deletes",
    "null deletes",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, state: write.state ?? undefined });
      }
    },
  ],
  [
    "takes the empty string for null",
    "the empty string",
    "distinguish",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, state: write.state === "" ? null : write.state });
      }
    },
  ],
  [
    "replaces all alarms",
    "a write sets, moves",
    "only the named",
    class extends MapStore {
      override apply(write: RecordWrite) {
        this.row(write).alarms.clear();
        super.apply(write);
      }
    },
  ],
  [
    "keeps times in 32 bits",
    "times are exact",
    "64 bits",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, alarms: write.alarms.map(({ at, name }) => ({ name, at: at && at | 0 })) });
      }
    },
  ],
  [
    "normalizes states",
    "a state is returned",
    "as a string",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, state: write.state?.normalize() });
      }
    },
  ],
  [
    "ignores trailing spaces in keys",
    "keys are compared",
    "byte by byte",
    class extends MapStore {
      override idOf(id: RecordId) {
        return super.idOf({ ...id, key: id.key.replace(/ +$/, "") });
      }
    },
  ],
  [
    "ignores the case of names",
    "names of alarms",
    "byte by byte",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, alarms: write.alarms.map(({ at, name }) => ({ name: name.toLowerCase(), at })) });
      }
    },
  ],
  [
    "lists collections by prefix",
    "collections are",
    "exact collection",
    class extends MapStore {
      override within(collection: string) {
        return [...this.rows.values()].filter((row) => row.collection.startsWith(collection));
      }
    },
  ],
  [
    "cuts names at 255 characters",
    "the longest",
    "256 characters",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, alarms: write.alarms.map(({ at, name }) => ({ name: name.slice(0, 255), at })) });
      }
    },
  ],
  [
    "cuts states at 1 MiB",
    "a state of several",
    "small limit",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, state: write.state?.slice(0, 2 ** 20) });
      }
    },
  ],
  [
    "reads only 100 alarms",
    "a record can have",
    "all alarms",
    class extends MapStore {
      override load(row: Row) {
        return super.load({ ...row, alarms: new Map([...row.alarms].slice(0, 100)) });
      }
    },
  ],
  [
    "only reads in a claim",
    "each claim gives",
    "raise the version",
    class extends MapStore {
      override raise(row: Row) {
        return row;
      }
    },
  ],
  [
    "ignores versions",
    "a claim fences",
    "compare the version",
    class extends MapStore {
      override accepts() {
        return true;
      }
    },
  ],
  [
    "writes the alarms of a fenced write",
    "a fenced write changes",
    "must change nothing",
    class extends MapStore {
      override write(write: RecordWrite) {
        this.apply({ ...write, state: undefined });
        return super.write(write);
      }
    },
  ],
  [
    "keeps the version in a commit",
    "a commit adds 1",
    "add 1",
    class extends MapStore {
      override write(write: RecordWrite) {
        if (!this.accepts(write)) return "fenced";
        this.apply(write);
        return "ok";
      }
    },
  ],
  [
    "skips writes without changes",
    "a write without changes",
    "like any other",
    class extends MapStore {
      override write(write: RecordWrite) {
        return write.state === undefined && write.alarms.length === 0 ? "ok" : super.write(write);
      }
    },
  ],
  [
    "accepts later versions",
    "a write with a later",
    "must be equal",
    class extends MapStore {
      override accepts(write: RecordWrite) {
        return write.version >= this.row(write).version;
      }
    },
  ],
  [
    "creates records in a commit",
    "a write to a record",
    "only claim creates",
    class extends MapStore {
      override accepts(write: RecordWrite) {
        return write.version === this.row(write).version;
      }
    },
  ],
  [
    "counts only claims",
    "a claim gives a version above",
    "versions of commits",
    class extends MapStore {
      #claims = 0;
      override raise(row: Row) {
        row.version = ++this.#claims;
        return row;
      }
    },
  ],
  [
    "repeats a version after it has removed a record",
    "a version is not repeated after the last",
    "keep the record",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply(write);
        if (write.isLast) this.rows.delete(this.idOf(write));
      }
    },
  ],
  [
    "leaves the alarms of a removed record",
    "the last write",
    "also if isLast",
    class extends MapStore {
      override apply(write: RecordWrite) {
        super.apply({ ...write, alarms: write.isLast ? [] : write.alarms });
      }
    },
  ],
  [
    "removes the alarms that it lists",
    "due and keys change",
    "only a write removes",
    class extends MapStore {
      override async due(query: DueQuery) {
        const due = await super.due(query);
        for (const row of this.rows.values()) row.alarms.clear();
        return due;
      }
    },
  ],
];
