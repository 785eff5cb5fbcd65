import type {
  DueAlarm,
  DueQuery,
  KeysQuery,
  LoadRequest,
  RecordId,
  RecordWrite,
  Store,
  StoredRecord,
  StoreSnapshot,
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

/** What operators do to the database of some rows, and what they see of it. */
class Server {
  refused: string | undefined;
  hasTables = true;
  isDurable = true;
  isPublic = false;
  log = "";
}
const servers = new WeakMap<object, Server>();

function serverOf(rows: Map<string, Row>): Server {
  if (!servers.has(rows)) servers.set(rows, new Server());
  return servers.get(rows) as Server;
}

/** A correct store in small steps, so that a subclass can break one. It is also the door of its connection. */
export class MapStore implements Store {
  readonly name = "map";
  readonly rows: Map<string, Row>;
  #isRefused = false;
  #stalled: PromiseWithResolvers<void> | undefined;

  constructor(rows: Map<string, Row>) {
    this.rows = rows;
  }

  get server(): Server {
    return serverOf(this.rows);
  }

  async claim(ids: readonly RecordId[], _request?: LoadRequest): Promise<readonly StoredRecord[]> {
    await this.travel();
    return ids.map((id) => this.load(this.raise(this.row(id))));
  }

  async commit(writes: readonly RecordWrite[]): Promise<readonly WriteResult[]> {
    await this.travel();
    this.checkWrites(writes);
    return writes.map((write) => this.write(write));
  }

  checkWrites(writes: readonly RecordWrite[]): void {
    const { isDurable, refused } = this.server;
    if (!isDurable) throw new Error("no standby");
    if (refused !== undefined && writes.some(({ state }) => state === refused)) {
      throw Object.assign(new Error("against a constraint"), { isRejected: true });
    }
  }

  async read(
    ids: readonly RecordId[],
    { maxBytes = Infinity }: LoadRequest = {},
  ): Promise<readonly (StoredRecord | null)[]> {
    await this.travel();
    const records: (StoredRecord | null)[] = [];
    let bytes = 0;
    for (const id of ids) {
      const row = this.rows.get(this.idOf(id));
      records.push(row ? this.load(row) : null);
      bytes += row?.state?.length ?? 0;
      if (bytes >= maxBytes) break;
    }
    return records;
  }

  async collections(): Promise<readonly string[]> {
    await this.travel();
    return [...new Set([...this.rows.values()].map(({ collection }) => collection))];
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

  async dueOfAll(queries: readonly DueQuery[]): Promise<readonly (readonly DueAlarm[])[]> {
    return await Promise.all(queries.map((query) => this.due(query)));
  }

  async peek(ids: readonly RecordId[]): Promise<readonly (string | null)[]> {
    await this.travel();
    return ids.map((id) => this.stateOf(id));
  }

  async snapshot(): Promise<StoreSnapshot | undefined> {
    await this.travel();
    return new MapStore(structuredClone(this.rows));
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
    if (!this.server.hasTables) throw new Error("no such table");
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
      const server = serverOf(rows);
      return {
        create() {
          const store = new Kind(rows);
          return { store, door: store.door };
        },
        restart: () => new Kind(rows).crash(),
        refuse(state) {
          server.refused = state;
        },
        vanish() {
          rows.clear();
          server.hasTables = false;
        },
        backUp() {
          const copy = structuredClone(rows);
          return () => {
            rows.clear();
            for (const [id, row] of copy) rows.set(id, row);
          };
        },
        log: () => server.log,
        isPublic: () => server.isPublic,
        async withoutDurability(during) {
          server.isDurable = false;
          await during();
        },
      };
    },
  };
}
