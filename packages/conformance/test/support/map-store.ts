import type {
  DueAlarm,
  DueQuery,
  KeysQuery,
  RecordId,
  RecordWrite,
  Store,
  StoredRecord,
  WriteResult,
} from "@rollcall/core/store";
import type { StoreHarness } from "../../src/index.js";

export interface Row extends RecordId {
  version: number;
  state: string | null;
  shard: number;
  readonly alarms: Map<string, number>;
}

export const wait = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));
export const order = (one: string, other: string) => Number(one > other) - Number(one < other);
const byTime = (one: DueAlarm, other: DueAlarm) => one.at - other.at || order(one.key, other.key);

/** A correct store in small steps, so that a subclass can break one. It is also the door of its connection. */
export class MapStore implements Store {
  readonly name = "map";
  readonly rows: Map<string, Row>;
  #isRefused = false;
  #stalled: PromiseWithResolvers<void> | undefined;

  constructor(rows: Map<string, Row>) {
    this.rows = rows;
  }

  async claim(ids: readonly RecordId[]): Promise<readonly StoredRecord[]> {
    await this.travel();
    return ids.map((id) => this.load(this.raise(this.row(id))));
  }

  async commit(writes: readonly RecordWrite[]): Promise<readonly WriteResult[]> {
    await this.travel();
    return writes.map((write) => this.write(write));
  }

  async due({ after, collection, limit, shards, until }: DueQuery): Promise<readonly DueAlarm[]> {
    await this.travel();
    const rows = this.within(collection).filter(({ shard }) => shards.includes(shard));
    const all = rows.flatMap(({ alarms, key }) => [...alarms.values()].map((at) => ({ key, at })));
    const wanted = all.filter((alarm) => alarm.at <= until && (!after || byTime(alarm, after) > 0));
    return wanted.sort(byTime).slice(0, limit);
  }

  async keys({ collection, from, limit }: KeysQuery): Promise<readonly string[]> {
    await this.travel();
    const rows = this.within(collection).filter((row) => this.isListed(row) && row.key >= from);
    return rows
      .map(({ key }) => key)
      .sort(order)
      .slice(0, limit);
  }

  async peek(ids: readonly RecordId[]): Promise<readonly (string | null)[]> {
    await this.travel();
    return ids.map((id) => this.stateOf(id));
  }

  async [Symbol.asyncDispose](): Promise<void> {}

  /** What a crash of the database does to the rows. */
  crash(): void {}

  idOf({ collection, key }: RecordId): string {
    return JSON.stringify([collection, key]);
  }

  row(id: RecordId): Row {
    const row = this.rows.get(this.idOf(id)) ?? { ...id, version: 0, state: null, shard: 0, alarms: new Map() };
    this.rows.set(this.idOf(id), row);
    return row;
  }

  stateOf(id: RecordId): string | null {
    return this.rows.get(this.idOf(id))?.state ?? null;
  }

  raise(row: Row): Row {
    row.version++;
    return row;
  }

  load({ alarms, state, version }: Row): StoredRecord {
    return { version, state, alarms: [...alarms].map(([name, at]) => ({ name, at })) };
  }

  accepts(write: RecordWrite): boolean {
    return this.rows.get(this.idOf(write))?.version === write.version;
  }

  write(write: RecordWrite): WriteResult {
    if (!this.accepts(write)) return "fenced";
    this.row(write).version++;
    this.apply(write);
    return "ok";
  }

  apply(write: RecordWrite): void {
    const row = this.row(write);
    row.shard = write.shard;
    if (write.state !== undefined) row.state = write.state;
    for (const { at, name } of write.alarms) {
      if (at === null) row.alarms.delete(name);
      else row.alarms.set(name, at);
    }
  }

  within(collection: string): Row[] {
    return [...this.rows.values()].filter((row) => row.collection === collection);
  }

  isListed({ alarms, state }: Row): boolean {
    return state !== null || alarms.size > 0;
  }

  /** The way to the database. */
  async travel(): Promise<void> {
    await Promise.resolve();
    if (this.#isRefused) throw new Error("refused");
    if (this.#stalled) await Promise.race([this.#stalled.promise, this.timeout()]);
  }

  async timeout(): Promise<void> {
    await wait(100);
    throw new Error("timed out");
  }

  readonly door = {
    refuse: () => {
      this.#isRefused = true;
    },
    stall: () => {
      this.#stalled = Promise.withResolvers();
    },
    open: () => {
      this.#isRefused = false;
      this.#stalled?.resolve();
      this.#stalled = undefined;
    },
  };
}

export function mapHarness(Kind: typeof MapStore = MapStore): StoreHarness {
  return {
    name: "map",
    open() {
      const rows = new Map<string, Row>();
      return {
        create() {
          const store = new Kind(rows);
          return { store, door: store.door };
        },
        restart: () => new Kind(rows).crash(),
      };
    },
  };
}
