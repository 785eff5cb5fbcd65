/**
 * Whether an actor may act on the record that it has loaded.
 *
 * - `valid`: no other node can have loaded the record, so calls may begin and outputs may leave.
 * - `waiting`: the store has not confirmed that in time. Calls and outputs wait.
 * - `lost`: they have waited for too long, and fail.
 */
export type PermitState = "valid" | "waiting" | "lost";

export interface PermitWaiter {
  /**
   * Called when the wait for a late renewal of the session lease is over, so that the waiting calls and results can go
   * on or fail.
   */
  termChanged(): void;
}

/**
 * Tells an actor whether it may still act on the record that it has loaded, because no other node can have loaded it
 * since. This one check stands for the right database, the lock of the shard, and the session lease, which the other
 * members can extend in an outage of the store.
 */
export interface Permit {
  state(): PermitState;
  /** Why the actor may not act on its record at present, as part of a sentence for an error message. */
  readonly reason: string;
  /**
   * A cheap check before each call: false if {@link state} is certainly not `lost`, so that the call need not fail.
   * Unlike `state`, this does not read the clock.
   */
  readonly isOverdue: boolean;
  /**
   * Whether the actor has lost the right to act on its record for good, so that the record has to be loaded again. A
   * permit that is only overdue becomes valid again with the next renewal of the session lease.
   */
  readonly isOver: boolean;
  /** Registers a listener, which is called once when the wait for a late renewal of the session lease is over. */
  wait(waiter: PermitWaiter): void;
}

/** The {@link Permit} of actors without a store. They may always act, because no other node can load their state. */
export const ALWAYS_VALID: Permit = { state: () => "valid", reason: "", isOverdue: false, isOver: false, wait() {} };
