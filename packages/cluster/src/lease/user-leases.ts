import { type Clock, exponentialBackoff, type Random, sleep } from "@rollcall/core";
import type { HeldLease, Lease } from "@rollcall/core/lease";
import { ClusterError, type Logger, requireArgument } from "@rollcall/membership";

/** Pause after a failed request. */
const AFTER_FAILURE = exponentialBackoff({ initialMs: 250, factor: 2, maxMs: 10_000 });
/** Average pause while another owner holds the key, in milliseconds. */
const WHILE_TAKEN_MS = 500;

export interface UserLeasesContext {
  readonly lease: Lease;
  /** The key in the registry for a name of the program. */
  readonly keyOf: (name: string) => string;
  /** Names this node in the registry. */
  readonly owner: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The leases that the program holds or waits for. */
export class UserLeases {
  readonly #context: UserLeasesContext;
  readonly #waiting = new Map<AbortController, string>();
  /** With a function that aborts `lost`. */
  readonly #held = new Map<HeldLease, (reason: unknown) => void>();
  #requests = 0;
  #ending: ClusterError | undefined;

  constructor(context: UserLeasesContext) {
    this.#context = context;
  }

  get held(): string[] {
    return [...this.#held.keys()].map(({ key }) => key);
  }

  get waiting(): string[] {
    return [...this.#waiting.values()];
  }

  /** Waits until the key is free, however long the registry does not answer. */
  async hold(name: string, signal: AbortSignal | undefined): Promise<HeldLease> {
    const isName = typeof name === "string" && /^[^$].{0,199}$/.test(name);
    requireArgument("lease", "the name", name, isName, "a text of 1 to 200 characters that does not begin with $");
    if (this.#ending !== undefined) throw this.#ending;
    signal?.throwIfAborted();
    const waiting = new AbortController();
    const giveUp = () => waiting.abort(signal?.reason);
    signal?.addEventListener("abort", giveUp, { once: true });
    const key = this.#context.keyOf(name);
    this.#waiting.set(waiting, key);
    try {
      return this.#keep(await this.#acquire(key, waiting.signal));
    } finally {
      this.#waiting.delete(waiting);
      signal?.removeEventListener("abort", giveUp);
    }
  }

  /** Aborts `lost` of all leases, and all waits, because the node leaves. */
  leave(): void {
    this.#ending ??= new ClusterError("SHUT_DOWN", "This node is leaving, so it releases its leases.");
    for (const waiting of this.#waiting.keys()) waiting.abort(this.#ending);
    for (const lose of this.#held.values()) lose(this.#ending);
  }

  async releaseAll(): Promise<void> {
    await Promise.all([...this.#held.keys()].map((held) => held.release()));
  }

  async #acquire(key: string, signal: AbortSignal): Promise<HeldLease> {
    const { clock, lease, logger, random } = this.#context;
    // Two parts of one program exclude each other, too.
    const owner = `${this.#context.owner} ${++this.#requests}`;
    for (let failures = 0; ; ) {
      let pauseMs = WHILE_TAKEN_MS * (0.5 + random());
      try {
        const held = await lease.acquire(key, { owner, signal });
        failures = 0;
        if (held !== undefined && !signal.aborted) return held;
        await held?.release();
      } catch (err) {
        if (!signal.aborted && failures === 0)
          logger.warn({ lease: lease.name, key, err }, "a registry did not give a lease");
        pauseMs = AFTER_FAILURE.delayMs(++failures, random);
      }
      await sleep(clock, pauseMs, signal);
      signal.throwIfAborted();
    }
  }

  #keep(held: HeldLease): HeldLease {
    const losing = new AbortController();
    const lose = (reason: unknown) => losing.abort(reason);
    const lost = Object.defineProperty(losing.signal, "aborted", {
      get: () => {
        // Reading this one is exact even if the event loop was blocked, and then aborts the other.
        void held.lost.aborted;
        return Reflect.get(AbortSignal.prototype, "aborted", losing.signal);
      },
    });
    const release = async () => {
      this.#held.delete(kept);
      await held.release();
    };
    const { key, owner, token } = held;
    const kept: HeldLease = { key, owner, token, lost, release, [Symbol.asyncDispose]: release };
    this.#held.set(kept, lose);
    if (held.lost.aborted) lose(held.lost.reason);
    else held.lost.addEventListener("abort", () => lose(held.lost.reason), { once: true });
    return kept;
  }
}
