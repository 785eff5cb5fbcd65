import type { Clock, Timer } from "@rollcall/core";
import type { Holder } from "./tenure-records.js";
import type { Term } from "./term.js";
import type { StorageHost } from "./vitals.js";

/**
 * How long actors wait for the lock of their shard before they fail, in milliseconds. It is less than the default
 * timeout of a call.
 */
const WAIT_MS = 4_000;
/**
 * The least time before this node asks another cluster for the same shard again, in milliseconds. If this cluster has
 * no right to the shard (see `ShardLock.contest`), new actors of the shard fail at once for this long.
 */
const ASK_EVERY_MS = 1_000;
/** How long the actors of a shard may take to stop when another cluster has asked for the shard, in milliseconds. */
const VACATE_MS = 5_000;
/**
 * After this node has given a shard up for another cluster, it does not lock the shard for this long, so that the other
 * cluster can take it. In milliseconds.
 */
const ABSTAIN_MS = 3_000;
/**
 * The lock of a shard without actors is given back after one to two times this duration, in milliseconds. A type that
 * often waits for locks keeps them (`LocksAhead`), unless another cluster may be using the store.
 */
export const UNUSED_MS = 30_000;

/**
 * A type of entities, a singleton or a job that locks shards under this node's tenure. The locks ask the tenant what
 * waits for a shard, and tell it when its actors have to stop.
 */
export interface Tenant {
  /**
   * The name of the type, singleton or job, which is its collection in the store without the system's name: `cart`,
   * `singleton/billing` or `job/report`.
   */
  readonly name: string;
  /**
   * Says why this node wants the lock of a shard: for a `call`, for the `start` of a singleton or a job, or only for an
   * `alarm`. That decides whether this node asks another cluster for the shard.
   */
  demand(shard: number): "call" | "start" | "alarm";
  /** The shards in which a call could start an actor on this node now. Only these shards are locked in advance. */
  openShards?(): readonly number[];
  /** Whether the shard has an actor or a call. Only their waits are a reason to lock shards in advance. */
  isInUse?(shard: number): boolean;
  /**
   * Tells the type, singleton or job that this node has lost the lock of a shard, because its tenure has ended. The
   * actors of the shard can send nothing any more.
   */
  lost(shard: number): void;
  /**
   * Stops the actors of a shard, so that another cluster can have it.
   *
   * @param isUrgent whether the actors have had `VACATE_MS` to stop, and now have to be given up without waiting
   */
  vacate(shard: number, isUrgent: boolean): void;
  /**
   * Decides whether this node serves the keys of this type, singleton or job, from what the storage reports about the
   * node's health.
   */
  readonly host?: StorageHost | undefined;
  /**
   * Tells the type, singleton or job that this node cannot use its store and leaves the keys to other hosts, or (false)
   * that it takes a share again.
   */
  setCordoned(isCordoned: boolean): void;
  /**
   * Stops the actors that still wait for their records, so that they do not hold up the move. Called when this node
   * gives up its keys because its event loop is blocked nearly all the time.
   */
  haltLoads?(): void;
  /**
   * Whether this is a job that is running now. It stays on a node whose event loop is blocked, because its own work may
   * cause the blocks.
   */
  readonly isBusy?: boolean;
  /**
   * Whether the node has to renew its tenure even while no actor runs, so that it keeps its locks, as while a singleton
   * restarts.
   */
  readonly needsTenure?: boolean;
}

/** This node cannot lock a shard, because a running node of another cluster holds it, or is about to get it. */
export class ForeignLockError extends Error {}

/**
 * An attempt to take over a shard's lock from a node that is down has failed. The lock is free, names another node, or
 * stems from an earlier term of that node's tenure.
 */
export class NotInheritedError extends Error {}

/**
 * The kinds of store requests for shard locks. The locks that need the same kind (lane) are batched. `watch` only reads
 * whether a member still holds a lock.
 */
export type Lane = "acquire" | "acquire ahead" | "watch" | "release";

/** A commit that locks a free shard for this node. */
export interface LockWrite {
  /** The version of the lock before the commit. */
  readonly version: number;
  /** Resolves with whether the commit has locked the shard. Never rejects. */
  readonly isApplied: Promise<boolean>;
}

/** The wait of actors for the lock of one shard. It resolves with the term under which the shard is locked. */
interface PendingAcquire extends PromiseWithResolvers<Term> {
  readonly since: number;
  attempts: number;
  readonly onWrite: ((write: LockWrite) => void)[];
  /** The node that held the lock at the last attempt, for the error if the actors wait in vain. */
  holder?: string | undefined;
  watched?: Holder | undefined;
  /**
   * Says from which nodes the lock may be taken. Set only while a shard that does not run here yet tries to take over
   * the lock from a node that is down.
   */
  isFrom?: ((holder: Holder) => boolean) | undefined;
}

/**
 * The lock of one shard, as this node knows it. `ShardLocks` makes the requests, and reports their results here.
 *
 * If two clusters, or the two sides of a partition, use the same keys:
 *
 * - The larger cluster gets a shard if it has calls for that shard. It first waits until the calls in progress in the
 *   smaller cluster have ended, but for 5 s at most.
 * - If both clusters have the same size, the shard changes its owner only once.
 * - A singleton or a job moves only to a larger cluster.
 * - A shard becomes free when its cluster ends, or when its cluster has run none of the shard's keys for a minute.
 * - A cluster that knows of no other cluster keeps the shards that it has locked in advance.
 */
export class ShardLock {
  readonly key: string;
  readonly #shard: number;
  readonly #clock: Clock;
  /** Tells `ShardLocks` that the record of this lock has to be read or written soon. */
  readonly #onDue: (lock: ShardLock) => void;
  #tenant: Tenant;
  /** The number of actors of the shard that run or load, and so use the lock. */
  #users = 0;
  /** Since when no actor has used the lock, so that it can be given back after a while. */
  #unusedSince = 0;
  /**
   * The term under which this node holds the lock, so that actors may load. Undefined while the lock is not held, or is
   * being given back.
   */
  #term: Term | undefined;
  /**
   * Whether a release has to remove the lock's record from the store: the record may name this node, or may be an empty
   * one that this node has created by loading a missing lock.
   */
  #mayBeStored = false;
  /** The version of the lock's record, if this node has written it last. A release then needs no load. */
  #version: number | undefined;
  /** Whether the shard is given back as soon as no actor uses it. */
  #isUnwanted = false;
  #pending: PendingAcquire | undefined;
  /** Whether the next attempt locks the shard in advance, although no actor waits for it. */
  #isAhead = false;
  /**
   * Set if this node has allowed a member to overwrite the lock without waiting for its release (see {@link cede}).
   * This node leaves the lock's record alone until that time, because touching it would make the member's commit fail.
   */
  cededUntil: number | undefined;
  /** When this node last asked another cluster to give up the shard. It limits how often the node asks. */
  #askedAt = -Infinity;
  /**
   * Set from when another cluster has asked for the shard until its lock is released. When the timer fires, the actors
   * that have not stopped yet are halted.
   */
  #vacating: Timer | undefined;
  /**
   * The error with which new actors fail at once because the shard is left to another cluster, and until when. It is
   * never cleared, and only expires.
   */
  #refusal: { readonly error: Error; readonly until: number } | undefined;

  constructor(tenant: Tenant, shard: number, clock: Clock, onDue: (lock: ShardLock) => void) {
    this.key = keyOf(tenant, shard);
    this.#tenant = tenant;
    this.#shard = shard;
    this.#clock = clock;
    this.#onDue = onDue;
  }

  get tenantName(): string {
    return this.#tenant.name;
  }

  /**
   * Whether the node may drop this object from memory: the lock is free and unused, and there is no recent dispute with
   * another cluster to remember.
   */
  get isBlank(): boolean {
    const isRefusing = this.#clock.now() < (this.#refusal?.until ?? -Infinity);
    return this.phase === "free" && this.#users === 0 && !this.#mayBeStored && !isRefusing && !this.wasAskedFor;
  }

  /** Where the lock stands on this node. `releasing`: no actor uses it, and its record has still to be removed. */
  get phase(): "free" | "acquiring" | "held" | "releasing" {
    if (this.#pending !== undefined || this.#isAhead) return "acquiring";
    if (this.#isUnwanted && this.#users === 0 && this.#mayBeStored) return "releasing";
    return this.#term === undefined ? "free" : "held";
  }

  /** The kind of request that the lock needs next. Undefined if it needs none. */
  get lane(): Lane | undefined {
    if (this.#pending !== undefined) return this.watched === undefined ? "acquire" : "watch";
    if (this.#isAhead) return "acquire ahead";
    return this.phase === "releasing" ? "release" : undefined;
  }

  /** The member that holds the lock and is expected to give it back, while actors of this node wait for the lock. */
  get watched(): Holder | undefined {
    return this.#pending?.watched;
  }

  /**
   * Whether this node has lately asked another cluster for the shard. If it then gets the lock, it stores `isTaken` in
   * the lock, so that clusters of the same size do not pass the shard back and forth.
   */
  get wasAskedFor(): boolean {
    return this.#clock.now() - this.#askedAt < UNUSED_MS;
  }

  /**
   * Counts an actor as a user of the shard's lock, and begins to acquire the lock if necessary. Returns the term under
   * which the shard is locked. Throws, and counts no user, while the shard is left to another cluster.
   *
   * @param tenant may be another object than before, if the type was hosted again
   * @param isFrom for a takeover from a node that is down: the wait fails unless the lock names a holder that this
   *   accepts. A later `enter` without `isFrom` lifts that condition
   */
  enter(tenant: Tenant, isFrom?: (holder: Holder) => boolean): Term | Promise<Term> {
    const now = this.#clock.now();
    this.#tenant = tenant;
    if (this.#refusal !== undefined && now < this.#refusal.until) throw this.#refusal.error;
    this.#isUnwanted = false;
    this.#users++;
    // Check `isOver`, too, because a term can end before `termEnded` is called here, as after a restore of the
    // database.
    if (this.#term?.isOver === false) return this.#term;
    if (this.#pending === undefined) this.#onDue(this);
    this.#pending ??= { ...Promise.withResolvers<Term>(), since: now, attempts: 0, onWrite: [] };
    this.#pending.isFrom = isFrom;
    return this.#pending.promise;
  }

  /**
   * Fails a pending attempt to take over the lock from a node that is down, if the lock turns out to be free, or
   * `holder` is not such a node.
   *
   * @returns whether the attempt has failed
   */
  refuses(holder: Holder | undefined): boolean {
    const isFrom = this.#pending?.isFrom;
    if (isFrom === undefined || (holder !== undefined && isFrom(holder))) return false;
    // Loading a missing lock may have created an empty record in the store, which has to be removed then.
    this.#mayBeStored ||= holder === undefined;
    this.fail(new NotInheritedError());
    return true;
  }

  /**
   * Registers a listener for the commit that locks the shard, so that a load can begin beside that commit. The listener
   * is called only if the first attempt for the waiting actors finds the shard free.
   */
  onWrite(listener: (write: LockWrite) => void): void {
    this.#pending?.onWrite.push(listener);
  }

  /**
   * Tells the listeners of {@link onWrite} that the commit of the lock was sent, so that actors can begin to load. Does
   * so only in the first attempt.
   */
  announce(write: LockWrite): void {
    if (this.#pending?.attempts === 0) for (const listener of this.#pending.onWrite.splice(0)) listener(write);
  }

  /**
   * Lets a member take a lock that this node is giving back. To use the shard again, this node has to lock it anew.
   *
   * @returns false if this node still needs the lock
   */
  cede(until: number): boolean {
    if (this.phase !== "releasing") return false;
    // Forget the version of the lock's record. The member has loaded the record before it asked, and a load changes the
    // version.
    this.#term = this.#version = undefined;
    this.cededUntil ??= until;
    return true;
  }

  /** Tries once to lock the shard before an actor needs it. @returns false if there is nothing to try */
  acquireAhead(): boolean {
    if (this.phase !== "free" || this.#clock.now() < (this.#refusal?.until ?? -Infinity)) return false;
    this.#isAhead = true;
    this.#isUnwanted = false;
    this.#unusedSince = this.#clock.now();
    this.#onDue(this);
    return true;
  }

  leave(): void {
    if (--this.#users > 0) return;
    this.#unusedSince = this.#clock.now();
    if (this.#isUnwanted || this.#term === undefined) this.#giveBack();
  }

  release(): void {
    if (!this.#isUnwanted) this.#giveBack();
  }

  releaseIfUnused(now: number): void {
    if (this.#users === 0 && now - this.#unusedSince >= UNUSED_MS) this.#giveBack();
  }

  /** Stops the actors and gives the shard back, because another cluster has asked for it. */
  vacate(): void {
    if (this.#term === undefined || this.#vacating !== undefined) return;
    const error = new ForeignLockError("its key moves to another cluster that uses the same store");
    this.#refusal = { error, until: Infinity };
    this.#vacating = this.#clock.schedule(VACATE_MS, () => this.#tenant.vacate(this.#shard, true));
    this.#giveBack();
    this.#tenant.vacate(this.#shard, false);
  }

  /**
   * Called before a request changes the lock's record. Until its outcome is known, the lock does not count as held, and
   * its version is forgotten.
   *
   * @returns the version of the record before the request, if that is known
   */
  beginRequest(): number | undefined {
    const version = this.#version;
    this.#version = this.#term = undefined;
    return version;
  }

  /**
   * Called just before this node writes itself into the lock's record. The write may be applied even if its request
   * fails, so from now on a release has to remove the record.
   */
  writing(): void {
    this.cededUntil = undefined;
    this.#mayBeStored = true;
  }

  acquired(term: Term, version: number): void {
    this.#term = term;
    this.#version = version;
    this.#askedAt = -Infinity;
    this.#pending?.resolve(term);
    this.#pending = undefined;
  }

  /**
   * Called when this node need not remove the lock's record any more: the record is gone, names another node, or is
   * void because its term has ended. If another cluster has asked for the shard, that cluster now gets `ABSTAIN_MS` to
   * take it.
   */
  released(): void {
    this.#mayBeStored = false;
    this.#version = undefined;
    if (this.#vacating === undefined) return;
    this.#vacating.cancel();
    this.#vacating = undefined;
    this.#refusal &&= { ...this.#refusal, until: this.#clock.now() + ABSTAIN_MS };
  }

  termEnded(): void {
    const wasHeld = this.#term !== undefined;
    this.#term = undefined;
    this.released();
    if (wasHeld && this.#users > 0) this.#tenant.lost(this.#shard);
  }

  watch(holder: Holder | undefined): void {
    if (this.#pending !== undefined) this.#pending.watched = holder;
  }

  foundHolder(node: string | undefined): void {
    if (this.#pending !== undefined) this.#pending.holder = node;
  }

  /**
   * Decides whether to ask another cluster, which holds the lock, for the shard. Fails the waiting actors if that
   * cluster keeps it. The larger cluster gets a shard. Between equal clusters, a shard changes sides only once, and
   * only for a call. An alarm is no reason to ask, because the holder fires it.
   *
   * @param lead the number of members by which this cluster is larger
   * @param isTaken whether the shard has changed sides already
   * @returns whether to ask now
   */
  contest(holder: string, lead: number, isTaken: boolean): boolean {
    if (this.#pending === undefined) return false;
    const now = this.#clock.now();
    const demand = this.#tenant.demand(this.#shard);
    const isOutranked = lead < 0 || (lead === 0 && (isTaken || demand === "start"));
    if (isOutranked || demand === "alarm") {
      const advice = "Expect this in a partition; otherwise, look for a second cluster of the same name";
      const error = new ForeignLockError(`${holder} keeps its key, and is no member of this cluster. ${advice}`);
      if (isOutranked) this.#refusal = { error, until: now + ASK_EVERY_MS };
      this.fail(error);
      return false;
    }
    if (now < this.#askedAt + ASK_EVERY_MS) return false;
    this.#askedAt = now;
    return true;
  }

  /**
   * Called after each attempt to acquire or release the lock. Fails the actors that have waited for `WAIT_MS`.
   *
   * @returns the number of earlier attempts, for the backoff. Undefined if no actor waits
   */
  attemptEnded(): number | undefined {
    this.#isAhead = false;
    if (this.#pending === undefined) return undefined;
    const { holder = "another node", since } = this.#pending;
    if (this.#clock.now() - since < WAIT_MS) return this.#pending.attempts++;
    this.fail(new Error(`${holder} had its key last, has not given it back, and may still be running`));
    return undefined;
  }

  /** Fails the actors that wait for the lock. */
  fail(error: unknown): void {
    this.#pending?.reject(error);
    this.#pending = undefined;
  }

  stop(): void {
    this.#vacating?.cancel();
    if (this.#pending !== undefined) this.fail(new Error("the system has shut down"));
  }

  #giveBack(): void {
    this.#isAhead = false;
    this.#isUnwanted = true;
    if (this.#users > 0) return;
    this.#term = undefined;
    if (this.#mayBeStored) this.#onDue(this);
  }
}

export function keyOf(tenant: Tenant, shard: number): string {
  return `${tenant.name}/${shard}`;
}
