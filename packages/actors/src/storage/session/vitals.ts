/**
 * The health report of a node whose store is unavailable or whose event loop is blocked, for one type that it hosts.
 * The `HostMachine` of the type decides from it whether to cordon the node.
 */
export interface Vitals {
  /** Whether the event loop has lately been free most of the time. */
  readonly isCalm: boolean;
  /** Whether the event loop is starved: it is blocked again and again, with hardly a gap. */
  readonly isStarved: boolean;
  /**
   * Whether a round trip of this node, to the store or to the other hosts, also outlasts a block of the event loop.
   * False for an owner whose own work may cause the blocks.
   */
  readonly isTooSlow: boolean;
  /** For how long since the last report this node has lacked the store through its own fault, in milliseconds. */
  readonly lackedMs: number;
  /** Since when all renewals of this node's tenure have succeeded. Infinite while they fail. */
  readonly worksSince: number;
  /**
   * When a starved member has last given up its keys while this node's event loop was free. The work that starved the
   * member may have come here with the keys.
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
 * - `replacement`: only an unproven node reaches the store, and it has joined after this node lost the store.
 * - `unknown`: a host may reach the store.
 * - `cut off`: all other hosts lack the store.
 */
export type Relief = "free" | "strained" | "replacement" | "unknown" | "cut off" | "none";

/**
 * Why a host is cordoned for now: its event loop is `starved`, or it cannot reach the `store` while other hosts can.
 */
export type Illness = "starved" | "store";

/**
 * The state of this node as a host of one type. The storage reports the node's health to it, and it decides whether the
 * node serves the type's keys. `sharding/hosts/host-machine.ts` has the rules.
 */
export interface StorageHost {
  /**
   * Decides from a health report whether this node is cordoned, and leaves the keys to other hosts from now on.
   *
   * @returns the reason. Undefined if the node serves its keys
   */
  examine(vitals: Vitals): Illness | undefined;
  /** Reports whether this node has another database than the other hosts. */
  setMismatch(hasMismatch: boolean): void;
  /**
   * Reports whether this node is still making its first requests to the store, while other hosts already use the store.
   * Those hosts keep the keys meanwhile.
   */
  setPreparing?(isPreparing: boolean): void;
  /**
   * Whether this node ranks above a member as a host: the member is unproven (its checks have not passed), and this
   * node is not.
   */
  outranks(nodeId: string): boolean;
}
