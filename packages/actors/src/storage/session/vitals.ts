/**
 * The health report of a node that has or had trouble with its store or its event loop, for one type that it hosts. The
 * `HostMachine` of the type decides from it whether the node leaves the keys to other hosts, and when it takes them
 * back.
 */
export interface Vitals {
  /**
   * Whether the event loop has lately been free most of the time. A node that has given its keys away normally waits
   * for that before it takes them back.
   */
  readonly isCalm: boolean;
  /**
   * Whether the event loop is blocked again and again, with hardly a gap. That is a reason to leave the keys to other
   * hosts.
   */
  readonly isStarved: boolean;
  /**
   * Whether the blocks of the event loop also delay this node's round trips, to the store or to the other hosts. Only
   * then are the blocks a reason to give up keys. False for a running job, which may cause the blocks itself.
   */
  readonly isTooSlow: boolean;
  /**
   * For how long since the last report the store was unavailable through this node's own fault, in milliseconds: other
   * hosts reached the store meanwhile, or this node's event loop was blocked. If these times add up to a limit, and
   * another host can take the keys, the node gives them away.
   */
  readonly lackedMs: number;
  /**
   * Since when all renewals of this node's tenure have succeeded, which shows for how long the store has worked.
   * Infinite while they fail.
   */
  readonly worksSince: number;
  /**
   * When a member last gave up its keys because its event loop was blocked, while this node's loop was free. The
   * blocking work may have come here with the keys. So for a while this node keeps its keys even if its own loop is
   * blocked, instead of passing that work on.
   */
  readonly inheritedAt: number;
  readonly relief: Relief;
}

/**
 * Whether other hosts could take over the keys of this node. The value describes the best of those hosts. It is `none`
 * if no other host comes into question.
 *
 * - `free`: a host reaches the store, and its event loop is calm.
 * - `strained`: a host reaches the store, but is often blocked itself.
 * - `replacement`: only a node that has never been ready reaches the store. It is new, and may replace this node.
 * - `unknown`: a host may reach the store.
 * - `cut off`: all other hosts lack the store.
 */
export type Relief = "free" | "strained" | "replacement" | "unknown" | "cut off" | "none";

/**
 * Why a host leaves its keys to other hosts for now: its event loop is blocked nearly all the time (`starved`), or it
 * cannot reach the `store` while other hosts can.
 */
export type Illness = "starved" | "store";

/**
 * The state of this node as a host of one type. The storage reports the node's health to it, and it decides whether the
 * node serves the type's keys. `sharding/hosts/host-machine.ts` has the rules.
 */
export interface StorageHost {
  /**
   * Decides from a health report whether this node leaves the keys of the type to other hosts (is cordoned) from now
   * on.
   *
   * @returns the reason. Undefined if the node serves its keys
   */
  examine(vitals: Vitals): Illness | undefined;
  /** Reports whether this node has another database than the other hosts. It must take no keys while it has. */
  setMismatch(hasMismatch: boolean): void;
  /**
   * Reports whether this node is still making its first requests to the store, while other hosts already use the store.
   * Those hosts keep the keys meanwhile.
   */
  setPreparing?(isPreparing: boolean): void;
  /**
   * Whether this node is a better host than a member, because the member's readiness checks have never passed and this
   * node's have. Such a member is normally no reason to give keys away.
   */
  outranks(nodeId: string): boolean;
}
