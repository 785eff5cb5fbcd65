import { sleep, type Timer } from "@rollcall/core";
import {
  type ActorCell,
  type ActorRuntimeContext,
  type Delivery,
  type LocalActors,
  Refusal,
  titleOf,
} from "../kernel/index.js";

/**
 * Number of stalls for which one call or hook of a singleton or an entity may run, because the state depends on it. With
 * the default settings, that is longer than a caller waits.
 */
const STALLS_OF_HANDOVER = 3;
/** Enough for a call and the hook after it. Actors that keep receiving calls must not keep the node for ever. */
const MAX_STALLS = 2 * STALLS_OF_HANDOVER;
/** Steps after which overdue calls and hooks are given up without a further stall. Their shards then move in time. */
const STEPS_OF_OVERDUE = MAX_STALLS - 0.25;
/** Number of stalls for which states wait for a member that is busy. */
const STALLS_OF_RECIPIENTS = 4;
/** For a system of an earlier release, which does not pass `settings.leave.stepTimeoutMs`. */
const DEFAULT_STEP_MS = 2_000;
/** While other actors make progress, the busy ones are noted this often, in milliseconds. */
const NOTE_EVERY_MS = 500;
/** A note reads all actors. So the pause after it grows with their number, or the node would do little else. */
const PAUSE_FOR_ACTOR_MS = 0.05;
/** With a deadline, a call or a hook hangs if it lasts for this part of the time. */
const HANGS = { from: 0.4, until: 0.75 };
/** With a deadline, the parts of the time after which other actors refuse their waiting calls, and are given up. */
const DRAIN = { refuses: 0.75, abandons: 0.9 };
/** The part of the time, and the pause in milliseconds, for {@link finishLastCalls}. */
const LAST_CALLS = { share: 0.4, checkMs: 10 };

interface SeenWork {
  readonly work: string;
  /** A reentrant actor begins other calls while one of these hangs. */
  readonly calls: readonly Delivery[];
  readonly since: number;
  stalls: number;
}

export interface DrainContext {
  readonly node: ActorRuntimeContext;
  readonly actors: LocalActors;
  readonly handover: { readonly pending: number; readonly deadline: number; cut(): void };
  /** Starts the time limit of the step again. */
  readonly onProgress: () => void;
}

/**
 * Ends the work of a leaving node in two steps: the handover of singletons and entities, then all other actors.
 *
 * The node reports a stall when a step has made no progress for `settings.leave.stepTimeoutMs`. The step then gives up
 * only what it waits for. So one actor that hangs costs no other actor its state, and each call gets an answer. With a
 * deadline, that alone limits calls and hooks: the program has said how much time it has.
 */
export class Drain {
  /** `settings.leave.stepTimeoutMs` */
  readonly stepMs: number;
  /** Whether a step has made no progress for its time limit. */
  hasStalled = false;
  /** The time of the latest {@link sawStop}. */
  lastStopAt = Number.NEGATIVE_INFINITY;
  readonly #context: DrainContext;
  #onStall: (() => void) | undefined;
  /** The calls and hooks of singletons and entities that were seen in progress: since when, and in how many stalls. */
  #busy = new Map<ActorCell, SeenWork>();
  #notedAt = Number.NEGATIVE_INFINITY;
  #nextNoteAt = Number.NEGATIVE_INFINITY;
  /** When the time limit of the step last began. */
  #waitsSince = 0;
  /** When a call or a hook that was overdue has last ended by itself. */
  #lateEndAt = Number.NEGATIVE_INFINITY;

  constructor(context: DrainContext, stepMs = DEFAULT_STEP_MS) {
    this.stepMs = stepMs;
    this.#context = context;
  }

  /** A part of the handover is done. */
  readonly progressed = (): void => {
    this.#waitsSince = this.#context.node.clock.now();
    if (this.#waitsSince >= this.#nextNoteAt) this.#noteBusy();
    this.#context.onProgress();
  };

  /** A slow actor that a move waited for has stopped by itself. */
  sawStop(): void {
    this.lastStopAt = this.#context.node.clock.now();
  }

  /** @returns whether the node should wait once more */
  stalled(): boolean {
    this.hasStalled = true;
    const act = this.#onStall;
    act?.();
    return act !== undefined;
  }

  /** @param hooks resolves when the leave hooks of all extensions have */
  async handOver(hooks: Promise<void>): Promise<void> {
    const { handover, node } = this.#context;
    let total = 0;
    let forRecipients = 0;
    this.#waitsSince = node.clock.now();
    const timers = handover.deadline === Infinity ? [this.#abandonOverdue()] : this.#abandonBefore(handover.deadline);
    await this.#step(hooks, (skip) => {
      const now = node.clock.now();
      const limitMs = STALLS_OF_HANDOVER * (now - this.#waitsSince);
      this.#waitsSince = now;
      this.#noteBusy();
      const busy = [...this.#busy];
      if (busy.length > 0 && handover.deadline !== Infinity) return;
      for (const [cell, seen] of busy) {
        // The progress of other actors only puts this off until the next stall.
        if (++seen.stalls >= STALLS_OF_HANDOVER || now - seen.since >= limitMs) this.abandon(cell);
      }
      // The members that have downed a node take no states from it.
      const awaitsRecipient = handover.pending > 0 && node.standing(node.self.id) === "member";
      if (busy.length > 0 ? ++total <= MAX_STALLS : awaitsRecipient && ++forRecipients < STALLS_OF_RECIPIENTS) return;
      const waitedFor = "a node that takes a state, or onLeave of an extension";
      node.logger.warn({ waitedFor }, "a step of leaving took too long; the node goes on with the next");
      skip();
    }).finally(() => {
      for (const timer of timers) timer.cancel();
    });
  }

  /** Each actor that is given up lets a shard move. That progress must not put off the others for ever. */
  #abandonOverdue(): Timer {
    return this.#context.node.clock.schedule(STEPS_OF_OVERDUE * this.stepMs, () => {
      this.#noteBusy();
      // Work that queues, such as for a pool of connections, is overdue but does not hang.
      if (this.#notedAt - this.#lateEndAt <= this.stepMs) return;
      for (const [cell, seen] of [...this.#busy]) if (this.#isOverdue(seen)) this.abandon(cell);
    });
  }

  #isOverdue({ since, stalls }: SeenWork): boolean {
    return stalls > 0 && this.#notedAt - since >= STALLS_OF_HANDOVER * this.stepMs;
  }

  /** Gives up the calls and hooks that hang early enough for the other states of their shards to move. */
  #abandonBefore(deadline: number): Timer[] {
    const { clock } = this.#context.node;
    const leftMs = Math.max(0, deadline - clock.now());
    let notedAt = 0;
    const note = () => {
      this.#noteBusy();
      notedAt = this.#notedAt;
    };
    const abandon = () => {
      this.#noteBusy();
      for (const [cell, { since }] of [...this.#busy]) if (since <= notedAt) this.abandon(cell);
    };
    return [clock.schedule(HANGS.from * leftMs, note), clock.schedule(HANGS.until * leftMs, abandon)];
  }

  async drain(): Promise<void> {
    const { actors, handover, node } = this.#context;
    const why = `${node.self} is leaving the cluster, and had no time left to handle the call.`;
    const refuse = () => {
      const behind = actors.all.filter((cell) => cell.waiting > 0);
      for (const cell of behind) void cell.stop(undefined, () => new Refusal("SHUT_DOWN", why));
      return behind.length > 0;
    };
    const abandon = () => {
      for (const cell of actors.all) if (cell.hasWork || leftMs === Infinity) this.abandon(cell);
    };
    const leftMs = Math.max(0, handover.deadline - node.clock.now());
    const timers =
      leftMs === Infinity
        ? []
        : [node.clock.schedule(DRAIN.refuses * leftMs, refuse), node.clock.schedule(DRAIN.abandons * leftMs, abandon)];
    await this.#step(actors.drain(), () => {
      // The current calls of those that had to refuse some may have only just begun.
      if (leftMs === Infinity && !refuse()) abandon();
    }).finally(() => {
      for (const timer of timers) timer.cancel();
    });
  }

  /** The node stops, so what still runs is cut. */
  cut(): void {
    if (this.#onStall === undefined) return;
    for (const cell of this.#context.actors.all) if (cell.isWorking) this.#report(cell);
  }

  #noteBusy(): void {
    const { actors, node } = this.#context;
    const before = this.#busy;
    this.#notedAt = node.clock.now();
    this.#busy = new Map();
    for (const cell of actors.all) {
      if (!cell.hasWork || !actors.moves(cell)) continue;
      const work = `${cell.handled} ${cell.current}`;
      const seen = before.get(cell);
      const calls = cell.concurrentCalls;
      const isSame = seen !== undefined && (seen.work === work || seen.calls.some((call) => call === calls[0]));
      this.#busy.set(cell, isSame ? seen : { work, calls, since: this.#notedAt, stalls: 0 });
    }
    for (const [cell, seen] of before) {
      // An actor that was given up is not listed any more, but still works.
      const hasEnded = this.#busy.has(cell) ? this.#busy.get(cell) !== seen : !cell.isWorking;
      if (hasEnded && this.#isOverdue(seen)) this.#lateEndAt = this.#notedAt;
    }
    this.#nextNoteAt = node.clock.now() + Math.max(NOTE_EVERY_MS, actors.size * PAUSE_FOR_ACTOR_MS);
  }

  async #step(work: Promise<void>, onStall: (skip: () => void) => void): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#onStall = () => onStall(resolve);
      work.then(resolve, reject);
    }).finally(() => {
      this.#onStall = undefined;
    });
    this.#context.onProgress();
  }

  /** Gives up an actor that has not stopped in time, and logs that. */
  abandon(cell: ActorCell): void {
    const { self } = this.#context.node;
    this.#report(cell);
    cell.abandon(({ method }) => {
      return new Refusal(
        "NODE_DOWN",
        `${self} has left the cluster while ${titleOf(cell.name)} was handling ${method}.`,
      );
    });
  }

  #report(cell: ActorCell): void {
    const { actors, handover, node } = this.#context;
    if (actors.isAsGoodAsStopped(cell)) return;
    handover.cut();
    const details = { actor: cell.name, waitedFor: cell.concurrentCalls[0]?.method ?? actors.workOf(cell) };
    const limit = handover.deadline === Infinity ? "settings.leave.stepTimeoutMs" : "graceMs";
    const advice = `Raise ${limit} if it needs more time`;
    if (actors.awaitsRun(cell)) {
      node.logger.error(
        details,
        "a worker did not stop in time. Pass the signal of run() to everything that it awaits",
      );
    } else if (actors.moves(cell)) {
      const outcome = actors.isStored(cell) ? ". Its confirmed writes are stored" : ", and may have lost its state";
      node.logger.error(details, `a singleton or an entity did not stop in time${outcome}. ${advice}`);
    } else node.logger.warn(details, `an actor did not stop in time. ${advice}`);
  }
}

/** Waits until no call is in progress, if no other node could take over: such a call may need an entity that would stop. */
export async function finishLastCalls(node: ActorRuntimeContext, actors: LocalActors, deadline: number): Promise<void> {
  const { clock, self } = node;
  const until = clock.now() + LAST_CALLS.share * (deadline - clock.now());
  const isLast = () => [...node.members()].every((member) => (member.status === "up") === (member.node.id === self.id));
  const isBusy = (cell: ActorCell) => cell.isInProgress && !actors.isStream(cell);
  while (clock.now() < until && isLast() && actors.all.some(isBusy)) {
    await sleep(clock, Math.max(LAST_CALLS.checkMs, actors.size * PAUSE_FOR_ACTOR_MS));
  }
}
