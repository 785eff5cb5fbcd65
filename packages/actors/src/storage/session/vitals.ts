/** What a node with a troubled store or event loop has found out, for one type that it hosts. */
export interface Vitals {
  /** Whether the event loop has lately been free most of the time. */
  readonly isCalm: boolean;
  /** Whether blocks follow each other with hardly a gap, and whether a round trip then outlasts a block. */
  readonly isStarved: boolean;
  readonly isTooSlow: boolean;
  /** For how long since the last report this node has lacked the store through its own fault, in milliseconds. */
  readonly lackedMs: number;
  /** Since when all renewals have succeeded. Infinite while they fail. */
  readonly worksSince: number;
  /** When a starved member has last given up its keys while this node was well. */
  readonly inheritedAt: number;
  readonly relief: Relief;
}

/**
 * The best that the other hosts can do for the keys.
 *
 * - `free`: a host reaches the store, and its event loop is calm.
 * - `strained`: a host reaches the store, but is often blocked itself.
 * - `replacement`: only an unproven node reaches the store, and it has joined after this node lost the store.
 * - `unknown`: a host may reach the store.
 * - `cut off`: all other hosts lack the store.
 */
export type Relief = "free" | "strained" | "replacement" | "unknown" | "cut off" | "none";

/** Why a machine cannot serve stored keys for now. */
export type Illness = "starved" | "store";

/** The state of this node as a host of one type. The storage reports to it, and obeys its decision. */
export interface StorageHost {
  /** @returns why the node leaves the keys to other hosts from now on */
  examine(vitals: Vitals): Illness | undefined;
  /** Reports whether this node has another database than the other hosts. */
  setMismatch(hasMismatch: boolean): void;
  /** Reports whether the first requests of this node are in progress, while other hosts use the store. */
  setPreparing?(isPreparing: boolean): void;
  /** Whether a member is unproven although this node is not. */
  outranks(nodeId: string): boolean;
}
