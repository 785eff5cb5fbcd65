import type { DueQuery, KeysQuery, RecordId, RecordWrite } from "@rollcall/core/store";
import { MapStore, order, type Row, wait } from "../support/map-store.js";
import type { BrokenStore } from "./store-records.js";

const locked = new WeakSet<Row>();

export const brokenRequests: readonly BrokenStore[] = [
  [
    "fails on an empty batch",
    "an empty batch",
    "accept an empty",
    class extends MapStore {
      override async commit(writes: readonly RecordWrite[]) {
        if (writes.length === 0) throw new Error("syntax error");
        return super.commit(writes);
      }
    },
  ],
  [
    "sorts the results of a claim",
    "a claim returns new",
    "order of the ids",
    class extends MapStore {
      override claim(ids: readonly RecordId[]) {
        return super.claim(ids.toSorted((one, other) => order(one.key, other.key)));
      }
    },
  ],
  [
    "fences a whole batch",
    "a fenced write does not",
    "each write alone",
    class extends MapStore {
      override async commit(writes: readonly RecordWrite[]) {
        return writes.every((write) => this.accepts(write))
          ? super.commit(writes)
          : writes.map(() => "fenced" as const);
      }
    },
  ],
  [
    "has pages of at most 100 keys",
    "a batch can have",
    "1,000 entries",
    class extends MapStore {
      override keys(query: KeysQuery) {
        return super.keys({ ...query, limit: Math.min(query.limit, 100) });
      }
    },
  ],
  [
    "orders alarms by key",
    "due lists alarms by time",
    "by their time",
    class extends MapStore {
      override async due(query: DueQuery) {
        return (await super.due(query)).toSorted((one, other) => order(one.key, other.key));
      }
    },
  ],
  [
    "excludes the latest time",
    "due lists alarms up to",
    "inclusive",
    class extends MapStore {
      override due(query: DueQuery) {
        return super.due({ ...query, until: query.until - 1 });
      }
    },
  ],
  [
    "selects shards after the limit",
    "due lists only",
    "by shard first",
    class extends MapStore {
      override async due(query: DueQuery) {
        const page = await super.due({ ...query, shards: [...this.rows.values()].map(({ shard }) => shard) });
        return page.filter(({ key }) => query.shards.includes(this.row({ ...query, key }).shard));
      }
    },
  ],
  [
    "uses the shards of its first query for all",
    "dueOfAll gives",
    "of each query",
    class extends MapStore {
      override dueOfAll(queries: readonly DueQuery[]) {
        return super.dueOfAll(queries.map((query) => ({ ...query, shards: queries[0]?.shards ?? [] })));
      }
    },
  ],
  [
    "pages by time alone",
    "pages of due list each",
    "pair of time and key",
    class extends MapStore {
      override due(query: DueQuery) {
        return super.due({ ...query, after: query.after && { at: query.after.at + 1, key: "" } });
      }
    },
  ],
  [
    "searches for the end of the previous page",
    "a page of due can",
    "do not search",
    class extends MapStore {
      override async due(query: DueQuery) {
        const all = await super.due({ ...query, after: undefined });
        return all.slice(all.findIndex(({ key }) => key === query.after?.key) + 1);
      }
    },
  ],
  [
    "sorts alarms in another collation than it compares them",
    "pages of due have",
    "in the same way",
    class extends MapStore {
      override async due(query: DueQuery) {
        const all = await super.due({ ...query, limit: Infinity });
        return all.toSorted((one, other) => one.key.localeCompare(other.key, "en")).slice(0, query.limit);
      }
    },
  ],
  [
    "lists only keys with a state",
    "keys lists each",
    "an alarm is enough",
    class extends MapStore {
      override isListed(row: Row) {
        return row.state !== null;
      }
    },
  ],
  [
    "lists empty records",
    "keys skips",
    "skip empty",
    class extends MapStore {
      override isListed() {
        return true;
      }
    },
  ],
  [
    "excludes the first key",
    "a page of keys starts",
    "not below from",
    class extends MapStore {
      override keys(query: KeysQuery) {
        return super.keys({ ...query, from: `${query.from} ` });
      }
    },
  ],
  [
    "sorts keys in another collation than it compares them",
    "pages of keys have",
    "in the same way",
    class extends MapStore {
      override async keys(query: KeysQuery) {
        const all = await super.keys({ ...query, limit: Infinity });
        return all.toSorted(new Intl.Collator("en").compare).slice(0, query.limit);
      }
    },
  ],
  [
    "reads a version, and raises it later",
    "of two claims",
    "one atomic step",
    class extends MapStore {
      override async claim(ids: readonly RecordId[]) {
        const records = ids.map((id) => this.load(this.row(id)));
        await super.claim(ids);
        return records.map((record) => ({ ...record, version: record.version + 1 }));
      }
    },
  ],
  [
    "compares a version, and writes later",
    "of two commits",
    "one atomic step",
    class extends MapStore {
      override async commit(writes: readonly RecordWrite[]) {
        const accepted = writes.map((write) => this.accepts(write));
        await wait(1);
        return writes.map((write, index) =>
          accepted[index] ? this.write({ ...write, version: this.row(write).version }) : "fenced",
        );
      }
    },
  ],
  [
    "is not atomic, but writes alarms after the state",
    "a claim during a commit",
    "one transaction",
    class extends MapStore {
      override async commit(writes: readonly RecordWrite[]) {
        const results = await super.commit(writes.map((write) => ({ ...write, alarms: [] })));
        await wait(1);
        for (const write of writes.filter((_, index) => results[index] === "ok")) this.apply(write);
        return results;
      }
    },
  ],
  [
    "reads alarms before a claim has its lock",
    "a claim during a commit",
    "has locked it",
    class extends MapStore {
      override async claim(ids: readonly RecordId[]) {
        const before = ids.map((id) => this.load(this.row(id)).alarms);
        await wait(1);
        return (await super.claim(ids)).map((record, index) => ({ ...record, alarms: before[index] ?? [] }));
      }
    },
  ],
  [
    "locks records in the order of the batch",
    "batches in opposite",
    "no deadlock",
    class extends MapStore {
      override async claim(ids: readonly RecordId[]) {
        const [first, last] = [ids[0], ids.at(-1)].map((id) => this.row(id as RecordId)) as [Row, Row];
        locked.add(first);
        await wait(1);
        if (locked.has(last)) throw new Error("deadlock detected");
        locked.delete(first);
        return super.claim(ids);
      }
    },
  ],
  [
    "confirms before it has written",
    "another node sees",
    "resolve only after",
    class extends MapStore {
      override apply(write: RecordWrite) {
        void wait(1).then(() => super.apply(write));
      }
    },
  ],
  [
    "deletes its records when it is disposed",
    "records outlive",
    "delete nothing",
    class extends MapStore {
      override async [Symbol.asyncDispose]() {
        this.rows.clear();
      }
    },
  ],
  [
    "loses the last commit in a crash",
    "confirmed writes survive",
    "resolve only after",
    class extends MapStore {
      override crash() {
        for (const row of this.rows.values()) row.state = null;
      }
    },
  ],
  [
    "loses the last claim in a crash",
    "a version is not repeated after a crash",
    "as durable as",
    class extends MapStore {
      override crash() {
        for (const row of this.rows.values()) row.version--;
      }
    },
  ],
  [
    "lists nothing during an outage",
    "requests reject while",
    "due is fulfilled",
    class extends MapStore {
      override due(query: DueQuery) {
        return super.due(query).catch(() => []);
      }
    },
  ],
  [
    "never connects again",
    "requests reject while",
    "replace broken",
    class extends MapStore {
      #last = Promise.resolve();
      override travel() {
        this.#last = this.#last.then(() => super.travel());
        return this.#last;
      }
    },
  ],
  [
    "has no timeout",
    "requests reject if",
    "a timeout",
    class extends MapStore {
      override timeout() {
        return new Promise<void>(() => {});
      }
    },
  ],
  [
    "compares versions before it sends a commit",
    "a commit that arrives",
    "in the database",
    class extends MapStore {
      override async commit(writes: readonly RecordWrite[]) {
        const accepted = writes.every((write) => this.accepts(write));
        await this.travel();
        return writes.map((write) => this.write(accepted ? { ...write, version: this.row(write).version } : write));
      }
    },
  ],
];
