import type { Clock, Random, Timer } from "@rollcall/core";

/** Probing starts when no member was added for this long, in milliseconds. */
const QUIET_MS = 200;
/** Nodes that joined with many others wait one to three times this long instead, so that they do not start together. */
const SPREAD_MS = 600;
/**
 * Once a member is up, probing starts within this time, even if others are still being added. Before that, it starts when
 * the formation has stood still for this long.
 */
const LONGEST_MS = 5_000;
/** A timer that is later than this shows a crowded machine, in milliseconds. */
const CROWDED_MS = 5;
const MAX_POSTPONEMENTS = 12;

export interface StartDelayContext {
  readonly clock: Clock;
  readonly random: Random;
  /** Whether many members are joining. Further ones then arrive in batches, with long pauses between them. */
  readonly isFilling?: () => boolean;
  /** Whether no member has been up yet. */
  readonly isForming?: () => boolean;
  /** Whether this node has no actors, so that none has to stop in time after a partition or a pause. */
  readonly ownsNothing?: () => boolean;
}

/**
 * Decides when a new node begins to probe. A member that has just connected is alive. Processes that have just started run
 * all code for the first time, so forming the cluster has priority: if many of them share a machine, they would suspect
 * each other, and be busy with that.
 */
export class StartDelay {
  readonly #context: StartDelayContext;
  readonly #start: () => void;
  #timer: Timer | undefined;
  #startAt = Infinity;
  #delayMs = 0;
  /** Undefined until a member is up. */
  #latestAt: number | undefined;
  #spreadMs: number | undefined;
  #postponements = 0;

  constructor(context: StartDelayContext, start: () => void) {
    this.#context = context;
    this.#start = start;
  }

  /** When probing has to start. Infinity while a late start does no harm. */
  get dueAt(): number {
    return this.#mayBeLate ? Infinity : this.#startAt;
  }

  /** A member was added, or has a new status. */
  noteChange(): void {
    const { clock, random } = this.#context;
    const now = clock.now();
    const isForming = this.#context.isForming?.() === true;
    const isFilling = this.#context.isFilling?.() === true;
    if (!isForming) this.#latestAt ??= now + LONGEST_MS;
    if (isFilling) this.#spreadMs ??= SPREAD_MS * (1 + 2 * random());
    this.#delayMs = isFilling || isForming ? LONGEST_MS : (this.#spreadMs ?? QUIET_MS);
    const before = this.#startAt;
    this.#startAt = Math.min(now + this.#delayMs, Math.max(now, this.#latestAt ?? Infinity));
    if (this.#startAt < before) this.#schedule(now);
  }

  cancel(): void {
    this.#timer?.cancel();
  }

  get #mayBeLate(): boolean {
    return this.#latestAt === undefined || (this.#spreadMs !== undefined && this.#context.ownsNothing?.() === true);
  }

  #schedule(since: number): void {
    const { clock } = this.#context;
    const dueAt = this.#startAt;
    this.cancel();
    this.#timer = clock.schedule(dueAt - since, () => {
      const now = clock.now();
      const waits = now >= this.#startAt && now - dueAt > CROWDED_MS && this.#mayBeLate;
      if (waits && this.#postponements++ < MAX_POSTPONEMENTS) this.#startAt = now + this.#delayMs;
      if (now < this.#startAt) this.#schedule(now);
      else this.#start();
    });
  }
}
