import { backoffMs, DeadlineTimer, detached } from "@rollcall/core/internal";
import type { StoredRecord } from "@rollcall/core/store";
import type { ActorRuntimeContext } from "../../kernel/index.js";
import { BATCH_ENTRIES } from "../io/batch-limits.js";
import { isTimeout } from "../io/failed-requests.js";
import { RequestWindow } from "../io/request-window.js";
import type { LockHandover, LockRequest } from "./lock-handover.js";
import { LocksAhead } from "./locks-ahead.js";
import { BUSY_MS, RENEW_MS } from "./one-writer.js";
import type { OtherTenures } from "./other-tenures.js";
import {
  keyOf,
  type Lane,
  type LockWrite,
  NotInheritedError,
  ShardLock,
  type Tenant,
  UNUSED_MS,
} from "./shard-lock.js";
import type { Tenure } from "./tenure.js";
import { type Change, type Holder, nodeIdOf, type Records, type ShardRecord } from "./tenure-records.js";
import type { Term } from "./term.js";

/** The backoff between two attempts for the lock of a shard: the first and the longest pause, in milliseconds. */
const AGAIN_MS = { first: 10, most: 250 };
/**
 * After a timeout, a request may carry fewer shard locks, so that a slow store can finish it. That limit does not fall
 * below this number, and each attempt raises it by this number again.
 */
const LEAST_AT_ONCE = 64;
/**
 * The most attempts in flight for the shard locks that actors wait for. Each other lane has one at a time. It is low,
 * because a store may have only a few connections for both the locks and the renewals of the tenure.
 */
const OVERLAPPING = 2;
/**
 * Paces the locking of shards before actors need them. One attempt takes one lock for each millisecond of the store's
 * latency, within `least` and `most`. Two attempts are at least `pauseMs` times the number of types apart, which
 * spreads the work of many types.
 */
const AHEAD = { least: 128, most: 512, pauseMs: 5 };

export interface ShardLocksContext {
  readonly node: Pick<ActorRuntimeContext, "clock" | "random">;
  readonly records: Records<ShardRecord>;
  readonly tenure: Tenure;
  readonly others: OtherTenures;
  /**
   * Whether another cluster may be using the store. This node then locks no shards in advance, and loads no record
   * before its lock is confirmed.
   */
  readonly mayHaveRival: () => boolean;
  /**
   * Whether this node is leaving, and may skip the release of single locks, because the end of its tenure frees them
   * all. That needs next owners that ask for a lock if they want it earlier. So this is false if another cluster may
   * exist.
   */
  readonly isLeaving: () => boolean;
  /**
   * The number of types, singletons and jobs that use the store. The more there are, the slower each locks shards in
   * advance.
   */
  readonly types: () => number;
  /**
   * Asks the member that holds locks to hand them over directly, which is faster than waiting for their release.
   */
  readonly handover: Pick<LockHandover, "ask">;
}

/** A lock that this node has taken directly from a node that is down. The shard stays locked until `close`. */
export interface InheritedLock {
  readonly from: string;
  close(): void;
}

/**
 * Acquires and releases the locks of shards for one node in one store. The node may use a record only while it holds
 * the lock of the record's shard, and `one-writer.ts` says when it may take a lock.
 *
 * The locks that need the same kind of request (a `Lane`) share their requests, and wait for no other lane.
 */
export class ShardLocks {
  /**
   * The number of actors that run or load under any of the locks. While there are any, the node renews its tenure,
   * which keeps the locks valid.
   */
  users = 0;
  readonly #context: ShardLocksContext;
  readonly #locks = new Map<string, ShardLock>();
  /** For each lock that needs a request, when its record has to be read or written. */
  readonly #dueAt = new Map<ShardLock, number>();
  /**
   * The locks that a member has asked for. Even a node that leaves removes their records one by one, because that
   * member may be waiting for the removal.
   */
  readonly #asked = new WeakSet<ShardLock>();
  readonly #ahead = new LocksAhead();
  readonly #timer: DeadlineTimer;
  /** While there are locks: gives the unused ones back, and drops the free ones from memory. */
  readonly #sweep: DeadlineTimer;
  /** The attempts to acquire, watch or release locks that are in progress. A node that leaves waits for them. */
  readonly #attempts = new Set<Promise<void>>();
  /**
   * The locks of the attempts in progress, with the kind of request (lane) of each. It keeps a lock from being in two
   * attempts at a time.
   */
  readonly #busy = new Map<ShardLock, Lane>();
  readonly #windows = new Map<Lane, RequestWindow>();
  #aheadAt = -Infinity;
  #atOnce = BATCH_ENTRIES;

  constructor(context: ShardLocksContext) {
    const { clock } = context.node;
    this.#context = context;
    this.#timer = new DeadlineTimer(clock, () => this.#proceed());
    this.#sweep = new DeadlineTimer(clock, (now) => {
      if (context.mayHaveRival()) this.#ahead.reset();
      for (const lock of this.#locks.values()) {
        if (lock.phase === "held" && !this.#ahead.keeps(lock.tenantName)) lock.releaseIfUnused(now);
        else if (lock.isBlank && !this.#busy.has(lock) && !this.#dueAt.has(lock)) this.#locks.delete(lock.key);
      }
      if (this.#locks.size > 0) this.#sweep.ringAt(now + UNUSED_MS);
    });
  }

  /**
   * Locks a shard for an actor that is going to load. Unless this rejects, the node keeps the lock until {@link leave},
   * or until the returned term ends.
   *
   * @param onWrite may be called when the commit of the lock has been sent, so that the load can begin early
   * @returns the term under which the shard is locked. Its renewal may be late
   */
  async enter(tenant: Tenant, shard: number, onWrite?: (write: LockWrite) => void): Promise<Term> {
    const lock = this.#lockOf(tenant, shard);
    const isMiss = lock.phase === "free" && tenant.isInUse?.(shard) === true;
    const entering = lock.enter(tenant);
    if (onWrite !== undefined) lock.onWrite(onWrite);
    if (isMiss && !this.#context.mayHaveRival()) this.#ahead.missed(tenant, this.#context.types());
    this.users++;
    try {
      return await entering;
    } catch (error) {
      this.leave(tenant, shard);
      throw error;
    }
  }

  /**
   * Takes over the lock of a shard that does not run on this node yet, but only from a node that `isFrom` accepts, and
   * only if that node still held the lock when it went missing. Such a lock shows that no other member runs the shard,
   * so the shard can start without the consent of members that do not respond.
   *
   * @returns undefined if the lock is free, or has another holder
   * @throws Error if a later attempt may succeed
   */
  async inherit(
    tenant: Tenant,
    shard: number,
    isFrom: (nodeId: string) => boolean,
  ): Promise<InheritedLock | undefined> {
    const lock = this.#lockOf(tenant, shard);
    if (lock.phase !== "free") throw new Error("the lock is in use on this node");
    const close = () => this.leave(tenant, shard);
    let from = "";
    const entering = lock.enter(tenant, (holder) => {
      from = nodeIdOf(holder.tenure);
      return isFrom(from) && this.#context.others.isLastTerm(holder);
    });
    this.users++;
    try {
      await entering;
      return { from, close };
    } catch (error) {
      close();
      if (error instanceof NotInheritedError) return undefined;
      throw error;
    }
  }

  /** Ends an actor's use of the lock, once the actor can send nothing any more. */
  leave(tenant: Tenant, shard: number): void {
    this.users--;
    this.#locks.get(keyOf(tenant, shard))?.leave();
  }

  /** Unlocks a shard that this node no longer runs, as soon as no actor uses the lock. */
  release(tenant: Tenant, shard: number): void {
    if (this.#locks.size > 0) this.#locks.get(keyOf(tenant, shard))?.release();
  }

  /**
   * Fails the actors of a type, singleton or job that wait for shard locks, because this node gives up their keys.
   */
  failWaiting(tenant: Tenant, error: Error): void {
    for (const lock of this.#locks.values()) if (lock.tenantName === tenant.name) lock.fail(error);
  }

  /**
   * Responds to a member that asks for locks: lets it take those that this node is giving back. See
   * {@link ShardLock.cede}.
   *
   * @returns the keys of the locks that the member may take
   */
  cede({ keys, latencyMs, tenure }: LockRequest): string[] {
    if (tenure !== this.#context.tenure.key) return [];
    const until = this.#now() + Math.min(2 * latencyMs, BUSY_MS);
    return keys.filter((key) => {
      const lock = this.#locks.get(key);
      if (lock === undefined) return false;
      this.#asked.add(lock);
      this.#due(lock, until);
      // Hand over no lock that this node is just acquiring. Its commit may have been applied before the member loaded
      // the lock. The confirmation would then arrive after the handover, and both nodes would count the lock as held.
      return !this.#busy.get(lock)?.startsWith("acquire") && lock.cede(until);
    });
  }

  /** Gives up the shards that another cluster has asked for. */
  vacate(keys: readonly string[]): void {
    for (const key of keys) this.#locks.get(key)?.vacate();
  }

  /** Drops all shard locks when a term of this node's tenure has ended, because they were valid only in it. */
  ended(): void {
    this.#ahead.reset();
    for (const lock of [...this.#locks.values()]) lock.termEnded();
  }

  /**
   * Waits for the requests in progress, then begins those that are due, and waits for them, too. A node that leaves
   * uses this to wait for its releases.
   */
  async settled(): Promise<void> {
    await Promise.all(this.#attempts.values());
    this.#proceed();
    await Promise.all(this.#attempts.values());
  }

  stop(): void {
    this.#timer.stop();
    this.#sweep.stop();
    for (const lock of this.#locks.values()) lock.stop();
    this.#dueAt.clear();
    this.#ahead.reset();
  }

  #now(): number {
    return this.#context.node.clock.now();
  }

  #lockOf(tenant: Tenant, shard: number): ShardLock {
    const lock =
      this.#locks.get(keyOf(tenant, shard)) ?? new ShardLock(tenant, shard, this.#context.node.clock, this.#due);
    if (this.#locks.size === 0) this.#sweep.ringBy(this.#now() + UNUSED_MS);
    this.#locks.set(lock.key, lock);
    return lock;
  }

  readonly #due = (lock: ShardLock, at = this.#now()): void => {
    this.#dueAt.set(lock, Math.min(this.#dueAt.get(lock) ?? Infinity, at));
    this.#timer.ringBy(at);
  };

  #proceed(): void {
    const now = this.#now();
    if (this.#ahead.isDue && this.#windowOf("acquire ahead").requests === 0) this.#fillAhead(now);
    const due: ShardLock[] = [];
    // A node that leaves need not remove its locks one by one, because the end of its tenure frees them all with one
    // write. If the locks fit in one request, it still removes them once no actor runs, which saves their next owners a
    // read of the tenure.
    const hasMany = this.#locks.size > BATCH_ENTRIES;
    const keepsRecords = (hasMany || this.users > 0) && this.#context.isLeaving();
    for (const [lock, dueAt] of this.#dueAt) {
      const at = lock.phase === "releasing" ? Math.max(dueAt, lock.cededUntil ?? dueAt) : dueAt;
      if (keepsRecords && lock.phase === "releasing" && !this.#asked.has(lock)) {
        if (hasMany) this.#dueAt.delete(lock);
      } else if (at > now) this.#timer.ringBy(at);
      else if (!this.#busy.has(lock)) due.push(lock);
    }
    // If the lane `acquire` has no room for another request, and a request to lock shards in advance is about to begin,
    // add the locks that actors wait for to that request. They get their result sooner that way.
    const joinsAhead =
      this.#windowOf("acquire").requests >= OVERLAPPING &&
      this.#windowOf("acquire ahead").requests === 0 &&
      due.some(({ lane }) => lane === "acquire ahead");
    const laneOf = ({ lane }: ShardLock) => (joinsAhead && lane === "acquire" ? "acquire ahead" : lane);
    for (const [lane, locks] of Map.groupBy(due, laneOf)) {
      if (lane === undefined) for (const lock of locks) this.#dueAt.delete(lock);
      else if (this.#mayBegin(lane, locks.length, now)) this.#begin(lane, locks.slice(0, this.#atOnce), now);
    }
  }

  #fillAhead(now: number): void {
    if (now >= this.#aheadAt) {
      // Lock more shards in one attempt the higher the latency is. With a distant store, a larger request costs less
      // time than another round trip.
      const room = Math.min(Math.max(AHEAD.least, this.#context.tenure.latencyMs), AHEAD.most);
      this.#ahead.fill(room, (tenant, shard) => this.#lockOf(tenant, shard).acquireAhead());
      this.#aheadAt = now + AHEAD.pauseMs * this.#context.types();
    }
    this.#timer.ringBy(this.#aheadAt);
  }

  #windowOf(lane: Lane): RequestWindow {
    if (!this.#windows.has(lane)) this.#windows.set(lane, new RequestWindow(OVERLAPPING));
    return this.#windows.get(lane) as RequestWindow;
  }

  /**
   * Whether another request of this kind (lane) may begin now, so that locks do not use up the store's connections.
   * Only the requests that actors wait for (`acquire`) may overlap.
   */
  #mayBegin(lane: Lane, locks: number, now: number): boolean {
    const window = this.#windowOf(lane);
    if (lane !== "acquire" || this.#atOnce < BATCH_ENTRIES) return window.requests === 0;
    const opensAt = window.opensAt(locks, now);
    if (opensAt > now) this.#timer.ringBy(opensAt);
    return opensAt <= now;
  }

  #begin(lane: Lane, locks: readonly ShardLock[], now: number): void {
    for (const lock of locks) {
      this.#dueAt.delete(lock);
      this.#busy.set(lock, lane);
    }
    const request = this.#windowOf(lane).sent(locks.length, now);
    const attempt = detached(() => this.#attempt(lane, locks, now)).then(() => {
      this.#attempts.delete(attempt);
      this.#windowOf(lane).ended(request, this.#now());
      for (const lock of locks) this.#busy.delete(lock);
      if (this.#ahead.isDue || this.#dueAt.size > 0) this.#timer.ringBy(now);
    });
    this.#attempts.add(attempt);
  }

  async #attempt(lane: Lane, locks: readonly ShardLock[], begunAt: number): Promise<void> {
    const { node, others } = this.#context;
    const expiries = new Map<ShardLock, number>();
    let pauseMs = AGAIN_MS.first;
    this.#atOnce = Math.min(this.#atOnce + LEAST_AT_ONCE, BATCH_ENTRIES);
    try {
      if (lane === "watch") await this.#watch(locks);
      else if (lane === "release") await this.#release(locks);
      else await this.#acquire(locks, expiries);
    } catch (error) {
      pauseMs = RENEW_MS;
      if (isTimeout(error)) this.#atOnce = Math.max(this.#atOnce >> 2, LEAST_AT_ONCE);
      others.forget();
      this.#ahead.reset();
      // Also fail the actors whose locks are queued for the next request of the same kind. If the store has stalled,
      // they would otherwise wait for this timeout, and then for their own.
      const behind = [...this.#dueAt.keys()].filter((lock) => lock.lane === lane);
      for (const lock of [...locks, ...behind]) lock.fail(error);
    }
    const now = this.#now();
    // Add jitter to the next attempt. Two nodes that want the same lock stop fencing each other only if one of them
    // waits for longer than an attempt takes.
    const spread = 0.5 + node.random();
    for (const lock of locks) {
      const attempts = lock.attemptEnded();
      if (lock.phase === "releasing") this.#due(lock, now + pauseMs);
      if (attempts === undefined) continue;
      const delayMs = backoffMs(attempts, AGAIN_MS.first, AGAIN_MS.most);
      if (lock.lane === "watch") this.#due(lock, begunAt + delayMs);
      else if (lane === "watch") this.#due(lock);
      else {
        const againAt = now + spread * Math.max(delayMs, now - begunAt);
        const expiresAt = expiries.get(lock) ?? Infinity;
        // Try again when the holder's tenure expires, at the latest. If the tenure had expired before this attempt,
        // this node has failed to revoke it, usually because another node was revoking it at the same time. The lock is
        // probably free then, so try again soon.
        this.#due(lock, Math.min(againAt, expiresAt > begunAt ? expiresAt : now + spread * (now - begunAt + 1)));
      }
    }
  }

  /**
   * Finds out whether members still hold the shard locks that actors here wait for. Only peeks: a normal load changes
   * the lock's version, and would fail the commit with which a member gives a shard back.
   */
  async #watch(locks: readonly ShardLock[]): Promise<void> {
    const { others, records } = this.#context;
    const holders = locks.map(({ watched }) => watched as Holder);
    const [states, standingOf] = await Promise.all([records.read(locks.map(({ key }) => key)), others.judge(holders)]);
    for (const [at, lock] of locks.entries()) {
      const holder = holders[at] as Holder;
      const isHeld = () =>
        records.parse(lock.key, states[at] ?? null)?.tenure === holder.tenure &&
        standingOf(holder, lock.tenantName).kind === "unknown";
      if (!others.isMember(holder.tenure) || !unlessUnreadable(lock, isHeld)) lock.watch(undefined);
    }
  }

  async #release(locks: readonly ShardLock[]): Promise<void> {
    const { records, tenure } = this.#context;
    const versions = new Map(locks.map((lock) => [lock, lock.beginRequest()]));
    const unknown = await this.#withoutTaken(locks.filter((lock) => versions.get(lock) === undefined));
    const claimed = unknown.length === 0 ? [] : await records.claim(unknown.map(({ key }) => key));
    for (const [at, lock] of unknown.entries()) {
      const { state, version } = claimed[at] as StoredRecord;
      if (state === null || records.parse(lock.key, state)?.tenure === tenure.key) versions.set(lock, version);
      else lock.released();
    }
    const own = [...versions].flatMap(([lock, version]) => (version === undefined ? [] : { lock, version }));
    const areRemoved = await records.commit(own.map(({ lock, version }) => ({ key: lock.key, version, state: null })));
    for (const [at, { lock }] of own.entries()) if (areRemoved[at]) lock.released();
  }

  /**
   * Spares the release of the locks that this node has handed over and that no longer name it: counts them as released,
   * and returns the other locks. Only peeks, because a normal load changes the lock's version. The new holder checks
   * that version when it creates a record (see `StoreSession.lockIdOf`), so those writes would fail.
   */
  async #withoutTaken(locks: readonly ShardLock[]): Promise<readonly ShardLock[]> {
    const { records, tenure } = this.#context;
    const ceded = locks.filter(({ cededUntil }) => cededUntil !== undefined);
    if (ceded.length === 0 || !records.canPeek) return locks;
    const states = await records.read(ceded.map(({ key }) => key));
    const taken = new Set(ceded.filter(({ key }, at) => records.parse(key, states[at] ?? null)?.tenure !== tenure.key));
    for (const lock of taken) lock.released();
    return locks.filter((lock) => !taken.has(lock));
  }

  /**
   * Asks the members that hold these locks to hand them over, which is faster than waiting for their release.
   *
   * @returns the keys of the locks that the members have ceded
   */
  async #askHolders(
    found: readonly { readonly lock: ShardLock; readonly holder: Holder | undefined }[],
    latencyMs: number,
  ): Promise<Set<string>> {
    const { handover, others } = this.#context;
    const asking = Array.from(
      Map.groupBy(found, ({ holder }) => holder?.tenure),
      ([tenure, held]) => {
        if (tenure === undefined || !others.isMember(tenure)) return [];
        return handover.ask({ tenure, keys: held.map(({ lock }) => lock.key), latencyMs });
      },
    );
    return new Set((await Promise.all(asking)).flat());
  }

  /**
   * Makes one attempt to lock shards: loads their locks, checks the holders, and writes this node into the free locks.
   *
   * @param expiries is filled with the times at which the tenures of the remaining holders can be revoked
   */
  async #acquire(locks: readonly ShardLock[], expiries: Map<ShardLock, number>): Promise<void> {
    const { others, records, tenure } = this.#context;
    // Make sure first that this node's tenure is stored and valid. If a lock named a tenure that is not stored yet,
    // another node would think that the tenure has ended, and take the lock.
    const term = await tenure.trusted();
    for (const lock of locks) lock.beginRequest();
    const sentAt = this.#now();
    const claimed = await records.claim(locks.map(({ key }) => key));
    const found = locks.flatMap((lock, at) => {
      const { state, version } = claimed[at] as StoredRecord;
      const read = () => {
        const holder = records.parse(lock.key, state);
        return { lock, version, holder: holder?.tenure === tenure.key ? undefined : holder };
      };
      return unlessUnreadable(lock, read) ?? [];
    });
    const ceded = await this.#askHolders(found, this.#now() - sentAt);
    for (const each of found) if (ceded.has(each.lock.key)) each.holder = undefined;
    const standingOf = await others.judge(found.flatMap(({ holder }) => holder ?? []));
    const taken = new Map<ShardLock, Change>();
    const asked: { readonly key: string; readonly holder: ShardRecord }[] = [];
    for (const { holder, lock, version } of found) {
      // Skip a lock that is no longer wanted, because the shard may have moved on during the requests. Also skip a lock
      // that was only to be taken over from a node that is down, and does not name that node.
      if (lock.phase !== "acquiring" || lock.refuses(holder)) continue;
      const { key } = lock;
      const standing = holder && unlessUnreadable(lock, () => standingOf(holder, lock.tenantName));
      if (holder === undefined || standing?.kind === "over") {
        const isTaken = lock.wasAskedFor && { isTaken: true as const };
        taken.set(lock, { key, version, state: records.format({ tenure: tenure.key, term: term.number, ...isTaken }) });
      } else if (standing?.kind === "unknown") {
        expiries.set(lock, standing.expiresAt);
        if (records.canPeek && others.isMember(holder.tenure)) lock.watch(holder);
      } else if (standing && lock.contest(standing.node, tenure.side - standing.side, holder.isTaken === true)) {
        asked.push({ key, holder });
      }
      if (standing?.kind !== "over") lock.foundHolder(standing?.node);
    }
    await this.#write(taken, term);
    for (const shards of Map.groupBy(asked, ({ holder }) => `${holder.tenure} ${holder.term}`).values()) {
      const keys = shards.map(({ key }) => key);
      await others.ask((shards[0] as (typeof shards)[number]).holder, keys);
    }
  }

  async #write(taken: ReadonlyMap<ShardLock, Change>, term: Term): Promise<void> {
    if (term.isOver || taken.size === 0) return;
    for (const lock of taken.keys()) lock.writing();
    const writing = this.#context.records.commit([...taken.values()]);
    // Let actors load their records while this commit is in flight, but only if no other cluster may exist. Another
    // cluster may win the lock, and the load would then make the next write of that cluster's actor fail.
    if (term.isTrusted() && !this.#context.mayHaveRival()) {
      const results = writing.catch((): boolean[] => []);
      for (const [at, [lock, { version }]] of [...taken].entries())
        lock.announce({ version, isApplied: results.then((each) => each[at] === true && !term.isOver) });
    }
    const areWritten = await writing;
    for (const [at, [lock, { version }]] of [...taken].entries()) {
      if (areWritten[at] && !term.isOver) lock.acquired(term, version + 1);
    }
  }
}

function unlessUnreadable<Result>(lock: ShardLock, read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    lock.fail(error);
    return undefined;
  }
}
