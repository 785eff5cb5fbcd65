import type { Delivery } from "../calls/delivery.js";
import type { ActorRuntimeContext } from "../definition/actor-runtime-context.js";

/** Default of `maxWaitingCallBytes`. Objects take several times their encoded size. */
const SHARE_OF_HEAP = 1 / 8;
/** Queues up to this size have a share of the limit to themselves, so that slow actors leave room for the others. */
const SMALL_QUEUE_BYTES = 64 * 1024;
const RESERVED_SHARE = 1 / 4;
/** Minimum time between two searches for calls that were given up. */
const SWEEP_MS = 100;

interface CallQueue {
  readonly heldBytes: number;
}

/** The memory of the calls that wait on this node: in mailboxes, for shards, for moving actors and for pools. */
export class WaitingBytes {
  /** For queues that do not learn when a caller gives up. Each function removes such calls from one queue. */
  readonly sweepers = new Set<() => void>();
  readonly #clock: ActorRuntimeContext["clock"];
  readonly #limit: number;
  #total = 0;
  #sweptAt = -Infinity;

  constructor({ clock, heapBytes, settings }: Pick<ActorRuntimeContext, "clock" | "heapBytes" | "settings">) {
    this.#clock = clock;
    this.#limit = settings.maxWaitingCallBytes ?? Math.floor(heapBytes() * SHARE_OF_HEAP);
  }

  /** @param bytes negative for calls that no longer wait */
  add(bytes: number): void {
    this.#total += bytes;
  }

  /** Whether a queue may take a further call. The last call can exceed the limit, so that a call of any size can wait. */
  hasRoom(queue: CallQueue | undefined, callBytes: number): boolean {
    if (this.#fits(queue?.heldBytes ?? 0, callBytes)) return true;
    const now = this.#clock.now();
    if (now - this.#sweptAt < SWEEP_MS) return false;
    this.#sweptAt = now;
    for (const sweep of this.sweepers) sweep();
    return this.#fits(queue?.heldBytes ?? 0, callBytes);
  }

  /** Like {@link hasRoom}. A call that comes from another queue of this node keeps its room. */
  admits(queue: CallQueue | undefined, call: Delivery): boolean {
    const { heldBytes, waitsSince } = call;
    return heldBytes === undefined || waitsSince !== undefined || this.hasRoom(queue, heldBytes);
  }

  /** Counts a call of a queue. @returns a function to call once, when the call no longer waits */
  hold(queue: { heldBytes: number }, bytes: number): () => void {
    queue.heldBytes += bytes;
    this.add(bytes);
    return () => {
      queue.heldBytes -= bytes;
      this.add(-bytes);
    };
  }

  /** The message for a call without room. @param whom what the call would wait for */
  whyFull(whom: string): string {
    const used = `Waiting calls take ${this.#total} of the ${this.#limit} bytes of settings.actors.maxWaitingCallBytes`;
    return `${used}, and ${whom} has used its share. Make fewer or smaller calls at a time, or raise the setting.`;
  }

  #fits(queueBytes: number, callBytes: number): boolean {
    if (queueBytes + callBytes <= SMALL_QUEUE_BYTES) return this.#total < this.#limit;
    // A queue grows only while it is smaller than the free space.
    return queueBytes < this.#limit * (1 - RESERVED_SHARE) - this.#total;
  }
}
