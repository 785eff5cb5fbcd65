import { isDiscoveryError, sleep } from "@rollcall/core";
import { describeWithCauses, exponentialBackoff } from "@rollcall/core/internal";
import type { HeldLease } from "@rollcall/core/lease";
import { ClusterError, guardedAcquire, guardedRelease, requireArgument } from "@rollcall/membership/internal";
import type { FencesContext } from "./fences.js";

/** Pause after a failed request. */
const AFTER_FAILURE = exponentialBackoff({ initialMs: 250, factor: 2, maxMs: 10_000 });
/** Average pause while another owner holds the key, in milliseconds. */
const WHILE_TAKEN_MS = 500;
/** Maximum number of requests in flight. With thousands of keys, renewals would otherwise time out behind them. */
const MAX_REQUESTS = 64;
/** The share of `ttlMs` that a holder has to end its work after `lost` has aborted. */
const GRACE = 0.2;
/** Number of lost leases that are remembered. */
const MAX_LOSSES = 10;

/** The leases of the program on one node, for `explain()`. */
export interface ProgramLeases {
  readonly held: number;
  readonly waiting: number;
  /** Number of leases that were lost while the program held them. A leave loses none. */
  readonly lost: number;
  /** The last ten of them, newest first, and each key once. */
  readonly losses: readonly { readonly key: string; readonly reason: string; readonly agoMs: number }[];
}

export interface UserLeasesContext extends Omit<FencesContext, "key"> {
  /** The key in the registry for a name of the program. */
  readonly keyOf: (name: string) => string;
  /** Names this node in the registry. */
  readonly owner: string;
  /** The least time that the program has to release its leases when the node leaves, in milliseconds. */
  readonly stepTimeoutMs: number;
}

/** The leases that the program holds or waits for. */
export class UserLeases {
  readonly #context: UserLeasesContext;
  readonly #waiting = new Map<AbortController, string>();
  /** With a function that aborts `lost`. */
  readonly #held = new Map<HeldLease, (reason: unknown) => void>();
  readonly #releasing = new Set<Promise<void>>();
  /** Starts the requests that wait for their turn, in order. */
  readonly #queued = new Set<() => void>();
  /** Aborts when the node leaves and the program holds no lease. */
  readonly #idle = new AbortController();
  #inFlight = 0;
  #requests = 0;
  /** The number of waits whose last request has failed. */
  #failing = 0;
  #lastProblem = "";
  #lost = 0;
  /** Newest first. */
  #losses: readonly { readonly key: string; readonly reason: string; readonly at: number }[] = [];
  #ending: ClusterError | undefined;
  #releaseAt = Infinity;

  constructor(context: UserLeasesContext) {
    this.#context = context;
  }

  get held(): string[] {
    return [...this.#held.keys()].map(({ key }) => key);
  }

  get waiting(): string[] {
    return [...this.#waiting.values()];
  }

  /** Why requests fail, as long as the program waits for one that has failed. */
  get problem(): string | undefined {
    return this.#failing > 0 ? this.#lastProblem : undefined;
  }

  /** @returns undefined if the program has never asked for a lease */
  explain(): ProgramLeases | undefined {
    if (this.#requests === 0) return undefined;
    const now = this.#context.clock.now();
    const losses = this.#losses.map(({ at, key, reason }) => ({ key, reason, agoMs: Math.round(now - at) }));
    return { held: this.#held.size, waiting: this.#waiting.size, lost: this.#lost, losses };
  }

  /** Waits until the key is free, however long the registry does not answer. */
  async hold(name: string, signal: AbortSignal | undefined): Promise<HeldLease> {
    const isName = typeof name === "string" && /^[^$].{0,199}$/.test(name);
    requireArgument("lease", "the name", name, isName, "a string of 1 to 200 characters that does not begin with $");
    // Registries store names as UTF-8, in which two lone surrogates are alike.
    requireArgument(
      "lease",
      "the name",
      name,
      !/\p{Surrogate}/u.test(name),
      "a string without a lone surrogate; it may be truncated",
    );
    if (this.#ending !== undefined) throw this.#ending;
    signal?.throwIfAborted();
    const waiting = new AbortController();
    const giveUp = () => waiting.abort(signal?.reason);
    signal?.addEventListener("abort", giveUp, { once: true });
    const key = this.#context.keyOf(name);
    this.#waiting.set(waiting, key);
    try {
      return await this.#acquire(key, waiting.signal);
    } finally {
      this.#waiting.delete(waiting);
      signal?.removeEventListener("abort", giveUp);
    }
  }

  /** Aborts `lost` of all leases, and all waits, because the node leaves. The leases are still renewed. */
  leave(): void {
    if (this.#ending !== undefined) return;
    const { clock, lease, stepTimeoutMs } = this.#context;
    this.#ending = new ClusterError("SHUT_DOWN", "This node is leaving, so it releases its leases.");
    this.#releaseAt = clock.now() + Math.max(GRACE * lease.ttlMs, stepTimeoutMs);
    for (const waiting of this.#waiting.keys()) waiting.abort(this.#ending);
    for (const lose of this.#held.values()) lose(this.#ending);
  }

  /** After {@link leave}: resolves when the program has released all leases, or its time for that is up. */
  async workEnded(): Promise<void> {
    const { clock, logger } = this.#context;
    if (this.#held.size > 0) await sleep(clock, this.#releaseAt - clock.now(), this.#idle.signal);
    const [key] = this.held;
    if (key === undefined) return;
    logger.warn({ key, keys: this.#held.size }, "the program has not released a lease in time; the node releases it");
  }

  async releaseAll(): Promise<void> {
    for (const held of [...this.#held.keys()]) void held.release();
    await Promise.all(this.#releasing);
  }

  async #acquire(key: string, signal: AbortSignal): Promise<HeldLease> {
    const { clock, lease, logger, random } = this.#context;
    // Two parts of one program exclude each other, too.
    const owner = `${this.#context.owner} ${++this.#requests}`;
    let failures = 0;
    try {
      for (;;) {
        let pauseMs = WHILE_TAKEN_MS * (0.5 + random());
        try {
          const held = await this.#inTurn(signal, () => guardedAcquire(this.#context, key, { owner, signal }));
          if (failures > 0) this.#failing--;
          failures = 0;
          if (held !== undefined && !signal.aborted) return this.#keep(held);
          if (held !== undefined) await guardedRelease(this.#context, held);
        } catch (err) {
          signal.throwIfAborted();
          // Waiting does not mend these.
          if (isDiscoveryError(err) && (err.code === "INVALID_OPTION" || err.code === "DISPOSED")) throw err;
          this.#lastProblem = describeWithCauses(err);
          if (failures++ === 0 && this.#failing++ === 0)
            logger.warn({ lease: lease.name, key, err }, "a registry did not give a lease");
          pauseMs = AFTER_FAILURE.delayMs(failures, random);
        }
        await sleep(clock, pauseMs, signal);
        signal.throwIfAborted();
      }
    } finally {
      if (failures > 0) this.#failing--;
    }
  }

  /** Runs a request when fewer than {@link MAX_REQUESTS} are in flight. */
  async #inTurn<T>(signal: AbortSignal, request: () => Promise<T>): Promise<T> {
    if (this.#inFlight < MAX_REQUESTS) this.#inFlight++;
    else {
      await new Promise<void>((resolve, reject) => {
        const giveUp = () => {
          this.#queued.delete(start);
          reject(signal.reason);
        };
        const start = () => {
          this.#queued.delete(start);
          signal.removeEventListener("abort", giveUp);
          resolve();
        };
        signal.addEventListener("abort", giveUp, { once: true });
        this.#queued.add(start);
      });
    }
    try {
      return await request();
    } finally {
      const [next] = this.#queued;
      if (next === undefined) this.#inFlight--;
      else next();
    }
  }

  #keep(held: HeldLease): HeldLease {
    const losing = new AbortController();
    const lost = exactly(losing.signal, held.lost);
    const forget = () => {
      this.#held.delete(kept);
      if (this.#ending !== undefined && this.#held.size === 0) this.#idle.abort();
    };
    let released: Promise<void> | undefined;
    const release = () => {
      if (released !== undefined) return released;
      const releasing: Promise<void> = guardedRelease(this.#context, held).then(
        () => void this.#releasing.delete(releasing),
      );
      this.#releasing.add(releasing);
      released = releasing;
      forget();
      return released;
    };
    const { key, owner, token } = held;
    const kept: HeldLease = { key, owner, token, lost, release, [Symbol.asyncDispose]: release };
    this.#held.set(kept, (reason) => losing.abort(reason));
    // A lost lease expires by itself, which leaves the work the rest of its time.
    const onLost = () => {
      if (this.#ending === undefined && released === undefined) this.#noteLoss(key, held.lost.reason);
      forget();
      losing.abort(held.lost.reason);
    };
    if (held.lost.aborted) onLost();
    else held.lost.addEventListener("abort", onLost, { once: true });
    return kept;
  }

  #noteLoss(key: string, thrown: unknown): void {
    const loss = { key, reason: describeWithCauses(thrown), at: this.#context.clock.now() };
    this.#lost++;
    this.#losses = [loss, ...this.#losses.filter((each) => each.key !== key)].slice(0, MAX_LOSSES);
  }
}

/** Makes a signal that follows `source` exact even if the event loop was blocked: reading `source` aborts it in time. */
function exactly(signal: AbortSignal, source: AbortSignal): AbortSignal {
  return Object.defineProperties(signal, {
    aborted: {
      get: () => {
        void source.aborted;
        return Reflect.get(AbortSignal.prototype, "aborted", signal);
      },
    },
    // The one of Node.js does not read the property.
    throwIfAborted: {
      value: () => {
        if (signal.aborted) throw signal.reason;
      },
    },
  });
}
