/**
 * Whether an actor may act on the record that it has loaded.
 *
 * - `valid`: no other node can have loaded the record, so calls may begin and outputs (results, messages) may leave.
 * - `waiting`: the renewal of the tenure is late, so that is not certain. Calls and outputs wait.
 * - `lost`: they have waited for too long, or the tenure has ended. They fail.
 */
export type PermitState = "valid" | "waiting" | "lost";

export interface PermitWaiter {
  /**
   * Called when the wait for a late renewal of the tenure is over, so that the waiting calls and results can go on or
   * fail.
   */
  termChanged(): void;
}

/**
 * Tells an actor whether it may still act on the record that it has loaded, which it may while no other node can have
 * loaded that record. A valid permit means that the node has the right database, holds the lock of the shard, and has a
 * valid tenure. In an outage of the store, the other members can extend that tenure.
 */
export interface Permit {
  state(): PermitState;
  /** Why the actor may not act on its record at present, as part of a sentence for an error message. */
  readonly reason: string;
  /**
   * Whether {@link state} may be `lost`. Each call checks this first, and asks for `state` only if it is true, because
   * `state` reads the clock and so costs more.
   */
  readonly isOverdue: boolean;
  /**
   * Whether the actor has lost the right to act on its record for good, so that the record has to be loaded again. A
   * permit that is only overdue becomes valid again with the next renewal of the tenure.
   */
  readonly isOver: boolean;
  /** Registers a listener, which is called once when the wait for a late renewal of the tenure is over. */
  wait(waiter: PermitWaiter): void;
}

/** The {@link Permit} of actors without a store. They may always act, because no other node can load their state. */
export const ALWAYS_VALID: Permit = { state: () => "valid", reason: "", isOverdue: false, isOver: false, wait() {} };
