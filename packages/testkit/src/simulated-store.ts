import { type Clock, DiscoveryError, type Random, sleep } from "@rollcall/core";
import {
  type ClaimRequest,
  type DefinedStore,
  type DueAlarm,
  type DueQuery,
  defineStore,
  isPeeked,
  type KeysQuery,
  missingRecord,
  peekedRecord,
  type RecordId,
  type RecordWrite,
  type StoredRecord,
  type WriteResult,
} from "@rollcall/core/store";
import { type Latency, type LatencyOption, toLatency } from "./latency.js";

export interface SimulatedStoreOptions {
  readonly clock: Clock;
  /** Default: always 0.5. */
  readonly random?: Random | undefined;
  /** The delay of a response. Default 1 to 5 ms. */
  readonly lagMs?: LatencyOption | undefined;
}

export type StoreOperation = "claim" | "commit" | "due" | "keys";

type Method = StoreOperation | "peek" | "read" | "collections";

interface Row {
  version: number;
  state: string | null;
  shard: number;
  readonly alarms: Map<string, number>;
}

const NAME = "simulated";

/**
 * A database in memory for the states and alarms of actors, with the faults of real ones: it responds late or not at
 * all, and loses responses to requests that it has carried out. It outlives the nodes, which each call {@link connect}.
 */
export class SimulatedStore {
  /** The number of requests that have arrived, with those for the tenures of nodes. */
  readonly requests: Record<Method, number> = {
    claim: 0,
    commit: 0,
    due: 0,
    keys: 0,
    peek: 0,
    read: 0,
    collections: 0,
  };
  /** Called with each write of an actor or a job at the moment at which it becomes durable. */
  onWrite: ((write: RecordWrite) => void) | undefined;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #lag: Latency;
  readonly #collections = new Map<string, Map<string, Row>>();
  readonly #cutOff = new Set<string>();
  /** The highest version of all records, so that a removed one never repeats its own. */
  #version = 0;
  #isFailing = false;
  #stalled: PromiseWithResolvers<void> | undefined;
  #lostResponses = 0;

  constructor({ clock, lagMs = [1, 5], random = () => 0.5 }: SimulatedStoreOptions) {
    this.#clock = clock;
    this.#random = random;
    this.#lag = toLatency(lagMs);
  }

  /** Makes all requests fail, and carries out none. */
  fail(): void {
    this.#isFailing = true;
  }

  /** Holds all requests. {@link recover} carries them out, also those whose callers have given up. */
  stall(): void {
    this.#stalled ??= Promise.withResolvers();
  }

  /** Drops the requests of the nodes on these hosts, until the next call. The requests time out. */
  cutOff(hosts: Iterable<string>): void {
    this.#cutOff.clear();
    for (const host of hosts) this.#cutOff.add(host);
  }

  /** Loses this share of the responses, from 0 to 1, to requests that it has carried out. */
  loseResponses(share: number): void {
    this.#lostResponses = share;
  }

  /** Copies all records. The result restores them with their versions, like a failover to a replica that lags. */
  backUp(): () => void {
    const copy = structuredClone(this.#collections);
    const version = this.#version;
    return () => {
      this.#collections.clear();
      for (const [name, rows] of structuredClone(copy)) this.#collections.set(name, rows);
      this.#version = version;
    };
  }

  /** Ends all faults. */
  recover(): void {
    this.#isFailing = false;
    this.#lostResponses = 0;
    this.#cutOff.clear();
    this.#stalled?.resolve();
    this.#stalled = undefined;
  }

  /** A record as it is now, without claiming it. */
  read({ collection, key }: RecordId): StoredRecord | undefined {
    const row = this.#rows(collection).get(key);
    return row && recordOf(row);
  }

  /**
   * The store for one node.
   *
   * @param clock that of the node's process, so that a paused node receives its responses late, and a crashed one never
   */
  connect(clock: Clock = this.#clock, host = ""): DefinedStore {
    const served =
      <Input, Result>(operation: Method, serve: (input: Input, request: ClaimRequest) => Result) =>
      async (input: Input, request: ClaimRequest = {}): Promise<Result> => {
        await sleep(this.#clock, this.#lag(this.#random) / 2);
        if (this.#cutOff.has(host)) await new Promise(() => {});
        this.requests[operation]++;
        await this.#stalled?.promise;
        const result = this.#isFailing ? undefined : serve(input, request);
        const isLost = this.#random() < this.#lostResponses;
        await sleep(clock, this.#lag(this.#random) / 2);
        if (result !== undefined && !isLost) return result;
        throw new DiscoveryError("UNAVAILABLE", `${NAME}: the database is unavailable.`, { adapter: NAME });
      };
    return defineStore({
      name: NAME,
      clock,
      claim: served("claim", (ids: readonly RecordId[], request) =>
        load(ids, request.maxBytes, (id) => this.#claim(id, request)),
      ),
      commit: served("commit", (writes: readonly RecordWrite[]) => writes.map((write) => this.#write(write))),
      due: served("due", (query: DueQuery) => this.#due(query)),
      dueOfAll: served("due", (queries: readonly DueQuery[]) => queries.map((query) => this.#due(query))),
      keys: served("keys", (query: KeysQuery) => this.#keys(query)),
      peek: served("peek", (ids: readonly RecordId[]) => ids.map((id) => this.read(id)?.state ?? null)),
      read: served("read", (ids: readonly RecordId[], { maxBytes }) =>
        load(ids, maxBytes, (id) => this.read(id) ?? null),
      ),
      collections: served("collections", () =>
        [...this.#collections].flatMap(([name, rows]) => (rows.size > 0 ? name : [])),
      ),
    });
  }

  #rows(collection: string): Map<string, Row> {
    if (!this.#collections.has(collection)) this.#collections.set(collection, new Map());
    return this.#collections.get(collection) as Map<string, Row>;
  }

  #claim(id: RecordId, request: ClaimRequest): StoredRecord {
    const { collection, key } = id;
    const found = this.#rows(collection).get(key);
    if (isPeeked(id, request)) return peekedRecord(found?.state ?? null);
    const guard = found ? undefined : request.guardOf?.(id);
    if (guard !== undefined) return missingRecord(++this.#version, guard, this.read(guard)?.version ?? 0);
    const row = found ?? emptyRow(0);
    row.version = ++this.#version;
    this.#rows(collection).set(key, row);
    return recordOf(row);
  }

  #write(write: RecordWrite): WriteResult {
    const rows = this.#rows(write.collection);
    if (write.guard !== undefined) {
      if (rows.has(write.key) || this.read(write.guard)?.version !== write.guard.version) return "fenced";
      rows.set(write.key, emptyRow(write.version));
    }
    const row = rows.get(write.key);
    if (row?.version !== write.version) return "fenced";
    this.#version = Math.max(this.#version, ++row.version);
    row.shard = write.shard;
    if (write.state !== undefined) row.state = write.state;
    for (const { at, name } of write.alarms) {
      if (at === null) row.alarms.delete(name);
      else row.alarms.set(name, at);
    }
    if (write.isLast) rows.delete(write.key);
    if (!/\/(\$\/|~)/.test(write.collection)) this.onWrite?.(write);
    return "ok";
  }

  #due({ after, collection, limit, shards, until }: DueQuery): DueAlarm[] {
    const wanted = new Set(shards);
    const due: DueAlarm[] = [];
    for (const [key, { alarms, shard }] of this.#rows(collection)) {
      if (wanted.has(shard)) for (const at of alarms.values()) if (at <= until) due.push({ key, at });
    }
    const later = after === undefined ? due : due.filter((alarm) => compare(alarm, after) > 0);
    return later.sort(compare).slice(0, limit);
  }

  #keys({ collection, from, limit }: KeysQuery): string[] {
    const inUse = [...this.#rows(collection)].filter(([, { alarms, state }]) => state !== null || alarms.size > 0);
    const keys = inUse.map(([key]) => key).filter((key) => key >= from);
    return keys.sort().slice(0, limit);
  }
}

/** Ends after the record with which the result reaches `maxBytes`. */
function load<Loaded extends StoredRecord | null>(
  ids: readonly RecordId[],
  maxBytes: number | undefined,
  loadOne: (id: RecordId) => Loaded,
): Loaded[] {
  if (maxBytes === undefined) return ids.map(loadOne);
  const records: Loaded[] = [];
  let bytes = 0;
  for (const id of ids) {
    const record = loadOne(id);
    records.push(record);
    bytes += Buffer.byteLength(record?.state ?? "");
    for (const { name } of record?.alarms ?? []) bytes += Buffer.byteLength(name);
    if (bytes >= maxBytes) break;
  }
  return records;
}

function emptyRow(version: number): Row {
  return { version, state: null, shard: 0, alarms: new Map() };
}

function recordOf({ alarms, state, version }: Row): StoredRecord {
  return { version, state, alarms: [...alarms].map(([name, at]) => ({ name, at })) };
}

function compare(one: DueAlarm, other: DueAlarm): number {
  return one.at - other.at || Number(one.key > other.key) - Number(one.key < other.key);
}
