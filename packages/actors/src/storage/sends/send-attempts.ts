import { type Random, wallTime } from "@rollcall/core";
import { type Attempts, afterFailure, begunAttempt, type Task } from "../../kernel/index.js";
import type { BackgroundTask } from "../gate/background-tasks.js";
import type { OutputGate } from "../gate/output-gate.js";
import type { Send } from "../gate/section-forms.js";
import type { SharedRules } from "../gate/section-values.js";
import { RESUME_MS } from "./sender.js";

/** A retry is rounded down to this part of its pause, so that the retries of one record share their commits. */
const ROUNDING = 1 / 8;
/** For the same reason, the jitter of a retry has only so many values, or up to twice as many. */
const JITTER_STEPS = 8;

export interface RetryRules extends SharedRules {
  readonly random: Random;
  /** See `WorkLimit.run`. */
  limit(kind: string, task: Task, target?: string): void;
}

/** The deliveries to one receiver, or the compensation of one send. */
export interface SendWork {
  /** Names its lane in the node's limit. */
  readonly kind: string;
  /** The actor that the work waits for, unless that is the sender itself. */
  readonly target?: string;
  /** The send whose turn it is. Undefined if the work is done. */
  next(): Send | undefined;
  /** Stores the attempts in the send that `next` returns. */
  note(attempts: Attempts): void;
  /** A pause besides the stored one, in milliseconds. */
  pauseMs?(): number;
  attempt(): Promise<void>;
  /** Whether an error of `attempt` comes from the handler, which therefore has not ended its process. */
  isThrown(error: unknown): boolean;
  /** Whether an error of `attempt` leaves open that the handler has ended its process. */
  isInterruption?(error: unknown): boolean;
  report(error: unknown): void;
}

/**
 * Applies the retry policy to the sends and compensations of one instance.
 *
 * A first attempt is not stored, so a send that succeeds costs no further commit. In exchange, a send that is loaded
 * without attempts counts as interrupted once. Each later attempt is durable before it begins.
 *
 * A send that gets no response within `callTimeoutMs` counts as interrupted, because the sender cannot tell that from a
 * crash. If the receiver turns out to have survived, further attempts get a minute for their response, and the pauses
 * of an error.
 *
 * A delivery counts against `maxBackgroundTasks` of the sender's node until its response or timeout, and a compensation
 * until its commit. The sends to one receiver fill at most a quarter of that limit.
 */
export class SendAttempts {
  readonly #gate: OutputGate;
  readonly #rules: RetryRules;
  readonly #loaded = new WeakSet<Send>();
  /** By their stored form, the attempts that are under way. The function stores that the attempt has failed. */
  readonly #running = new Map<Attempts, () => void>();
  #isStopping = false;

  constructor(gate: OutputGate, rules: RetryRules) {
    this.#gate = gate;
    this.#rules = rules;
  }

  get isRepeating(): boolean {
    return this.#running.size > 0;
  }

  /** Remembers the sends that were loaded with the record, whose first attempt may have been interrupted. */
  loaded(): void {
    for (const send of this.#sends()) this.#loaded.add(send);
  }

  /** When the first pause ends, in milliseconds since 1970. 0 if a send does not pause. */
  pausedUntil(): number {
    const endOf = ({ attempts }: Send) => (attempts === undefined || this.#running.has(attempts) ? 0 : attempts.nextAt);
    const sends = this.#sends();
    // Without a channel, a backlog is about to begin one.
    return sends.length === 0 ? 0 : sends.reduce((first, send) => Math.min(first, endOf(send)), Infinity);
  }

  /** Stores the running attempts as failed at an orderly stop, so that the next instance does not count crashes. */
  withdraw(): void {
    this.#isStopping = true;
    for (const fail of this.#running.values()) fail();
  }

  taskOf(work: SendWork): BackgroundTask {
    const { failures = 0, interruptions = 0 } = work.next()?.attempts ?? {};
    if (interruptions > 1) work.report(interrupted(interruptions));
    else if (failures > 0) work.report(undefined);
    return {
      isDue: () => !this.#isStopping && work.next() !== undefined,
      pauseMs: () =>
        Math.max((work.next()?.attempts?.nextAt ?? 0) - wallTime(this.#rules.clock), work.pauseMs?.() ?? 0),
      step: async () => {
        const kind = work.next()?.attempts === undefined ? work.kind : `repeated ${work.kind}`;
        const release = await new Promise<() => void>((begin) => this.#rules.limit(kind, begin, work.target));
        await this.#attempt(work).finally(release);
      },
      failed: (error) => work.report(error),
    };
  }

  #sends(): Send[] {
    const { rejected, sends } = this.#gate.contents.useSections();
    return [...Array.from(sends.sealed.values(), ({ queue }) => queue[0] as Send), ...rejected.now.values()];
  }

  /** Rejects only if the attempt cannot be stored. */
  async #attempt(work: SendWork): Promise<void> {
    const [gate, { clock, random }, send] = [this.#gate, this.#rules, work.next()];
    if (send === undefined || this.#isStopping || gate.failure !== undefined) return;
    const unstored = Number(this.#loaded.has(send));
    const before = send.attempts ?? { failures: unstored, interruptions: unstored, nextAt: 0 };
    const begunAt = wallTime(clock);
    const begun = begunAttempt(before, begunAt, random);
    const { failures } = begun;
    const fail = (interruptions = before.interruptions ?? 0) =>
      this.#store(work, { ...before, failures, interruptions, nextAt: this.#retryAt(failures, begunAt) });
    // Begin no retry during an outage, because the reads of the actor would wait behind its commit.
    if (failures > 1 && gate.queue?.problem !== undefined) throw new Error(gate.queue.problem);
    try {
      if (failures > 1) {
        this.#running.set(begun, fail);
        this.#store(work, begun);
        await gate.durable();
      }
      await work.attempt();
    } catch (error) {
      if (gate.failure !== undefined || (failures === 1 && gate.queue?.problem !== undefined)) throw error;
      const isInterrupted = work.isInterruption?.(error) === true;
      if (isInterrupted) this.#store(work, begun);
      else if (work.isThrown(error)) fail(0);
      else fail();
      work.report(isInterrupted && begun.interruptions > 1 ? interrupted(begun.interruptions, error) : error);
    } finally {
      this.#running.delete(begun);
    }
  }

  #retryAt(failures: number, begunAt: number): number {
    const [now, pauseMs] = [wallTime(this.#rules.clock), afterFailure(failures)];
    // Add jitter, so that two receivers that have timed out waiting for each other do not meet again.
    const rangeMs = Math.min(now - begunAt, pauseMs) / 2;
    // A power of two, so that attempts of a similar length have the same steps.
    const stepMs = 2 ** Math.floor(Math.log2(Math.max(1, rangeMs / JITTER_STEPS)));
    const jitterMs = stepMs * Math.floor((rangeMs * this.#rules.random()) / stepMs);
    return Math.round(now - (now % (pauseMs * ROUNDING)) + pauseMs + jitterMs);
  }

  #store(work: SendWork, attempts: Attempts): void {
    if (this.#gate.failure !== undefined) return;
    this.#gate.amend((sections) => {
      work.note(attempts);
      sections.wakeBy(attempts.nextAt + RESUME_MS);
    });
  }
}

function interrupted(times: number, last?: unknown): string {
  const what = `${times} attempts were interrupted. The handler may end its process or hang, so it runs ever later`;
  return last instanceof Error ? `${what}. ${last.message}` : what;
}
