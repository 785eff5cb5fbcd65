import { type DiscoveryError, failure } from "../contract/discovery-error.js";
import { openScope, within } from "../runtime/abort.js";
import { ignore } from "../runtime/async-iteration.js";
import { exponentialBackoff } from "../runtime/backoff.js";
import { sleep } from "../runtime/clock.js";
import { DeadlineTimer } from "../runtime/deadline-timer.js";
import type { HeldLease } from "./lease.js";
import type { LeaseCalls } from "./lease-calls.js";
import type { LeaseDefinition, LeaseTiming, Taken } from "./lease-definition.js";

/** The part of `ttlMs` after which a holder stops. The rest is for clocks that differ, and to end the work. */
export const HELD_PART = 0.8;
export const RENEWALS_PER_TTL = 3;

export interface Acquisition<Handle> extends Taken<Handle> {
  readonly key: string;
  readonly owner: string;
  /** When the request was sent, on the clock: the registry cannot have started its time earlier. */
  readonly startedAt: number;
}

export interface LeaseEvents {
  /** Called once, when the lease is lost or its release begins. */
  readonly onEnd: () => void;
  /** Called once, when nothing of the lease remains to be released. */
  readonly onReleased: () => void;
}

/** Renews one key and watches the time. */
export class RenewedLease<Handle> implements HeldLease {
  readonly key: string;
  readonly owner: string;
  readonly token: number;
  readonly lost: AbortSignal;
  readonly #definition: LeaseDefinition<Handle, unknown>;
  readonly #timing: LeaseTiming;
  readonly #calls: LeaseCalls<Handle>;
  readonly #acquisition: Acquisition<Handle> & LeaseEvents;
  readonly #losing = new AbortController();
  /** Aborts with the end of the renewals. */
  readonly #life = openScope();
  /** Aborts when the release begins. */
  readonly #holding = openScope();
  readonly #timer: DeadlineTimer;
  #startedAt: number;
  #problem: DiscoveryError | undefined;
  /** The last call of `renew`. Never rejects. */
  #renewal: Promise<void> | undefined;
  #released: Promise<void> | undefined;

  constructor(
    definition: LeaseDefinition<Handle, unknown>,
    timing: LeaseTiming,
    calls: LeaseCalls<Handle>,
    acquisition: Acquisition<Handle> & LeaseEvents,
  ) {
    this.#definition = definition;
    this.#timing = timing;
    this.#calls = calls;
    this.#acquisition = acquisition;
    this.#startedAt = acquisition.startedAt;
    this.key = acquisition.key;
    this.owner = acquisition.owner;
    this.token = acquisition.token;
    this.#timer = new DeadlineTimer(timing.clock, () => this.#watchTime());
    this.lost = this.#exact(this.#losing.signal);
    this.#timer.ringAt(this.#startedAt + HELD_PART * timing.ttlMs);
    void this.#keepRenewing();
  }

  /** Aborts `lost`, unless the lease has ended. The key is released when its time is over on the registry. */
  lose(reason: DiscoveryError, freeAt: number = this.#timing.clock.now()): void {
    if (this.#life.signal.aborted) return;
    this.#end();
    this.#losing.abort(reason);
    void this.#freeAt(freeAt);
  }

  release(): Promise<void> {
    this.#end();
    this.#holding.close();
    const { timeoutMs, clock } = this.#timing;
    const what = `the release of ${this.key}`;
    this.#released ??= ignore(within(this.#giveBack(), timeoutMs, clock, this.#definition.name, what));
    return this.#released;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  #end(): void {
    if (this.#life.signal.aborted) return;
    this.#timer.stop();
    this.#life.close();
    this.#acquisition.onEnd();
  }

  async #giveBack(): Promise<void> {
    const { timeoutMs, clock } = this.#timing;
    // A renewal that is still under way could survive the release.
    await ignore(this.#renewal && within(this.#renewal, timeoutMs, clock, this.#definition.name, "a renewal"));
    await this.#calls.giveBack(this.key, this.#acquisition.handle);
    this.#acquisition.onReleased();
  }

  async #freeAt(at: number): Promise<void> {
    const { clock } = this.#timing;
    await sleep(clock, at - clock.now(), this.#holding.signal);
    await this.release();
  }

  /** Work that blocks the event loop also blocks the alarm, so the signal looks at the clock itself. */
  #exact(signal: AbortSignal): AbortSignal {
    return Object.defineProperties(signal, {
      aborted: {
        get: () => {
          this.#watchTime();
          return Reflect.get(AbortSignal.prototype, "aborted", signal);
        },
      },
      // Replace this method too, because the built-in one bypasses the getter `aborted` above.
      throwIfAborted: {
        value: () => {
          if (signal.aborted) throw signal.reason;
        },
      },
    });
  }

  #watchTime(): void {
    if (this.#life.signal.aborted) return;
    const { ttlMs, clock } = this.#timing;
    const endsAt = this.#startedAt + HELD_PART * ttlMs;
    if (clock.now() < endsAt) this.#timer.ringAt(endsAt);
    else this.lose(this.#lostError(`the lease of ${this.key} was not renewed in time.`), this.#startedAt + ttlMs);
  }

  #lostError(what: string): DiscoveryError {
    return failure(this.#definition.name, "LEASE_LOST", what, { cause: this.#problem });
  }

  async #keepRenewing(): Promise<void> {
    const { ttlMs, clock, random } = this.#timing;
    const { signal } = this.#life;
    const intervalMs = ttlMs / RENEWALS_PER_TTL;
    const backoff = exponentialBackoff({ initialMs: intervalMs / 20, factor: 2, maxMs: intervalMs / 4, jitter: 0.5 });
    let nextAt = this.#startedAt + intervalMs * (1 - 0.1 * random());
    for (let failures = 0; ;) {
      await sleep(clock, nextAt - clock.now(), signal);
      if (signal.aborted) return;
      const startedAt = clock.now();
      try {
        const isHeld = await this.#calls.call(`the renewal of ${this.key}`, signal, (request) => {
          const renewing = this.#definition.renew(this.key, this.#acquisition.handle, request);
          this.#renewal = ignore(renewing);
          return renewing;
        });
        if (signal.aborted) return;
        if (isHeld !== true) return this.lose(this.#lostError(`the registry has given ${this.key} away.`));
        this.#startedAt = startedAt;
        this.#watchTime();
        this.#problem = undefined;
        failures = 0;
        nextAt = startedAt + intervalMs * (1 - 0.1 * random());
      } catch (error) {
        this.#problem = error as DiscoveryError;
        nextAt = clock.now() + backoff.delayMs(++failures, random);
      }
    }
  }
}
