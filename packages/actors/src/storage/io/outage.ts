import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { backoffMs, DeadlineTimer, detached, isReadOnly } from "@rollcall/core/internal";

/**
 * The backoff between two probes (test requests) of an unavailable store, and between two attempts of one request, in
 * milliseconds. The pauses are short, because calls wait.
 */
const pauseMs = (failures: number) => backoffMs(failures - 1, 20, LONGEST_PAUSE_MS);
const LONGEST_PAUSE_MS = 250;
/**
 * Failures of the store that are further apart count as different outages, in milliseconds. That matters because work
 * gives up sooner in an outage that has lasted long.
 */
const APART_MS = 10_000;
/**
 * How long loads and writes wait for an unavailable store: this `share` of their call's timeout, so that the caller
 * still learns why the call has failed, and at most `mostMs` milliseconds.
 */
const PATIENCE = { share: 0.9, mostMs: 60_000 };

/** How long the work of a call waits for an unavailable store, in milliseconds. */
export function patienceOf(callTimeoutMs: number): number {
  return Math.min(PATIENCE.share * callTimeoutMs, PATIENCE.mostMs);
}

/**
 * How long a load or a write may wait for an unavailable store: for `forMs` from `since`, and only while `isWanted`.
 */
export interface Patience {
  readonly since: number;
  readonly forMs: number;
  readonly isWanted: () => boolean;
}

export interface OutageContext {
  readonly clock: Clock;
  readonly stopped: AbortSignal;
  /**
   * Tests whether the store works again, with a small request that writes. It reports its result to the `Outage` by
   * itself.
   */
  readonly probe: () => Promise<unknown>;
}

/**
 * Lets loads and writes wait while the store is interrupted, by an election, a restart or new credentials. However many
 * of them wait, one probe at a time asks the store. If the outage has already lasted longer than a load or a write may
 * wait, that work fails as soon as the next probe fails.
 *
 * A request that exceeds the `timeoutMs` of the store counts as an interruption. If a node joins during an outage,
 * shards with running actors normally move to it only afterwards, because it could not load them.
 */
export class Outage {
  readonly #context: OutageContext;
  readonly #waiters = new Map<(works: boolean) => void, Patience>();
  readonly #deadline: DeadlineTimer;
  readonly #nextProbe: DeadlineTimer;
  #current: { readonly since: number; readonly lastAt: number; readonly error: unknown } | undefined;
  #over: PromiseWithResolvers<void> | undefined;
  #probes = 0;
  #probeAt: number | "in flight" = -Infinity;

  constructor(context: OutageContext) {
    this.#context = context;
    this.#deadline = new DeadlineTimer(context.clock, (now) => this.#giveUp(now, Infinity));
    this.#nextProbe = new DeadlineTimer(context.clock, (now) => void detached(() => this.#probe(now)));
    context.stopped.addEventListener("abort", () => {
      this.#deadline.stop();
      this.#nextProbe.stop();
      this.#tellAll(false);
    });
  }

  /** The latest error of the store in the present outage. Undefined while the store works. */
  get error(): unknown {
    return this.#current?.error;
  }

  failed(error: unknown): void {
    const now = this.#context.clock.now();
    const since = this.#current !== undefined && now < this.#current.lastAt + APART_MS ? this.#current.since : now;
    this.#current = { since, lastAt: now, error };
  }

  /** Ends the outage and resumes the waiting work, because the store has responded. */
  end(): void {
    if (this.#current === undefined) return;
    this.#over?.resolve();
    this.#current = this.#over = undefined;
    this.#probes = 0;
    this.#tellAll(true);
  }

  /**
   * Resolves when the outage is over, or at once if there is none. Unlike {@link wait}, this sends no test requests to
   * the store.
   */
  async over(): Promise<void> {
    if (this.#current === undefined) return;
    this.#over ??= Promise.withResolvers();
    await this.#over.promise;
  }

  /**
   * Lets a load or a write wait until the store responds again, for as long as `patience` allows.
   *
   * @param failures how often the work has failed, for its backoff
   * @returns true when the work should be tried, and false when it should fail
   */
  async wait(patience: Patience, failures: number): Promise<boolean> {
    const { clock, stopped } = this.#context;
    const until = patience.since + patience.forMs;
    // Back off for each request that has failed repeatedly, because the store can work in general while one request
    // keeps failing.
    if (failures > 1) await sleep(clock, Math.max(0, Math.min(pauseMs(failures), until - clock.now())), stopped);
    if (stopped.aborted || clock.now() >= until || !patience.isWanted()) return false;
    if (this.#current === undefined) return true;
    // If the store has been read-only for longer than the work may wait, and has just refused a write, fail without
    // testing the store again. Each write that waited for such a test would hold up the reads of its key.
    const { error, lastAt, since } = this.#current;
    if (isReadOnly(error) && clock.now() >= since + patience.forMs && clock.now() < lastAt + LONGEST_PAUSE_MS)
      return false;
    this.#deadline.ringBy(until);
    if (this.#probeAt !== "in flight") this.#nextProbe.ringBy(this.#probeAt);
    return await new Promise((resolve) => this.#waiters.set(resolve, patience));
  }

  async #probe(sentAt: number): Promise<void> {
    if (this.#waiters.size === 0) return;
    this.#probeAt = "in flight";
    await this.#context.probe().catch(() => this.#giveUp(this.#context.clock.now(), this.#current?.since ?? Infinity));
    this.#probeAt = sentAt + pauseMs(++this.#probes);
    if (this.#waiters.size > 0) this.#nextProbe.ringBy(this.#probeAt);
  }

  #giveUp(now: number, outageSince: number): void {
    for (const [tell, { forMs, isWanted, since }] of this.#waiters) {
      if (now < Math.min(since, outageSince) + forMs && isWanted()) this.#deadline.ringBy(since + forMs);
      else if (this.#waiters.delete(tell)) tell(false);
    }
  }

  #tellAll(works: boolean): void {
    for (const tell of this.#waiters.keys()) tell(works);
    this.#waiters.clear();
  }
}
