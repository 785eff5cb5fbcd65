import { isDiscoveryError } from "@rollcall/core";
import { describeWithCauses, detached, isReadOnly, wrapStore } from "@rollcall/core/internal";
import {
  type ClaimRequest,
  defineStore,
  type KeysQuery,
  type RecordId,
  type RecordWrite,
  type Store,
  type StoredRecord,
  type StoreRequest,
  type WriteResult,
} from "@rollcall/core/store";
import type { ActorRuntimeContext, StoreExplanation } from "../../kernel/index.js";
import { AlarmPages } from "./alarm-pages.js";
import { CommitQueue } from "./commit-queue.js";
import { isTimeout, isTransient, type Judge, judge } from "./failed-requests.js";
import { isEmpty, resolveFenced } from "./fenced-writes.js";
import { IdentifiedStore, type IdentityHooks } from "./identity/identified-store.js";
import { originalOf } from "./identity/identity-record.js";
import { forOneService } from "./identity/one-service.js";
import type { LiveBytes, Starter } from "./live-bytes.js";
import { LoadQueue } from "./load-queue.js";
import { OpenCreations } from "./open-creations.js";
import { Outage, patienceOf } from "./outage.js";
import { rareWarnings, type WarnRarely } from "./rare-warnings.js";
import { repeatingStore } from "./repeating-store.js";
import type { Writer } from "./writer.js";

/**
 * A write that costs this much or more (see `costOf`) goes into a commit queue of its own, so that small writes do not
 * wait behind it.
 */
const LARGE_COST = 128 * 1024;
/**
 * The most requests that {@link StoreQueue.has} has in flight if the store lacks `read`. Each check then needs a
 * request of its own, which lists keys. Further checks wait for their turn.
 */
const LISTINGS = 8;
/**
 * The least time between two checks by {@link StoreQueue.verify} that the store is still the same database, in
 * milliseconds.
 */
const VERIFY_EVERY_MS = 500;

/**
 * Makes the requests of one node to one store.
 *
 * Thousands of actors load and write their records independently, and a request for each would overload the database.
 * So the loads and writes that gather while a request is in flight share the next request (`LoadQueue`, `CommitQueue`).
 * `RequestWindow` decides when requests may overlap, and `LiveBytes` makes loads wait for memory.
 *
 * What has to stay true although requests are shared, and can fail:
 *
 * - One bad record does not fail the other records of its request (`failed-requests.ts`).
 * - A write is applied at most once, because it names the version that it expects. So it can be repeated after an
 *   outage (`Outage`), or when its request seems lost (`repeating-store.ts`). A write that may have been applied is
 *   never reported as not stored (`fenced-writes.ts`, `settlement.ts`).
 * - No record is loaded from another database than the one that the node uses (`IdentifiedStore`).
 */
export class StoreQueue {
  /**
   * The number of responses and messages that wait for a commit. If there are too many, actors refuse further calls.
   */
  waiting = 0;
  /**
   * Describes the error of the last failed request to the store. Undefined again when a request succeeds. If the store
   * was read-only, that has to be a write.
   */
  problem: string | undefined;
  /** Whether the error in {@link problem} needs a person to mend it, as a missing table does. */
  isMisconfigured = false;
  /**
   * Whether the error in {@link problem} says that the store takes no writes. Only a successful write ends such a
   * problem.
   */
  isReadOnly = false;
  readonly alarms: AlarmPages;
  readonly refusals = { fenced: 0, tooLarge: 0, congested: 0, unreadable: 0 };
  readonly store: IdentifiedStore;
  /**
   * The queues for the pages of stored lists (the records that hold their entries). They are separate, so
   * that no load and no write of an actor waits behind them.
   */
  readonly pages: { readonly claims: LoadQueue<StoredRecord>; readonly commits: CommitQueue };
  readonly #totals = { loads: 0, commits: 0, writes: 0, bytes: 0, commitMs: 0, failures: 0 };
  readonly #node: Pick<ActorRuntimeContext, "clock" | "logger" | "settings">;
  readonly #stopping = new AbortController();
  readonly #request: StoreRequest;
  readonly #claims: LoadQueue<StoredRecord>;
  readonly #reads: LoadQueue<StoredRecord | null> | undefined;
  readonly #rereads: LoadQueue<StoredRecord | null> | undefined;
  readonly #commits: Readonly<Record<"small" | "large", CommitQueue>>;
  readonly #outage: Outage;
  /**
   * Keeps a commit that has had no response from creating its records later. Such a commit succeeds only while its
   * shards' locks (its guards) keep their versions, so this loads the locks, which raises their versions. `guardOf` is
   * passed because a load with a guard leaves a missing record missing, and no lock should be created here.
   */
  readonly #creations = new OpenCreations((guards) =>
    this.store.claim(guards, { ...this.#request, guardOf: (id) => id }),
  );
  readonly #listings: Promise<unknown>[] = [];
  readonly #warnRarely: WarnRarely;
  #hasWarned = false;
  #verifiesFrom = -Infinity;
  #workedAt = -Infinity;

  constructor(
    store: Store,
    node: Pick<ActorRuntimeContext, "backend" | "clock" | "logger" | "random" | "self" | "settings">,
    live: LiveBytes,
    hooks: IdentityHooks,
  ) {
    const { clock, logger } = node;
    const judge = this.#judge;
    this.#node = node;
    this.#warnRarely = rareWarnings(node);
    this.#request = { signal: this.#stopping.signal, logger };
    const onRepeated = (writes: readonly RecordWrite[]) => void this.#creations.sent(writes);
    const repeating = { clock, onRepeated, probed: originalOf(node.self.system), stopped: this.stopped };
    const repeated = repeatingStore(guarded(store, node), repeating);
    const shared = store === node.backend?.store ? node.backend.sharedStore : undefined;
    this.store = new IdentifiedStore(
      shared ? forOneService({ store: repeated, shared, node, signal: this.stopped }) : repeated,
      node,
      hooks,
    );
    const { read } = this.store;
    this.alarms = new AlarmPages(this.store, clock, (request) => this.ask(request));
    const claim = async (ids: readonly RecordId[], maxBytes: number, guardOf?: ClaimRequest["guardOf"]) => {
      const fencing = guardOf && this.#creations.fence(ids);
      if (fencing !== undefined) await this.ask(() => fencing);
      const records = await this.ask((store, request) => store.claim(ids, { ...request, maxBytes, guardOf }));
      this.#totals.loads += records.length;
      return records;
    };
    this.#claims = new LoadQueue({ clock, judge, live, load: claim });
    this.#reads =
      read &&
      new LoadQueue({ clock, judge, load: (ids, maxBytes) => this.ask((_, more) => read(ids, { ...more, maxBytes })) });
    const reread = repeated.read;
    this.#rereads =
      reread &&
      new LoadQueue({
        clock,
        judge,
        load: (ids, maxBytes) => reread(ids, { ...this.#request, maxBytes, acceptsReplica: true }),
      });
    const probe = () => this.ask((store, request) => store.claim([], request));
    this.#outage = new Outage({ clock, probe, stopped: this.stopped });
    this.#commits = { small: this.#commitQueue(16), large: this.#commitQueue(Infinity) };
    this.pages = { claims: new LoadQueue({ clock, judge, load: claim }), commits: this.#commitQueue(Infinity) };
  }

  get name(): string {
    return this.store.name;
  }

  get canPeek(): boolean {
    return this.store.peek !== undefined;
  }

  /** Aborts when the system stops. */
  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  /**
   * Loads a record and raises its version, so that the writes of its earlier owners fail (they are fenced). The load
   * shares a request with other loads.
   *
   * @param guard the lock of the record's shard. With it, a missing record may stay missing until its first write
   */
  claim(id: RecordId, starter?: Starter, guard?: RecordId): Promise<StoredRecord> {
    return this.#claims.load(id, starter, guard);
  }

  /**
   * Reads a record without changing its version, so that its actor can go on writing. Undefined if the store cannot do
   * that.
   */
  read(id: RecordId): Promise<StoredRecord | null> | undefined {
    return this.#reads?.load(id);
  }

  /**
   * Reads a record again, in a version that the store has confirmed to this node, so that an actor can restart while
   * the store takes no writes. The content of a version never changes, so any server may respond, even a replica.
   *
   * @returns undefined if the read fails, or finds another version. The caller then has to use {@link claim}, which
   *   reports any error
   */
  async reread(id: RecordId, version: number): Promise<StoredRecord | undefined> {
    const record = await this.#rereads?.load(id).catch(() => undefined);
    return record?.version === version && this.store.refusal === undefined ? record : undefined;
  }

  /** Whether a record has a state or an alarm. */
  async has(id: RecordId): Promise<boolean> {
    if (this.#reads !== undefined) return !isEmpty(await this.#reads.load(id));
    const query = { collection: id.collection, from: id.key, limit: 1 };
    // Wait here if `LISTINGS` requests are in flight. A request that waited inside the store would use up its timeout
    // meanwhile.
    const before = this.#listings.length < LISTINGS ? undefined : this.#listings.shift();
    const listing = Promise.resolve(before).then((error) => {
      if (isTimeout(error) && this.problem !== undefined) throw error;
      return this.keys(query);
    });
    this.#listings.push(listing.catch((error: unknown) => error));
    return (await listing)[0] === id.key;
  }

  /** Lists keys of a collection, in one request. */
  keys(query: KeysQuery): Promise<readonly string[]> {
    return this.ask((store, request) => store.keys(query, request));
  }

  /** Adds to {@link waiting}, the number of outputs that wait for a commit. A negative number subtracts. */
  countWaiting(outputs: number): void {
    this.waiting += outputs;
  }

  /**
   * Counts an operation that was refused for this reason, such as a write that is too large, for `explain()`.
   */
  countRefusal(kind: keyof StoreQueue["refusals"]): void {
    this.refusals[kind]++;
  }

  /**
   * Queues a writer, in the queue for small or for large writes. It is asked for its write when the next commit begins.
   */
  write(writer: Writer): void {
    ((writer.nextCost ?? 0) < LARGE_COST ? this.#commits.small : this.#commits.large).write(writer);
  }

  /**
   * Runs work on the store, and repeats it if an interruption of the store makes it fail. Gives up shortly before a
   * call would time out, or when no call waits for the `starter` any more.
   */
  async patiently<Result>(work: () => Promise<Result>, starter?: Starter): Promise<Result> {
    const since = this.#node.clock.now();
    for (let failures = 1; ; failures++) {
      try {
        return await work();
      } catch (error) {
        const forMs = patienceOf(Math.max(starter?.timeoutMs ?? 0, this.#node.settings.callTimeoutMs));
        const patience = { since, forMs, isWanted: () => starter?.waiting !== 0 };
        if (!isTransient(error) || !(await this.#outage.wait(patience, failures))) throw error;
      }
    }
  }

  /** Resolves when the present outage of the store is over, or at once if there is none. */
  available(): Promise<void> {
    return this.#outage.over();
  }

  /**
   * Checks in the background that the store is still the same database. The result shows in {@link problem}, and in the
   * store's `refusal`.
   */
  verify(): void {
    const { clock } = this.#node;
    if (clock.now() < this.#verifiesFrom || this.store.id === undefined || this.stopped.aborted) return;
    this.#verifiesFrom = Infinity;
    const end = () => {
      this.#verifiesFrom = clock.now() + VERIFY_EVERY_MS;
    };
    detached(() => this.ask((_, request) => this.store.verify(request))).then(end, end);
  }

  /**
   * Makes one request to the store at once, without batching it. Notes from its outcome whether the store works: counts
   * and logs a failure, and begins or ends an outage, during which other work waits.
   */
  async ask<Result>(request: (store: Store, request: StoreRequest) => Promise<Result>): Promise<Result> {
    const { clock, logger } = this.#node;
    const { changes } = this.store;
    try {
      const result = await request(this.store, this.#request);
      if (this.store.refusal !== undefined) throw this.store.refusal;
      if (this.isReadOnly && changes === this.store.changes) return result;
      if (this.#hasWarned) logger.info({ store: this.name }, "the store works again");
      this.#hasWarned = false;
      this.#workedAt = clock.now();
      this.problem = undefined;
      this.isMisconfigured = this.isReadOnly = false;
      this.#outage.end();
      return result;
    } catch (err) {
      if (this.stopped.aborted) throw err;
      this.#totals.failures++;
      this.problem = describeWithCauses(err);
      this.isMisconfigured = isDiscoveryError(err) && err.code === "MISCONFIGURED";
      this.isReadOnly = isReadOnly(err);
      if (isTransient(err)) this.#outage.failed(err);
      else this.#outage.end();
      if (this.#warn({ err }, "a request to the store failed, so calls that need it fail")) this.#hasWarned = true;
      throw err;
    }
  }

  explain(): Omit<StoreExplanation, "tenure"> {
    const { name, problem, refusals, store, waiting } = this;
    const { id: identity, rollbacks } = store;
    return { name, ...this.#totals, refusals: { ...refusals }, waiting, problem, identity, rollbacks };
  }

  stop(): void {
    const reason = new Error("the system has shut down");
    this.#stopping.abort(reason);
    this.#claims.stop(reason);
    this.#reads?.stop(reason);
    this.#rereads?.stop(reason);
    this.#commits.small.stop();
    this.#commits.large.stop();
    this.pages.claims.stop(reason);
    this.pages.commits.stop();
  }

  async #commit(writes: readonly RecordWrite[], bytes: number): Promise<readonly WriteResult[]> {
    const begunAt = this.#node.clock.now();
    const fencing = this.#creations.fence(writes.filter(({ isLast }) => isLast));
    const onResponse = this.#creations.sent(writes);
    if (fencing !== undefined) await this.ask(() => fencing);
    const results = await this.ask((store, request) => store.commit(writes, request));
    onResponse?.();
    const totals = this.#totals;
    totals.commits++;
    totals.writes += writes.length;
    totals.bytes += bytes;
    totals.commitMs += this.#workedAt - begunAt;
    return results;
  }

  readonly #judge: Judge = async (err, entries, idOf, begunAt) => {
    const works = () => {
      // After a timeout, take the store to work if another request has succeeded recently, such as a renewal of this
      // node's tenure. A test request would make callers wait for a second timeout.
      if (isTimeout(err)) return this.#workedAt > (begunAt + this.#node.clock.now()) / 2;
      return this.store.claim([], this.#request).then(
        () => true,
        () => false,
      );
    };
    const verdict = await judge(err, entries, idOf, works);
    const [first] = verdict.failed;
    if (first === undefined || !verdict.areToBlame) return verdict;
    const { collection, key } = idOf(first);
    this.#warn({ collection, key, err }, "the store refuses the state of an actor, so its calls fail");
    return verdict;
  };

  #commitQueue(splitWrites: number): CommitQueue {
    const { clock, settings } = this.#node;
    const fencing = {
      clock,
      store: this.store,
      request: this.#request,
      claim: (id: RecordId) => this.claim(id),
      read: (id: RecordId) => this.read(id),
      onConflict: (write: RecordWrite) => this.#noteConflict(write),
    };
    return new CommitQueue({
      clock,
      splitWrites,
      judge: this.#judge,
      outage: this.#outage,
      callTimeoutMs: settings.callTimeoutMs,
      commit: (writes, bytes) => this.#commit(writes, bytes),
      onFenced: (fenced, queue) => void resolveFenced(fencing, fenced, queue),
    });
  }

  #noteConflict({ collection, key }: RecordWrite): void {
    const unnoticed = this.store.read === undefined ? ", a restore or a failover" : "";
    const advice = `Expect this after a correction with SQL${unnoticed}`;
    this.refusals.fenced++;
    this.#warn(
      { collection, key },
      `another instance has loaded the state of an actor, so this one restarts. ${advice}`,
    );
  }

  /**
   * Logs a warning about the store, unless the same message was logged a short time ago.
   *
   * @returns whether the warning was logged
   */
  #warn(details: object, message: string): boolean {
    return this.#warnRarely({ store: this.name, ...details }, message);
  }
}

/** Adds timeouts and checks to a store, unless it comes from `defineStore` and has them already. */
function guarded(store: Store, { clock }: Pick<ActorRuntimeContext, "clock">): Store {
  if ("timeoutMs" in store && Object.hasOwn(store, Symbol.asyncDispose)) return store;
  return defineStore({ ...wrapStore(store), clock });
}
