import type { Timer } from "@rollcall/core";
import { Heap } from "@rollcall/core/internal";

/** The process that owns a call. It may be unable to run the call when it is due. */
export interface CallOwner {
  readonly state: "running" | "frozen" | "dead";
  /** The number of waiting calls. Maintained by the queue. */
  pending: number;
  /** Keeps a call that was due while the owner was frozen. */
  hold(call: ScheduledCall): void;
}

export class ScheduledCall implements Timer {
  at: number;
  /** Calls that are due at the same time run in this order. */
  order: number;
  /** Undefined after the call ran or was cancelled. */
  callback: (() => void) | undefined;
  readonly owner: CallOwner;
  index = 0;
  readonly #queue: TimerQueue;

  constructor(queue: TimerQueue, at: number, order: number, callback: () => void, owner: CallOwner) {
    this.#queue = queue;
    this.at = at;
    this.order = order;
    this.callback = callback;
    this.owner = owner;
  }

  get key(): number {
    return this.at;
  }

  cancel(): void {
    if (this.callback === undefined) return;
    this.callback = undefined;
    this.#queue.settled(this);
  }
}

/** Scheduled calls, ordered by time and then by scheduling. */
export class TimerQueue {
  readonly #heap = new Heap<ScheduledCall>();
  #order = 0;
  #waiting = 0;

  /** The number of waiting calls, including those that a frozen owner holds. */
  get waiting(): number {
    return this.#waiting;
  }

  /** The number of calls in the heap. */
  get length(): number {
    return this.#heap.entries.length;
  }

  add(at: number, callback: () => void, owner: CallOwner): ScheduledCall {
    const call = new ScheduledCall(this, at, this.#order++, callback, owner);
    this.#waiting++;
    owner.pending++;
    this.#heap.add(call);
    return call;
  }

  /** Returns a held call to the queue. */
  addAgain(call: ScheduledCall, at: number): void {
    call.at = at;
    call.order = this.#order++;
    this.#heap.add(call);
  }

  /** When the next call is due; infinity if none waits. */
  get nextAt(): number {
    return this.#heap.entries[0]?.at ?? Number.POSITIVE_INFINITY;
  }

  /** Runs the first call, or passes it to its owner if that is frozen. */
  runFirst(): void {
    const call = this.#heap.entries[0] as ScheduledCall;
    this.#remove(call);
    const { callback, owner } = call;
    if (callback === undefined || owner.state === "dead") return;
    if (owner.state === "frozen") {
      owner.hold(call);
      return;
    }
    call.callback = undefined;
    this.settled(call);
    callback();
  }

  /** Called when a call was cancelled or is about to run. */
  settled(call: ScheduledCall): void {
    const { owner } = call;
    this.#remove(call);
    if (owner.state === "dead") return;
    owner.pending--;
    this.#waiting--;
  }

  /** Drops all calls of an owner. Call it before the owner's state is `dead`. */
  disown(owner: CallOwner): void {
    this.#waiting -= owner.pending;
    owner.pending = 0;
    for (const call of this.#heap.entries.filter((each) => each.owner === owner)) this.#remove(call);
  }

  #remove(call: ScheduledCall): void {
    if (this.#heap.entries[call.index] === call) this.#heap.remove(call);
  }
}
