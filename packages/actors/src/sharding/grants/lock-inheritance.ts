import type { OwnerGuard } from "@rollcall/membership/internal";
import type { ActorRuntimeContext } from "../../kernel/index.js";
import type { InheritedLock } from "../../storage/index.js";
import type { OwnershipMachine } from "./ownership-machine.js";

/**
 * Bounds the memory of a shard's list of the nodes that may have run it: nodes that are no longer members are dropped,
 * unless they are among this many last entries.
 */
const REMEMBERED = 8;
/**
 * After one owner has been undisputed for this long, a shard forgets the nodes that claimed it earlier, so that their
 * silence cannot delay a failover. In milliseconds. If that owner had lost the shard, it would have given its lock in
 * the store back by then. Earlier claimants are common, because nodes that start together claim shards that they never
 * get.
 */
const STEADY_MS = 10_000;

export interface InheritingShard {
  readonly number: number;
  readonly numbers: readonly number[];
  readonly host: {
    readonly services: { readonly node: Pick<ActorRuntimeContext, "clock" | "hasLeft" | "singletons" | "standing"> };
    readonly guard: Pick<OwnerGuard, "mayPassOver">;
    readonly mayStart: () => boolean;
    separateSoon(numbers: readonly number[]): void;
    inheritLock(shard: number, isFrom: (nodeId: string) => boolean): Promise<InheritedLock | undefined>;
  };
  update(change: (machine: OwnershipMachine, now: number) => void): void;
}

interface Attempt {
  /** The former owners, now down, from which this attempt may take over the shard's lock. */
  readonly from: readonly string[];
  lock?: InheritedLock | undefined;
  /**
   * When this node may ask the store again for the lock of the same former owners. Infinite unless the request failed.
   */
  againAt: number;
  isPending: boolean;
}

/**
 * Lets a shard of a stored type start without the grants of silent members, if its owner has gone down.
 *
 * The grant of a member says that it does not run the shard. The lock in the store can say the same:
 *
 * 1. The lock names a node that is down. That node took the lock while it ran the shard, so no other member ran it
 *    then.
 * 2. A member that has started the shard since has needed a grant of this node, or the lock. So this node passes over a
 *    silent member only if it has neither granted nor chosen that member since it first granted or chose the holder.
 * 3. This node replaces the holder by compare-and-set before it starts the shard. So of two nodes that do not reach
 *    each other, only one inherits the lock. The other one finds a living holder, or none, and waits for all grants.
 *
 * A free lock shows nothing. A silent member can run a shard without its lock, while no actor of the shard is in use.
 *
 * So a shard still waits if the failed node had not locked it, or if the silent member is its next owner or has just
 * claimed it. Types without a store and scheduled jobs wait too. All shards wait if the cluster record does not decide
 * which side stays.
 */
export class LockInheritance {
  readonly #shard: InheritingShard;
  /**
   * The nodes that may have run the shard: those that this node has chosen as its owner or granted it to, in order. The
   * order tells whether a silent member can have started the shard after a failed owner. Only the first and the last
   * entry of each node count.
   */
  #claimants: string[] = [];
  /**
   * Set if shards with different `#claimants` were merged into one object. The list is then unreliable, so the shards
   * wait for the grants of all members until the earlier claimants are forgotten.
   */
  #hasMixedClaimants = false;
  #chosen: string | undefined;
  /**
   * Since when the chosen owner has been undisputed: it was chosen, has responded, and has been the only claimant.
   * After `STEADY_MS`, the earlier claimants are forgotten.
   */
  #steadySince = Infinity;
  #attempt: Attempt | undefined;

  constructor(shard: InheritingShard) {
    this.#shard = shard;
  }

  /**
   * Whether this node has taken over the shard's lock in the store from a failed owner, or is asking for it. The
   * storage then must not give the lock back, although the shard does not run yet.
   */
  get needsLock(): boolean {
    return this.#attempt?.isPending === true || this.#attempt?.lock !== undefined;
  }

  /**
   * Records the shard's chosen owner as a node that may run the shard. Must be called whenever that choice changes, or
   * a member goes missing.
   */
  chosen(nodeId: string | undefined, now: number): void {
    if (this.#chosen !== undefined && now >= this.#steadySince + STEADY_MS) {
      this.#claimants = [this.#chosen];
      this.#hasMixedClaimants = false;
    }
    if (nodeId === undefined || this.#shard.host.guard.mayPassOver(nodeId)) this.#steadySince = Infinity;
    else if (nodeId !== this.#chosen || this.#steadySince === Infinity) this.#steadySince = now;
    this.#chosen = nodeId;
    if (nodeId !== undefined) this.#note(nodeId);
  }

  /** Records that this node has granted a claim, so that the claimant may run the shard from now on. */
  granted(nodeId: string): void {
    const now = this.#shard.host.services.node.clock.now();
    if (nodeId !== this.#chosen) this.#steadySince = Math.max(this.#steadySince, now);
    this.end();
    this.#note(nodeId);
  }

  /**
   * Whether the shard may start without the grants of these silent members, because this node has taken over the failed
   * owner's lock in the store. If that lock would suffice but is not held yet, this method requests it, returns false,
   * and updates the shard later.
   */
  replaces(missing: readonly string[]): boolean {
    const { guard, mayStart, services } = this.#shard.host;
    if (this.#hasMixedClaimants) return false;
    if (!missing.every((nodeId) => guard.mayPassOver(nodeId)) || !mayStart()) return false;
    const from = this.#lostAfter(missing);
    const attempt = this.#attempt;
    if (attempt?.lock !== undefined) return from.includes(attempt.lock.from);
    const isTried = (nodeId: string) => attempt?.from.includes(nodeId) && services.node.clock.now() < attempt.againAt;
    if (attempt?.isPending === true || from.every(isTried)) return false;
    // If several shards share this object, split it first, because each shard has its own lock in the store.
    if (this.#shard.numbers.length > 1) this.#shard.host.separateSoon(this.#shard.numbers);
    else void this.#inherit(from);
    return false;
  }

  /**
   * Ends the attempt to take over the failed owner's lock in the store, because the shard is no longer being claimed.
   * If the shard runs by now, it keeps the lock as any running shard does.
   */
  end(): void {
    this.#attempt?.lock?.close();
    this.#attempt = undefined;
  }

  /**
   * Whether the shard remembers at most one node that may have run it, and so has nothing left to forget. `ShardTable`
   * merges unused shards only if they agree on this, and tries again later while it is false.
   */
  get isSteady(): boolean {
    return this.#claimants.length <= 1 && !this.#hasMixedClaimants;
  }

  continueFrom(other: LockInheritance): void {
    this.#claimants = [...other.#claimants];
    this.#hasMixedClaimants = other.#hasMixedClaimants;
    this.#chosen = other.#chosen;
    this.#steadySince = other.#steadySince;
  }

  absorb(other: LockInheritance): void {
    this.#hasMixedClaimants ||= other.#hasMixedClaimants || String(this.#claimants) !== String(other.#claimants);
    this.#steadySince = Math.max(this.#steadySince, other.#steadySince);
  }

  #note(nodeId: string): void {
    const claimants = this.#claimants;
    if (claimants.at(-1) === nodeId) return;
    const last = claimants.lastIndexOf(nodeId);
    if (last > claimants.indexOf(nodeId)) claimants.splice(last, 1);
    const recent = claimants.push(nodeId) - REMEMBERED;
    const { standing } = this.#shard.host.services.node;
    if (recent > 0) this.#claimants = claimants.filter((id, at) => at >= recent || standing(id) === "member");
  }

  /**
   * Lists the failed owners whose lock in the store would prove that none of these silent members runs the shard: the
   * nodes in `#claimants` that have gone down without leaving, and first appear after the last entry of these members.
   */
  #lostAfter(members: readonly string[]): string[] {
    const { hasLeft, standing } = this.#shard.host.services.node;
    const claimants = this.#claimants;
    const after = claimants.findLastIndex((nodeId) => members.includes(nodeId));
    return claimants.filter((id) => claimants.indexOf(id) > after && standing(id) !== "member" && !hasLeft(id));
  }

  async #inherit(from: readonly string[]): Promise<void> {
    const { host, number } = this.#shard;
    const { clock, singletons } = host.services.node;
    const attempt: Attempt = { from, againAt: Infinity, isPending: true };
    this.#attempt = attempt;
    try {
      attempt.lock = await host.inheritLock(number, (nodeId) => this.#attempt === attempt && from.includes(nodeId));
    } catch {
      // Allow another attempt later, and wait for the grants meanwhile. The request has logged and counted the error.
      attempt.againAt = clock.now() + singletons.claimRetryMs;
    }
    attempt.isPending = false;
    if (this.#attempt !== attempt) attempt.lock?.close();
    this.#shard.update((machine, now) => machine.proceed(now));
  }
}
