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
   * Called when the permit's state is no longer `waiting`, so that the calls and outputs that wait can go on or fail.
   */
  termChanged(): void;
}

/**
 * The one answer to "does the store agree that this node acts on a record?". The identity of the database, the lock of
 * the shard, the tenure and the promises of witnesses are all behind it.
 */
export interface Permit {
  state(): PermitState;
  /** Why the permit is not valid, as part of a sentence for an error message. */
  readonly reason: string;
  /**
   * A cheap check of whether the permit may be lost: false if it certainly is not. Unlike {@link state}, this does not
   * read the clock.
   */
  readonly isOverdue: boolean;
  /** Whether the permit is lost for good. A permit that is only overdue becomes valid again with the next renewal. */
  readonly isOver: boolean;
  /** Registers a waiter, which is called once when the state of the permit is no longer `waiting`. */
  wait(waiter: PermitWaiter): void;
}

/** The permit of actors without a store. It is always valid, because no other node can load their state. */
export const ALWAYS_VALID: Permit = { state: () => "valid", reason: "", isOverdue: false, isOver: false, wait() {} };
