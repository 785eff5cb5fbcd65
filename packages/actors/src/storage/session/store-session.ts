import type { RecordId, Store, StoredRecord } from "@rollcall/core/store";
import { lacks } from "@rollcall/membership/internal";
import type { ActorRuntimeContext, ActorServices, StoreExplanation } from "../../kernel/index.js";
import type { LiveBytes } from "../io/live-bytes.js";
import { StoreQueue } from "../io/store-queue.js";
import { AbsentTenures } from "./absent-tenures.js";
import { EarlyLoads } from "./early-loads.js";
import type { IdentityProbes } from "./identity/identity-probes.js";
import { StoreAgreement } from "./identity/store-agreement.js";
import { StoreProofs } from "./identity/store-proofs.js";
import type { LockHandover } from "./lock-handover.js";
import { RENEW_MS } from "./one-writer.js";
import { OtherTenures } from "./other-tenures.js";
import type { Permit } from "./permit.js";
import { keyOf, type LockOwner, type LockWrite, UNUSED_MS } from "./shard-lock.js";
import { type InheritedLock, ShardLocks } from "./shard-locks.js";
import { Tenure } from "./tenure.js";
import { type EndedTerm, Records, type ShardRecord } from "./tenure-records.js";
import type { Term } from "./term.js";

/** A cluster that was seen in the store counts as running for this long, in milliseconds. */
export const RIVAL_MS = 600_000;
/** The least time between two warnings of another cluster, in milliseconds. */
const WARN_EVERY_MS = 60_000;
/** How long a node that leaves waits for the store to take its shards back, beyond two round trips. In milliseconds. */
const RETURN_MS = 1_000;
/**
 * The time between two polls for alarms, in milliseconds. The first one is a little less than a type's own interval.
 */
const POLL_MS = { inUse: 4_900, idle: 3_600_000 };

/** A store counts as slow if renewals take this long, in milliseconds. */
const SLOW_MS = 500;

/** The number of reads at a time that make a store open its connections, and how often they are sent. */
const WARM_UP = { reads: 5, rounds: 2 };

const CORDONED = "this node has given its keys to other nodes";

/** The part of {@link Witnesses} that a session uses. */
export interface SessionWitnesses {
  promisedAt(nodeId: string, owner: string): number;
  /** A store has become unavailable. */
  begin(): void;
}

export interface StoreSessionContext {
  readonly services: ActorServices;
  readonly probes: IdentityProbes;
  readonly store: Store;
  /** 0 for the first store object of a node. Two objects may be the same database. */
  readonly place: number;
  readonly live: LiveBytes;
  readonly witnesses: SessionWitnesses;
  /** @internal */
  readonly handover: LockHandover;
  /** The store may have other alarms than it has listed. */
  readonly onStaleListings: () => void;
}

/**
 * One node in one store. The session gives out permits: it makes sure that all hosts have this database, renews the
 * tenure of the node, and locks shards under that tenure.
 *
 * At rest, a node makes at most two requests a second, to renew its tenure. A node that runs no stored actor or job
 * only checks for alarms once an hour. A caller waits for so many requests in a row:
 *
 * - One for a write to a running key, or for a read of a missing key.
 * - Two for the first write to a key in a locked shard.
 * - Three if the key has just moved, or its shard is not locked.
 *
 * A move from a node of an older release takes more, and so does the first call on a node without a tenure. In
 * PostgreSQL, a request on an open connection is normally one round trip. In MySQL, only a commit of values to existing
 * records is one, and other commits and the loads of stored keys take five or more. In MongoDB, a commit is one, and a
 * load one to three.
 */
export class StoreSession {
  readonly requests: StoreQueue;
  readonly tenure: Tenure;
  readonly holds: ShardLocks;
  readonly tenants = new Set<LockOwner>();
  /** The lock owners whose keys this node has left to other hosts. */
  readonly aside = new Set<LockOwner>();
  /** When a node of another cluster was last seen to use the store. */
  rivalAt = -Infinity;
  readonly #node: ActorRuntimeContext;
  readonly #others: OtherTenures;
  readonly #absent: AbsentTenures;
  readonly #early = new EarlyLoads();
  readonly #agreements = new Map<LockOwner, StoreAgreement>();
  readonly #proofs: StoreProofs;
  readonly #context: StoreSessionContext;
  readonly #shards: Records<ShardRecord>;
  readonly #suffix: string;
  readonly #hasAccessRecord: boolean;
  #warming: Promise<unknown> | undefined;
  #hasStarved = false;
  #warnedAt = -Infinity;
  #polledAt = -Infinity;
  /** When another cluster may last have stored an alarm. */
  #sharedAt = -Infinity;

  constructor(context: StoreSessionContext) {
    const { live, place, services, store, witnesses } = context;
    const { node } = services;
    const requests = new StoreQueue(store, node, live, {
      isAwaited: (id) => [...this.#agreements.values()].every((agreement) => agreement.awaits(id)),
      onRefusal: () => {
        for (const agreement of this.#agreements.values()) agreement.reviewSoon();
      },
      onDoubt: (hasGoneBack) => {
        if (hasGoneBack) this.tenure.restart();
        context.onStaleListings();
      },
    });
    this.#context = context;
    const { logger, self } = node;
    const records = Records.tenures(requests, self.system);
    this.requests = requests;
    this.#node = node;
    this.#proofs = new StoreProofs(self.id, requests, context.probes);
    this.#hasAccessRecord = store === node.backend?.store && node.backend.database !== undefined;
    this.#suffix = place === 0 ? "" : `/${place}`;
    this.#others = new OtherTenures({
      node,
      records,
      promisedAt: (nodeId, owner) => witnesses.promisedAt(nodeId, owner),
      onRival: (other) => this.#noteRival(other),
    });
    this.#absent = new AbsentTenures({ node, others: this.#others });
    this.tenure = new Tenure({
      node,
      records,
      key: self.id + this.#suffix,
      isNeeded: () =>
        this.holds.users > 0 || this.aside.size > 0 || (this.tenure.isUnavailable && this.tenants.size > 0),
      onEnd: (isLost) => {
        const why =
          "this node did not renew its locks in the store in time, so its stored actors restart. Look for a pause";
        if (isLost && this.holds.users > 0) logger.warn({ store: requests.name }, why);
        this.holds.ended();
      },
      onAsked: (shards) => {
        this.#noteRival(undefined);
        this.holds.vacate(shards);
      },
      onUnavailable: () => {
        this.#others.forget();
        witnesses.begin();
      },
    });
    this.#shards = Records.slots(requests, self.system);
    this.holds = new ShardLocks({
      node,
      records: this.#shards,
      tenure: this.tenure,
      others: this.#others,
      isLeaving: () => this.#isLeaving(),
      types: () => this.tenants.size,
      handover: context.handover,
      mayHaveRival: () => this.#mayHaveRival(),
    });
    node.guard?.().onChange(() => this.#watchAbsent());
  }

  /**
   * Begins to time a member's tenure, so that it can expire before its shards are needed, such as while the cluster
   * downs the member.
   */
  watch(nodeId: string, atMostEveryMs = 0): void {
    // `StoreQueue` has logged and counted the error.
    if (this.tenants.size > 0) this.#others.watch([nodeId + this.#suffix], atMostEveryMs).catch(() => {});
  }

  /** Follows the tenure of a node that is absent, or down without having left. */
  follow(nodeId: string): void {
    if (this.tenants.size > 0) this.#absent.follow(nodeId + this.#suffix);
  }

  /** Follows the tenures of all absent nodes, because such a node can go down without ever being unreachable. */
  #watchAbsent(): void {
    for (const nodeId of this.#node.guard?.().absent?.() ?? []) this.follow(nodeId);
  }

  /**
   * Whether a type should look for alarms that another cluster or a person has stored. The types take turns, and a node
   * without stored actors hardly looks at all, so that a database can fall asleep.
   */
  isPollDue(askedAt: number): boolean {
    const now = this.#node.clock.now();
    if (this.#mayHaveRival()) this.#sharedAt = now;
    // Each type looks once more after the other cluster has ended.
    const isInUse = this.holds.users > 0 || askedAt < this.#sharedAt + POLL_MS.inUse;
    const everyMs = isInUse ? POLL_MS.inUse * this.tenants.size : POLL_MS.idle;
    if (now < askedAt + everyMs || now < this.#polledAt + POLL_MS.inUse) return false;
    this.#polledAt = now;
    return true;
  }

  /**
   * Probes the store with a renewal after a request has failed. Only renewals show whether the node has lost the store,
   * and the node may have no tenure at present.
   */
  suspect(): void {
    this.tenure.probe(RENEW_MS);
  }

  add(owner: LockOwner): void {
    const { services } = this.#context;
    const onAside = () => {
      owner.host?.setMismatch(agreement.isAside);
      owner.standAside(agreement.isAside || this.aside.has(owner));
    };
    const agreement = new StoreAgreement({
      services,
      proofs: this.#proofs,
      tenure: this.tenure.key,
      requests: this.requests,
      owner: owner.name,
      onAside,
      onWanted: () => {
        for (const each of this.#agreements.values()) each.want();
      },
      onPreparing: (isPreparing) => owner.host?.setPreparing?.(isPreparing),
      warmUp: () => this.#warmUp(owner),
      hasAccessRecord: this.#hasAccessRecord,
    });
    this.tenants.add(owner);
    this.#agreements.set(owner, agreement);
    this.#watchAbsent();
  }

  /** Like {@link ShardLocks.enter}, once the store is known to be that of the other hosts. */
  async enter(owner: LockOwner, shard: number, onWrite?: (write: LockWrite) => void): Promise<Term> {
    const agreement = this.#agreements.get(owner);
    if (agreement?.isAgreed === false) await agreement.agree();
    return await this.holds.enter(owner, shard, onWrite);
  }

  /** @internal Like {@link ShardLocks.inherit}, once the store is known to be that of the other hosts. */
  async inherit(
    owner: LockOwner,
    shard: number,
    isFrom: (nodeId: string) => boolean,
  ): Promise<InheritedLock | undefined> {
    const agreement = this.#agreements.get(owner);
    if (agreement?.isAgreed === false) await agreement.agree();
    return await this.holds.inherit(owner, shard, isFrom);
  }

  /**
   * @internal
   * Locks a shard, and loads a record in it. The shard stays locked until {@link close}.
   *
   * @throws Error that says why this node cannot have the record
   */
  async open<Found extends StoredRecord>(
    owner: LockOwner,
    shard: number,
    load: () => Promise<Found>,
  ): Promise<{ record: Found; permit: Permit }> {
    const { self, standing } = this.#node;
    if (standing(self.id) !== "member") throw new Error(`${self} is down, and another node owns it`);
    for (;;) {
      if (this.aside.has(owner)) throw new Error(CORDONED);
      const early = this.#early.prepare(load);
      const permit = await this.enter(owner, shard, early.onWrite);
      try {
        // Confirm the permit before and after the load. A load without a valid permit would fence the true owner, and
        // so would a hook that writes.
        if (await this.confirm(permit)) {
          const record = (await early.result()) ?? (await load());
          if (await this.confirm(permit)) return { record, permit };
        }
      } catch (error) {
        this.close(owner, shard);
        throw error;
      }
      this.close(owner, shard);
    }
  }

  /**
   * @internal
   * @returns true when a permit is valid, and false if its shard has to be locked again
   * @throws Error if the store does not confirm the permit in time
   */
  async confirm(permit: Term): Promise<boolean> {
    if (permit.isTrusted() || (await permit.settled())) return true;
    if (!permit.isOver || this.requests.stopped.aborted) throw new Error(permit.reason);
    return false;
  }

  /** @internal The record of the lock of a shard. Each later owner of the shard changes its version before it loads. */
  lockIdOf(owner: LockOwner, shard: number): RecordId {
    return this.#shards.idOf(keyOf(owner, shard));
  }

  /** @internal Ends one use of a shard's lock, once the writer of the record can send nothing any more. */
  close(owner: LockOwner, shard: number): void {
    this.holds.leave(owner, shard);
  }

  /** @internal Unlocks a shard as soon as its records are closed. */
  release(owner: LockOwner, shard: number): void {
    this.holds.release(owner, shard);
  }

  /** @internal Leaves the keys of a lock owner to other hosts, or takes a share of them again. */
  cordon(owner: LockOwner, isCordoned: boolean): void {
    if (isCordoned) this.aside.add(owner);
    else this.aside.delete(owner);
    this.#hasStarved &&= this.aside.size > 0;
    owner.standAside(isCordoned);
  }

  /**
   * @internal
   * Cordons lock owners, and frees all shards without a request to the store. The actors of other owners restart.
   *
   * @returns what the members have to be told
   */
  resign(owners: readonly LockOwner[]): EndedTerm | undefined {
    const ended = this.tenure.resign();
    this.#hasStarved = true;
    for (const owner of owners) {
      this.cordon(owner, true);
      owner.haltLoads?.();
      this.holds.failWaiting(owner, new Error(CORDONED));
    }
    this.holds.ended();
    return ended;
  }

  /** @internal A member has resigned. */
  noteEnded(ended: EndedTerm): void {
    this.#others.noteEnded(ended);
  }

  /** @internal See `OtherTenures.expiredAt`. */
  get crashSeenAt(): number {
    return this.#others.expiredAt;
  }

  /** @internal Whether the store does not respond, and no other host is known to reach it. */
  isUnavailableFor(owner: LockOwner): boolean {
    return this.tenure.isUnavailable && !this.aside.has(owner) && !this.#agreements.get(owner)?.isAside;
  }

  /** Why the store is not that of the other hosts of a lock owner. */
  mismatchOf(owner: LockOwner): string | undefined {
    return this.#agreements.get(owner)?.problem;
  }

  isRefused(owner: LockOwner): boolean {
    return this.mismatchOf(owner) !== undefined || this.#agreements.get(owner)?.isAside === true;
  }

  /** @internal Why this node cannot use the store until a person acts. An outage is no such reason. */
  probe(): string | undefined {
    const { requests, tenants, tenure } = this;
    if (tenants.size === 0) return undefined;
    // On an idle node, verify only the database of a backend, which is awake anyway. Other databases may fall asleep.
    if (this.#hasAccessRecord && tenure.term === undefined) requests.verify();
    // The renewals tell whether the whole store fails, and when it works again.
    if (requests.isMisconfigured) this.suspect();
    return this.#mismatch() ?? (requests.isMisconfigured && tenure.isUnavailable ? requests.problem : undefined);
  }

  remove(owner: LockOwner): void {
    this.#agreements.get(owner)?.stop();
    this.#agreements.delete(owner);
    this.tenants.delete(owner);
    this.aside.delete(owner);
  }

  /** Resolves when the shards that were released are free for their next owners, or after a time. */
  returned(): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#node.clock.schedule(RETURN_MS + 2 * this.tenure.latencyMs, resolve);
      const end = () => resolve(timer.cancel());
      if (this.tenure.term === undefined || this.tenure.isUnavailable) end();
      else void this.#giveBack().then(end);
    });
  }

  explain(): StoreExplanation {
    const { isUnavailable, latencyMs, term } = this.tenure;
    const isSlow = term !== undefined && latencyMs >= SLOW_MS && this.#node.guard?.().loop?.isCalm?.() !== false;
    const trusted = isUnavailable ? "vouched" : "held";
    return {
      ...this.requests.explain(),
      mismatch: this.#mismatch(),
      tenure: term === undefined ? "none" : term.isTrusted() ? trusted : "late",
      hasOtherCluster: this.#node.clock.now() < this.rivalAt + WARN_EVERY_MS,
      leftToOthers: Array.from(this.aside, ({ name }) => name),
      ...(this.#hasStarved && { hasStarved: true }),
      ...(isSlow && { slowMs: Math.round(latencyMs) }),
    };
  }

  stop(): void {
    this.requests.stop();
    for (const agreement of this.#agreements.values()) agreement.stop();
    this.#absent.stop();
    this.holds.stop();
    this.tenure.stop();
  }

  /** Begins the tenure, and lets the store open connections. A login takes several round trips. */
  #warmUp({ name }: LockOwner): Promise<unknown> {
    const ids = [{ collection: `${this.#node.self.system}/${name}`, key: "~" }];
    const read = async () => {
      for (let round = 0; round < WARM_UP.rounds; round++)
        await this.requests.ask(async (store, request) => await store.peek?.(ids, request));
    };
    this.tenure.probe(UNUSED_MS);
    this.#warming ??= Promise.allSettled(Array.from({ length: WARM_UP.reads }, read));
    return Promise.all([this.tenure.trusted(), this.#warming]);
  }

  #mismatch(): string | undefined {
    const mismatches = Array.from(this.#agreements.values(), ({ problem }) => problem);
    return this.requests.store.refusal?.message ?? mismatches.find((problem) => problem !== undefined);
  }

  #isLeaving(): boolean {
    const { member, members, minorVersion, self } = this.#node;
    if (member(self.id)?.status !== "leaving" || this.#mayHaveRival()) return false;
    return ![...members()].some(({ node }) => lacks(minorVersion(node.id), "lockHandover"));
  }

  #mayHaveRival(): boolean {
    return this.#node.guard?.().mayHaveRival === true || this.#node.clock.now() < this.rivalAt + RIVAL_MS;
  }

  async #giveBack(): Promise<void> {
    // The end of the tenure frees all shards with one write, so it does not wait for the records of the shards.
    await Promise.all([this.holds.settled(), this.tenure.endIfUnused()]);
    // Try again, because an attempt that was in progress may have needed the tenure.
    await this.tenure.endIfUnused();
  }

  #noteRival(other: string | undefined): void {
    const { clock, logger } = this.#node;
    this.rivalAt = clock.now();
    if (this.rivalAt < this.#warnedAt + WARN_EVERY_MS) return;
    this.#warnedAt = this.rivalAt;
    const advice = "Expect this in a partition; otherwise, look for a second cluster of the same name";
    const details = { store: this.requests.name, ...(other !== undefined && { other }) };
    logger.warn(details, `a node that is no member uses the same keys, and only one side can have each. ${advice}`);
  }
}
