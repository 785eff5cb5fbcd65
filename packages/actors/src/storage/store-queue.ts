import { describeThrown, type Timer } from "@rollcall/core";
import {
  defineStore,
  type RecordId,
  type RecordWrite,
  type Store,
  type StoredRecord,
  type StoreRequest,
} from "@rollcall/core/store";
import type { ActorRuntimeContext } from "../definition/actor-runtime-context.js";
import type { StoreExplanation } from "../definition/actor-storage.js";
import type { StoreRequests } from "../tenure/tenure-records.js";
import { isTimeout, judge, nameOf, takeAfter, type Verdict } from "./failed-requests.js";
import type { Demand, LiveBytes, Starter } from "./live-bytes.js";

/** Limits of one request. A single state can be larger. */
const BATCH_ENTRIES = 1_000;
const BATCH_BYTES = 8 * 1024 * 1024;
/** The sizes of states are unknown before they are loaded, so claims begin with so many, and follow the last sizes. */
const FIRST_CLAIMS = 32;
/** From so many writes on, two commits share them. The process then prepares one while the database works on the other. */
const SPLIT_WRITES = 16;
/** Minimum time between two warnings of one kind, in milliseconds. */
const WARN_EVERY_MS = 60_000;

/** An actor that has something to write. */
export interface Writer {
  /** Undefined if nothing is left to write, or its last write is in flight. Otherwise exactly one of the other methods follows. */
  takeWrite(): RecordWrite | undefined;
  written(): void;
  /** @param why as part of a sentence */
  notWritten(why: string): void;
}

interface TakenWrite {
  readonly writer: Writer;
  readonly write: RecordWrite;
  readonly size: number;
}

interface Claim extends PromiseWithResolvers<StoredRecord> {
  readonly id: RecordId;
  readonly demand: Demand;
}

/**
 * The requests of one node to one store. One claim and one or two commits are in flight; the next ones take what has
 * gathered meanwhile. So there is no timer to tune: a lone write waits for nothing, and many writes share a commit.
 */
export class StoreQueue implements StoreRequests {
  /** Number of responses and messages that wait for a commit. */
  waiting = 0;
  /** The error of the last request, until one succeeds. */
  problem: string | undefined;
  readonly refusals = { fenced: 0, tooLarge: 0, congested: 0, unreadable: 0 };
  readonly #totals = { loads: 0, commits: 0, writes: 0, bytes: 0, commitMs: 0, failures: 0 };
  readonly #store: Store;
  readonly #node: Pick<ActorRuntimeContext, "clock" | "logger">;
  readonly #live: LiveBytes;
  readonly #stopping = new AbortController();
  readonly #claims = new Set<Claim>();
  readonly #writers = new Set<Writer>();
  /** Set from when a claim is scheduled until it has ended. */
  #claiming: Timer | undefined;
  /** Set while a commit is scheduled. */
  #committing: Timer | undefined;
  readonly #inFlight = { commits: 0, writes: 0 };
  #claimsAtOnce = FIRST_CLAIMS;
  readonly #warnedAt = new Map<string, number>();
  #hasWarned = false;

  constructor(store: Store, node: Pick<ActorRuntimeContext, "clock" | "logger">, live: LiveBytes) {
    this.#live = live;
    this.#node = node;
    // The result of `defineStore` has its timeouts and checks already.
    this.#store =
      "timeoutMs" in store && Object.hasOwn(store, Symbol.asyncDispose)
        ? store
        : defineStore({
            name: store.name,
            clock: node.clock,
            claim: (ids, request) => store.claim(ids, request),
            commit: (writes, request) => store.commit(writes, request),
            due: (query, request) => store.due(query, request),
            keys: (query, request) => store.keys(query, request),
            peek: store.peek?.bind(store),
          });
  }

  get name(): string {
    return this.#store.name;
  }

  get canPeek(): boolean {
    return this.#store.peek !== undefined;
  }

  /** Aborts when the system stops. */
  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  claim(id: RecordId, starter?: Starter): Promise<StoredRecord> {
    const claim = { ...Promise.withResolvers<StoredRecord>(), id, demand: this.#live.demand(starter) };
    if (this.#isStopped) claim.reject(this.#stopping.signal.reason);
    else this.#claims.add(claim);
    this.#claimSoon();
    return claim.promise;
  }

  /** The writer is asked for its write when the next commit begins. */
  write(writer: Writer): void {
    this.#writers.add(writer);
    this.#commitSoon();
  }

  /** Makes one request, and notes whether the store works. */
  async ask<Result>(request: (store: Store, request: StoreRequest) => Promise<Result>): Promise<Result> {
    const { name } = this.#store;
    try {
      const result = await request(this.#store, { signal: this.#stopping.signal });
      if (this.#hasWarned) this.#node.logger.info({ store: name }, "the store works again");
      this.#hasWarned = false;
      this.problem = undefined;
      return result;
    } catch (err) {
      if (this.#isStopped) throw err;
      this.#totals.failures++;
      this.problem = describeThrown(err);
      if (this.#warn({ err }, "a request to the store failed, so calls that need it fail")) this.#hasWarned = true;
      throw err;
    }
  }

  explain(): StoreExplanation {
    const { problem, refusals, waiting } = this;
    return { name: this.#store.name, ...this.#totals, refusals: { ...refusals }, waiting, problem };
  }

  stop(): void {
    this.#stopping.abort(new Error("the system has shut down"));
    this.#claiming?.cancel();
    this.#committing?.cancel();
    for (const { reject } of this.#claims) reject(this.#stopping.signal.reason);
    this.#claims.clear();
    this.#writers.clear();
  }

  get #isStopped(): boolean {
    return this.#stopping.signal.aborted;
  }

  /** At the end of the turn, so that the calls of one turn share a request. */
  #claimSoon(): void {
    if (this.#claims.size > 0) this.#claiming ??= this.#node.clock.schedule(0, () => void this.#claim());
  }

  #commitSoon(): void {
    if (this.#committing !== undefined || !this.#mayCommit()) return;
    this.#committing = this.#node.clock.schedule(0, () => {
      while (this.#mayCommit()) void this.#commit();
      this.#committing = undefined;
    });
  }

  #mayCommit(): boolean {
    const { commits, writes } = this.#inFlight;
    const hasRoom = commits === 0 || (commits === 1 && writes + this.#writers.size >= SPLIT_WRITES);
    return hasRoom && this.#writers.size > 0 && !this.#isStopped;
  }

  async #claim(): Promise<void> {
    const batch = new Map<string, Claim>();
    for (const claim of await this.#live.admit(this.#claims)) {
      // An instance that was given up may still wait for the same record.
      const name = nameOf(claim.id);
      if (batch.has(name)) continue;
      this.#claims.delete(claim);
      if (batch.set(name, claim).size >= this.#claimsAtOnce) break;
    }
    if (batch.size > 0) await this.#load([...batch.values()]);
    this.#claiming = undefined;
    this.#claimSoon();
  }

  async #load(claims: readonly Claim[]): Promise<void> {
    const ids = claims.map(({ id }) => id);
    try {
      const records = await this.ask((store, request) => store.claim(ids, request));
      const bytes = records.reduce((sum, { state }) => sum + (state?.length ?? 0), 1);
      const fitting = Math.ceil((BATCH_BYTES * records.length) / bytes);
      this.#claimsAtOnce = Math.min(fitting, Math.max(FIRST_CLAIMS, 4 * records.length), BATCH_ENTRIES);
      this.#totals.loads += records.length;
      for (const [at, record] of records.entries()) claims[at]?.resolve(record);
    } catch (error) {
      if (isTimeout(error)) this.#claimsAtOnce = Math.ceil(claims.length / 4);
      const { again, failed } = this.#judge(error, claims, ({ id }) => id);
      for (const { reject } of [...failed, ...takeAfter(error, this.#claims)]) reject(error);
      for (const part of again) await this.#load(part);
    }
  }

  async #commit(): Promise<void> {
    const writes: TakenWrite[] = [];
    const inFlight = this.#inFlight;
    const all = inFlight.writes + this.#writers.size;
    const most = all < SPLIT_WRITES ? all : Math.min(all / 2, BATCH_ENTRIES);
    let bytes = 0;
    for (const writer of this.#writers) {
      this.#writers.delete(writer);
      const write = writer.takeWrite();
      if (write === undefined) continue;
      const size = sizeOf(write);
      bytes += size;
      if (writes.push({ writer, write, size }) >= most || bytes >= BATCH_BYTES) break;
    }
    if (writes.length === 0) return;
    inFlight.commits++;
    inFlight.writes += writes.length;
    await this.#send(writes);
    inFlight.commits--;
    inFlight.writes -= writes.length;
    this.#commitSoon();
  }

  async #send(taken: readonly TakenWrite[]): Promise<void> {
    const { clock } = this.#node;
    const writes = taken.map(({ write }) => write);
    const begunAt = clock.now();
    let results: readonly string[];
    try {
      results = await this.ask((store, request) => store.commit(writes, request));
    } catch (error) {
      const { again, areToBlame, failed } = this.#judge(error, taken, ({ write }) => write);
      const why = `they ${areToBlame ? "are not stored" : "may be stored or not"}: ${describeThrown(error)}`;
      const writers = [...failed.map(({ writer }) => writer), ...takeAfter(error, this.#writers)];
      for (const writer of writers) writer.notWritten(why);
      for (const part of again) await this.#send(part);
      return;
    }
    const totals = this.#totals;
    totals.commits++;
    totals.writes += writes.length;
    totals.commitMs += clock.now() - begunAt;
    for (const [at, { size, write, writer }] of taken.entries()) {
      totals.bytes += size;
      if (results[at] === "ok") writer.written();
      else this.#fenced(writer, write);
    }
  }

  #judge<Entry>(err: unknown, entries: readonly Entry[], idOf: (entry: Entry) => RecordId): Verdict<Entry> {
    const verdict = judge(err, entries, idOf);
    const [first] = verdict.failed;
    if (first === undefined || !verdict.areToBlame) return verdict;
    const { collection, key } = idOf(first);
    this.#warn({ collection, key, err }, "the store refuses the record of an actor, so its calls fail");
    return verdict;
  }

  #fenced(writer: Writer, { collection, key }: RecordWrite): void {
    this.refusals.fenced++;
    const advice = "Expect this after a correction with SQL, and with older nodes after a partition or a pause";
    this.#warn(
      { collection, key },
      `another instance has loaded the state of an actor, so this one restarts. ${advice}`,
    );
    writer.notWritten("another instance has loaded its state, or SQL has changed it. The next call starts it again");
  }

  /** @returns whether the warning was due */
  #warn(details: object, message: string): boolean {
    const now = this.#node.clock.now();
    if (now < (this.#warnedAt.get(message) ?? -Infinity) + WARN_EVERY_MS) return false;
    this.#warnedAt.set(message, now);
    this.#node.logger.warn({ store: this.#store.name, ...details }, message);
    return true;
  }
}

function sizeOf({ alarms, key, state }: RecordWrite): number {
  return alarms.reduce((sum, { name }) => sum + key.length + name.length, Buffer.byteLength(state ?? ""));
}
