/**
 * Decides whether this node offers to own shards of one type. A *host* is a node that hosts the type.
 *
 * Placements choose the owners among the hosts that make an offer. A host that has never been ready, or cannot use its
 * store, should make none. But if every troubled host withdrew, an outage of the store would leave no host at all. So a
 * node withdraws for such trouble only if another host can do better, and returns when it has been well for a while.
 *
 * The code has these words for a host that takes no keys:
 *
 * - A host is *resting* when it has withdrawn its offer for a while and keeps its seat (its identity in the placement),
 *   so that it can get the same keys back. Either the host has an *illness* (its event loop is starved, or it cannot
 *   reach its store), or the program has a {@link ProgramFault} there.
 * - A host is *cordoned* when it cannot use its store: it has an illness, or another database than the other hosts. It
 *   drops its stored instances at once, and serves no calls of the type, not even until its shards have moved. A
 *   cordoned host is resting, or it is `unfit` if waiting will not help. A host that rests for a `ProgramFault` is not
 *   cordoned.
 * - On the wire, a cordoned host is *aside*. `setCordoned` covers both causes. `StoreAgreement.isCordoned` covers
 *   only the other database. `StoreSession.cordoned`, and with it `isCordoned` of a
 *   `TypeStorage` or a `ShardGroup`, covers only an illness.
 * - A shard, not a host, is *vacated* when its cordoned host has advertised that no code of the program can run in the
 *   shard any more. The next owner then needs no grant from that host (`VacatedShards`). `vacate` of a lock is
 *   something else: it stops the actors of a shard because another cluster has asked for the lock.
 *
 * This file only decides. `host.ts` passes the events in and publishes the result, `host-tags.ts` has the gossiped
 * tags, and `readiness-gate.ts` reports the readiness checks of the program.
 */
import type { Illness, Vitals } from "../../storage/index.js";

/**
 * How long a node may fail to reach its store before it rests (leaves its keys to other hosts), if another host can
 * take them. In milliseconds.
 */
const LACK_MS = 10_000;
/**
 * Outages of the store add up towards `LACK_MS`, so that a node with a flaky connection gives its keys up too. The sum
 * starts again after this long without an outage, in milliseconds.
 */
const FORGET_MS = 30_000;
/**
 * How long a node that has given its keys up for an illness has to be healthy before it takes keys again, in
 * milliseconds. The longer `again` normally applies after a relapse (see `RELAPSE_MS`), and `first` otherwise.
 */
const WELL_MS = { first: 5_000, again: 60_000 };
/**
 * A node that falls ill again within this time after it has recovered has a relapse. It then stays without keys for
 * longer, so that its keys do not move back and forth. In milliseconds.
 */
const RELAPSE_MS = 600_000;
/**
 * For this long after a node has got the keys of a member with a blocked event loop, the node keeps its keys even if
 * its own loop is blocked too. In milliseconds. The blocking work may have come with the keys, and would otherwise move
 * from node to node for ever.
 */
const FOLLOWS_MS = 20_000;

/**
 * A failure of the program for which a host rests: it leaves the type to other hosts for a while.
 *
 * - `start`: a singleton could not start on this host.
 * - `version`: a job has failed on this host, or on another host with the same version of the program. The release may
 *   have a bug, so a host of another version gets the job.
 */
export type ProgramFault = "start" | "version";
export type RestReason = Illness | ProgramFault;

/**
 * The state of this node as a host of one type. A node is *unproven* until its readiness checks have passed once. A
 * *seat* is the identity of a host in the placement: a node that inherits the seat gets the same keys.
 *
 * | state    | gets keys                                     | its seat     |
 * |----------|-----------------------------------------------|--------------|
 * | unproven | only if no ready or resting host exists       |              |
 * | ready    | yes                                           | is taken     |
 * | resting  | no. The rest ends if no other host can serve  | is kept      |
 * | unfit    | no. The process has to be replaced            | is handed on |
 * | leaving  | no                                            | is handed on |
 */
export type HostState =
  | { readonly kind: "unproven" | "ready" | "unfit" | "leaving" }
  | { readonly kind: "resting"; readonly reason: RestReason };

/** Decides the state of this node as a host of one type, and whether it offers to own shards. */
export class HostMachine {
  checks: "pending" | "failed" | "passed" = "passed";
  fault: ProgramFault | undefined;
  hasMismatch = false;
  isLeaving = false;
  /**
   * How long a node whose readiness checks have never passed waits before it runs the type anyway, after the last host
   * whose checks have passed has gone. A healthy replacement may arrive meanwhile. In milliseconds.
   */
  patienceMs = 0;
  #isDraining = false;
  #illness: Illness | undefined;
  /**
   * Whether new processes reach the store and this one does not, as after a change of the password. Waiting will not
   * help then, so the host is `unfit` and has to be replaced.
   */
  #isReplaced = false;
  #lack = { sumMs: 0, at: -Infinity };
  #starvedAt = -Infinity;
  #keepsUntil = -Infinity;
  #recoveredAt = -Infinity;
  #isRelapse = false;
  /**
   * When this node, whose readiness checks have never passed, noticed that no better host is left. It runs the type
   * itself `patienceMs` later. Infinite while there is a better host.
   */
  #aloneSince = -Infinity;

  get state(): HostState {
    if (this.isLeaving || this.#isDraining) return { kind: "leaving" };
    if (this.hasMismatch || this.#isReplaced) return { kind: "unfit" };
    const reason = this.#illness ?? this.fault;
    if (reason !== undefined) return { kind: "resting", reason };
    return { kind: this.checks === "passed" ? "ready" : "unproven" };
  }

  /**
   * Whether this node serves no calls of the type, and leaves its keys to other hosts: it cannot reach its store, has
   * another database than they have, or its event loop is blocked.
   */
  get isCordoned(): boolean {
    return this.hasMismatch || this.#illness !== undefined;
  }

  /**
   * Stops offering to own shards on a node that will leave soon, for as long as another host stays. It has no effect on
   * a node whose readiness checks have never passed: other nodes cannot see that such a node will leave (`willLeave`),
   * so two of them would pass the shards back and forth.
   */
  drain(hasSuccessor: boolean): void {
    this.#isDraining = hasSuccessor && this.checks === "passed";
  }

  /**
   * Decides from a report on the health of the store and the event loop whether this node has to leave its keys to
   * other hosts for a while, or can take keys again.
   *
   * @returns why the node leaves its keys to other hosts. Undefined if the node has no illness
   */
  examine(vitals: Vitals, now: number): Illness | undefined {
    this.#note(vitals, now);
    if (this.#illness === undefined) {
      this.#illness = this.#diagnose(vitals, now);
      this.#isRelapse = now < this.#recoveredAt + RELAPSE_MS;
    } else if (now >= this.#restsUntil(vitals)) {
      this.#illness = undefined;
      this.#lack.sumMs = 0;
      this.#recoveredAt = now;
    }
    this.#isReplaced = this.#illness !== undefined && (this.#isReplaced || vitals.relief === "replacement");
    return this.#illness;
  }

  /**
   * Returns the time from which this node offers to own shards, if nothing changes. Infinite if it makes no offer.
   *
   * @param hasProvenHost whether a ready or resting host could run the type. Undefined while the hosts are unknown
   * @param mayOwn whether this node is up and already makes an offer, so that it might have shards now
   */
  offersFrom(hasProvenHost: boolean | undefined, mayOwn: boolean, now: number): number {
    const { kind } = this.state;
    if (kind !== "unproven") return kind === "ready" ? now : Infinity;
    // Keep an existing offer until the readiness checks have a result and the other hosts are known. A program can add
    // its checks after the node has got shards, and those shards should move only once it is clear that they have to.
    if (mayOwn && (hasProvenHost === undefined || this.checks === "pending")) return now;
    if (hasProvenHost === undefined) return Infinity;
    // If no host has passed its readiness checks, this node runs the type anyway: a check may call an entity, and the
    // first nodes of a cluster would otherwise wait for each other.
    this.#aloneSince = hasProvenHost ? Infinity : Math.min(this.#aloneSince, now);
    return this.#aloneSince + this.patienceMs;
  }

  #note({ inheritedAt, isStarved, lackedMs }: Vitals, now: number): void {
    if (lackedMs > 0) {
      const earlierMs = now < this.#lack.at + FORGET_MS ? this.#lack.sumMs : 0;
      this.#lack = { sumMs: earlierMs + lackedMs, at: now };
    }
    this.#keepsUntil = Math.max(this.#keepsUntil, inheritedAt + FOLLOWS_MS);
    if (isStarved) this.#starvedAt = now;
    if (isStarved && now < this.#keepsUntil) this.#keepsUntil = now + FOLLOWS_MS;
  }

  #diagnose({ isStarved, isTooSlow, lackedMs, relief }: Vitals, now: number): Illness | undefined {
    if (relief === "free" && isStarved && isTooSlow && now >= this.#keepsUntil) return "starved";
    const hasTaker = relief === "free" || relief === "strained" || relief === "replacement";
    return hasTaker && lackedMs > 0 && this.#lack.sumMs >= LACK_MS ? "store" : undefined;
  }

  #restsUntil({ isCalm, relief, worksSince }: Vitals): number {
    if (relief === "none") return -Infinity;
    // A node that gave its keys up for a blocked event loop returns sooner if the other hosts are overloaded too,
    // because they need its help.
    const isNeeded = relief === "strained" && this.#illness === "starved";
    const wellMs = this.#isRelapse && !isNeeded ? WELL_MS.again : WELL_MS.first;
    // If all other hosts lack the store, take keys again even with a blocked event loop: a slow host is better than one
    // without a store.
    if (relief === "cut off") return worksSince + wellMs;
    if (!isCalm) return Infinity;
    return Math.max(worksSince, this.#starvedAt) + wellMs;
  }
}
