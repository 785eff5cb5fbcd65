import type { Clock, Timer } from "@rollcall/core";
import type { Holder } from "./tenure-records.js";
import type { Term } from "./term.js";
import type { StorageHost } from "./vitals.js";

/** How long actors wait for a shard, which is less than a call does by default. In milliseconds. */
const WAIT_MS = 4_000;
/** How often another cluster is asked for a shard, and how long its refusal counts. In milliseconds. */
const ASK_EVERY_MS = 1_000;
/**
 * How long actors may take to stop for another cluster, and how long that then has to take the shard. In milliseconds.
 */
const VACATE_MS = 5_000;
const ABSTAIN_MS = 3_000;
/** A shard without actors is given back after one to two times this, in milliseconds. */
export const UNUSED_MS = 30_000;

/** A type of entities, a singleton or a job with a store, on one node. */
export interface LockOwner {
  /** Its collection without the system: `cart`, `singleton/billing` or `job/report`. */
  readonly name: string;
  /** What waits for a shard: a call, a singleton or a job that starts by itself, or only alarms. */
  demand(shard: number): "call" | "start" | "alarm";
  /** The shards in which a call could start an actor now. */
  openSlots?(): readonly number[];
  /** The term under which the shard was held has ended. Its actors can send nothing any more. */
  lost(shard: number): void;
  /**
   * Stops the actors of a shard, so that another cluster can have it.
   *
   * @param isUrgent whether their time to stop is over
   */
  vacate(shard: number, isUrgent: boolean): void;
  /** @internal Decides whether this node serves the owner's keys. */
  readonly host?: StorageHost | undefined;
  /** The node has left the keys to other hosts, or takes a share again. */
  standAside(isAside: boolean): void;
  /** @internal Gives up the actors that wait for their records. */
  haltLoads?(): void;
  /** @internal Whether the owner stays on a starved node, because its own work may be the batch. */
  readonly isBusy?: boolean;
  /** @internal Whether its locks have to stay valid even while no actor uses them. */
  readonly needsTenure?: boolean;
}

/** A node of another cluster holds the shard, and goes on renewing its tenure. */
export class ForeignLockError extends Error {}

/** The lock does not name the node from which it was to be inherited. */
export class NotInheritedError extends Error {}

/** The kinds of requests for locks. `watch` only reads. `release spare` is no longer used. */
export type Lane = "acquire" | "acquire ahead" | "watch" | "release" | "release spare";

/** A commit that locks a free shard for this node. */
export interface LockWrite {
  /** The version of the lock before the commit. */
  readonly version: number;
  /** Never rejects. */
  readonly isApplied: Promise<boolean>;
}

/** Actors that wait for a shard. */
interface PendingAcquire extends PromiseWithResolvers<Term> {
  readonly since: number;
  attempts: number;
  readonly onWrite: ((write: LockWrite) => void)[];
  /** The node that had the shard at the last attempt. */
  holder?: string | undefined;
  watched?: Holder | undefined;
  /** Set if the shard does not run yet, and may only take the lock from certain holders. */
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
  /** Asks for the record of the lock to be read or written soon. */
  readonly #onDue: (lock: ShardLock) => void;
  #owner: LockOwner;
  /** Number of actors that run or load, and since when there are none. */
  #users = 0;
  #unusedSince = 0;
  /** Set while the record names this node, and actors may load. */
  #term: Term | undefined;
  /** Whether the record may name the present term, and its version if this node has written it last. */
  #mayBeStored = false;
  #version: number | undefined;
  /** Whether the shard is given back as soon as no actor uses it. */
  #isUnwanted = false;
  #pending: PendingAcquire | undefined;
  /** Whether the next attempt locks the shard although no actor waits for it. */
  #isAhead = false;
  /** @internal Set if a member may take the lock without a release: until when this node leaves the record alone. */
  cededUntil: number | undefined;
  /** When this node last asked another cluster for the shard. */
  #askedAt = -Infinity;
  /** Set while the actors stop for another cluster. */
  #vacating: Timer | undefined;
  /** Why no actor can load, and until when. */
  #refusal: { readonly error: Error; readonly until: number } | undefined;

  constructor(owner: LockOwner, shard: number, clock: Clock, onDue: (lock: ShardLock) => void) {
    this.key = keyOf(owner, shard);
    this.#owner = owner;
    this.#shard = shard;
    this.#clock = clock;
    this.#onDue = onDue;
  }

  get ownerName(): string {
    return this.#owner.name;
  }

  /** @internal The owner that has used the lock last. */
  get owner(): LockOwner {
    return this.#owner;
  }

  /** @internal Whether a new object would act the same, so that the node may forget this one. */
  get isBlank(): boolean {
    const isRefusing = this.#clock.now() < (this.#refusal?.until ?? -Infinity);
    return this.phase === "free" && this.#users === 0 && !this.#mayBeStored && !isRefusing && !this.wasAskedFor;
  }

  /** `releasing`: the record has to be removed. */
  get phase(): "free" | "acquiring" | "held" | "releasing" {
    if (this.#pending !== undefined || this.#isAhead) return "acquiring";
    if (this.#isUnwanted && this.#users === 0 && this.#mayBeStored) return "releasing";
    return this.#term === undefined ? "free" : "held";
  }

  /** Undefined if the lock needs no request. */
  get lane(): Lane | undefined {
    if (this.#pending !== undefined) return this.watched === undefined ? "acquire" : "watch";
    if (this.#isAhead) return "acquire ahead";
    return this.phase === "releasing" ? "release" : undefined;
  }

  /** The member that is expected to give the shard back, while actors wait. */
  get watched(): Holder | undefined {
    return this.#pending?.watched;
  }

  /** Whether this node has lately asked another cluster for the shard. */
  get wasAskedFor(): boolean {
    return this.#clock.now() - this.#askedAt < UNUSED_MS;
  }

  /**
   * Counts a user, unless it throws.
   *
   * @param owner may be another object than before, if the type was hosted again
   * @param isFrom limits the holders from which the lock is taken, until a user without such a limit enters
   */
  enter(owner: LockOwner, isFrom?: (holder: Holder) => boolean): Term | Promise<Term> {
    const now = this.#clock.now();
    this.#owner = owner;
    if (this.#refusal !== undefined && now < this.#refusal.until) throw this.#refusal.error;
    this.#isUnwanted = false;
    this.#users++;
    // Check the term itself: after a restore, it is over before the locks are told.
    if (this.#term?.isOver === false) return this.#term;
    if (this.#pending === undefined) this.#onDue(this);
    this.#pending ??= { ...Promise.withResolvers<Term>(), since: now, attempts: 0, onWrite: [] };
    this.#pending.isFrom = isFrom;
    return this.#pending.promise;
  }

  /**
   * @internal
   * Fails an attempt to inherit the lock from another holder than this one.
   *
   * @returns whether it has failed
   */
  refuses(holder: Holder | undefined): boolean {
    const isFrom = this.#pending?.isFrom;
    if (isFrom === undefined || (holder !== undefined && isFrom(holder))) return false;
    // The fencing load may have created the record, which has to be removed then.
    this.#mayBeStored ||= holder === undefined;
    this.fail(new NotInheritedError());
    return true;
  }

  /** @internal Calls `listener` if the first attempt for the waiting actors finds the shard free. */
  onWrite(listener: (write: LockWrite) => void): void {
    this.#pending?.onWrite.push(listener);
  }

  /** @internal */
  announce(write: LockWrite): void {
    if (this.#pending?.attempts === 0) for (const listener of this.#pending.onWrite.splice(0)) listener(write);
  }

  /**
   * @internal
   * Lets a member take a lock that this node is giving back. To use the shard again, this node has to lock it anew.
   *
   * @returns false if this node still needs the lock
   */
  cede(until: number): boolean {
    if (this.phase !== "releasing") return false;
    // The load of the member has changed the version.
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
    this.#vacating = this.#clock.schedule(VACATE_MS, () => this.#owner.vacate(this.#shard, true));
    this.#giveBack();
    this.#owner.vacate(this.#shard, false);
  }

  /** A request is about to change the record. @returns its version, if that is known */
  beginRequest(): number | undefined {
    const version = this.#version;
    this.#version = this.#term = undefined;
    return version;
  }

  /** A commit that names this node is being sent. */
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

  /** The record no longer names this node. */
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
    if (wasHeld && this.#users > 0) this.#owner.lost(this.#shard);
  }

  watch(holder: Holder | undefined): void {
    if (this.#pending !== undefined) this.#pending.watched = holder;
  }

  foundHolder(node: string | undefined): void {
    if (this.#pending !== undefined) this.#pending.holder = node;
  }

  /**
   * Decides whether to ask another cluster for the shard, and fails the waiting actors if that cluster keeps it. The
   * larger cluster gets a shard. Between equal clusters, a shard changes sides only once, and only for a call. An alarm
   * is no reason to ask, because the holder fires it.
   *
   * @param lead the number of members by which this cluster is larger
   * @param isTaken whether the shard has changed sides already
   */
  contest(holder: string, lead: number, isTaken: boolean): boolean {
    if (this.#pending === undefined) return false;
    const now = this.#clock.now();
    const demand = this.#owner.demand(this.#shard);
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
   * Fails actors that have waited for too long.
   *
   * @returns the number of earlier attempts; undefined if no actor waits
   */
  attemptEnded(): number | undefined {
    this.#isAhead = false;
    if (this.#pending === undefined) return undefined;
    const { holder = "another node", since } = this.#pending;
    if (this.#clock.now() - since < WAIT_MS) return this.#pending.attempts++;
    this.fail(new Error(`${holder} had its key last, has not given it back, and may still be running`));
    return undefined;
  }

  /** Fails the actors that wait. */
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

export function keyOf(owner: LockOwner, shard: number): string {
  return `${owner.name}/${shard}`;
}
