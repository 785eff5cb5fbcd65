import { ActorError, DistributedActor } from "@rollcall/cluster/extension";
import type { ActorRuntime, JobLock, ScheduleExplanation } from "@rollcall/cluster/internal";
import { hostedSingleton } from "@rollcall/cluster/internal";
import { wallTime } from "@rollcall/core/internal";
import { type Definition, JobRunner } from "./job-runner.js";
import { fromText, MAX_AHEAD_MS, type Progress, type RunResult, toNote, toText } from "./progress.js";
import { RunHistory } from "./run-history.js";
import { StoredJob } from "./stored-job.js";

/** A job whose fence may be outdated gets a new one before a run, but at most once in this time. In milliseconds. */
const NEW_FENCE_MS = 5_000;

/** A schedule on one node. It knows how far the schedule has come, also if another node runs it and crashes. */
export class NodeSchedule {
  readonly #services: ActorRuntime;
  readonly #definition: Definition;
  readonly #history = new RunHistory();
  /** Undefined without a store. */
  readonly #lock: JobLock | undefined;
  /** The latest progress that any node has told. */
  #known: Progress | undefined;
  #runner: JobRunner | undefined;
  #stored: StoredJob | undefined;
  #handedOver: Progress | undefined;
  #withdraw = () => {};
  #fencedAt = Number.NEGATIVE_INFINITY;
  #stopping: Promise<void> | undefined;

  constructor(services: ActorRuntime, definition: Definition) {
    this.#services = services;
    this.#definition = definition;
    const { store } = definition.options;
    this.#lock =
      store &&
      services.singletons.tenant(this.singleton, store, {
        name: `job/${definition.name}`,
        isBusy: () => (this.#runner?.running ?? 0) > 0,
        mayReturn: () => !this.#known?.unfinished?.length || !services.singletons.isHostedElsewhere(this.singleton),
      });
    this.read();
  }

  /** The name of its singleton. */
  get singleton(): string {
    return `schedule:${this.#definition.name}`;
  }

  get isStopped(): boolean {
    return this.#stopping !== undefined;
  }

  get runningSince(): number | undefined {
    return this.#runner?.runningSince;
  }

  get lastRun(): Date | undefined {
    return this.#known?.last === undefined ? undefined : new Date(this.#known.last);
  }

  get nextRun(): Date | undefined {
    if (this.isStopped) return undefined;
    const now = wallTime(this.#services.node.clock);
    const next = this.#definition.times.upcoming(Math.max(now, this.#after(now) ?? now));
    return next === undefined ? undefined : new Date(next);
  }

  /** Runs the job on this node from now on. @param handedOver undefined at first, and after a crash */
  activate(handedOver: Progress | undefined, fence: () => number): void {
    const { clock, logger } = this.#services.node;
    const { lastRun } = this.#definition.options;
    this.#handedOver = handedOver;
    this.#stored = this.#openStore();
    this.#history.learn(handedOver?.result, false);
    this.#runner = new JobRunner({
      ...this.#definition,
      clock,
      fence,
      claims: this.#stored,
      history: this.#history,
      logger,
      publish: (progress) => this.#publish(progress),
      announce: (progress, { hasFailed, isUnused }) => {
        // The other side of a partition may have stored a higher fence, and may have ended without a word since.
        const { fences } = this.#services.node;
        const isInDoubt = fences !== undefined && (hasFailed || fences.downs() > 0);
        const needsFence = isInDoubt && isUnused && clock.now() >= this.#fencedAt + NEW_FENCE_MS;
        if (needsFence) this.#fencedAt = clock.now();
        if (this.#lock !== undefined) return this.#services.singletons.mayBegin(this.singleton, needsFence);
        return this.#services.singletons.confirm(this.singleton, toNote(progress), needsFence);
      },
      onWait: () => this.#services.progressed(),
      onFailed: () => hostedSingleton(this.#services.singletons, this.singleton)?.failedAtWork(),
      fault: () => this.#fault(),
      onCut: () => this.#services.cutWork(),
    });
    const first = { after: lastRun?.getTime() ?? wallTime(clock), ...(lastRun && { last: lastRun.getTime() }) };
    if (this.isStopped) this.#runner.end();
    if (this.#stored === undefined) this.#runner.start(this.#afterRival(handedOver ?? this.#known ?? first));
    else this.#stored.start(this.#runner, handedOver ?? this.#known, first);
  }

  #fault(): string | undefined {
    const { node, singletons } = this.#services;
    const work = node.guard().work;
    if (work === "stopping" || work === "stopped") return "its node is suspended or down";
    return hostedSingleton(singletons, this.singleton)?.fault;
  }

  /** Leaves out the times that the other side of a partition may have run. */
  #afterRival(progress: Progress): Progress {
    const { clock, guard, logger } = this.#services.node;
    const { name, options, times } = this.#definition;
    const after = Math.ceil(wallTime(clock) - Math.max(0, clock.now() - guard().rivalUntil));
    if (options.guarantee === "at-least-once" || (times.after(progress.after) ?? Infinity) > after) return progress;
    const details = { schedule: name, until: new Date(after).toISOString() };
    logger.warn(details, "a scheduled job skips the times that the other side of a partition may have run");
    return { ...progress, after };
  }

  #openStore(): StoredJob | undefined {
    const { clock, logger, random, self } = this.#services.node;
    const { name, options } = this.#definition;
    const lock = this.#lock;
    if (lock === undefined) return undefined;
    const id = `${self.id}.${Math.floor(random() * 2 ** 32).toString(36)}`;
    const system = self.system;
    return new StoredJob({ clock, history: this.#history, id, logger, name, options, random, system, lock });
  }

  /** @throws ActorError `STORE_UNAVAILABLE` */
  async runNow(): Promise<boolean> {
    const stored = this.#stored;
    await stored?.check();
    if (stored?.problem !== undefined) {
      const { name } = this.#definition;
      throw new ActorError("STORE_UNAVAILABLE", `The job ${name} cannot use its store: ${stored.problem}`);
    }
    return this.#runner?.runNow() ?? false;
  }

  async passivate(): Promise<Progress | undefined> {
    const [runner, stored] = [this.#runner, this.#stored];
    // If the record was never read, the next node gets what this one has got.
    const stopped = stored?.hasStarted === false ? undefined : await runner?.stop();
    const progress = stopped === undefined ? this.#handedOver : { ...stopped, ...(stored && { by: stored.id }) };
    stored?.close();
    // This instance was given up meanwhile, and the next one has started.
    if (this.#runner !== runner) return undefined;
    this.#runner = this.#stored = undefined;
    this.#lock?.release();
    await this.#lock?.returned();
    // A job that no node has any more begins anew when it is scheduled again.
    if (!this.isStopped || this.#services.singletons.isHostedElsewhere(this.singleton)) return progress;
    this.#services.singletons.tell(this.singleton, "");
    return undefined;
  }

  /** This node no longer runs the job. */
  stop(): Promise<void> {
    this.#stopping ??= Promise.resolve().then(async () => {
      await this.#services.singletons.unhost(this.singleton, true);
      this.#withdraw();
      this.#lock?.close();
    });
    this.#runner?.end();
    return this.#stopping;
  }

  /** The node has ended. */
  end(): void {
    this.#runner?.end();
    this.#stored?.close();
    this.#lock?.close();
  }

  /** Remembers what the other nodes tell, because that goes with a node that crashes. */
  read(texts: Iterable<string> = this.#services.advertised(progressKey(this.#definition.name)).values()): void {
    if (this.#runner !== undefined) return;
    const now = wallTime(this.#services.node.clock);
    for (const progress of [...texts].map(fromText)) {
      this.#history.learn(progress.result, progress.after > (this.#after(now) ?? Infinity));
      if (progress.after >= (this.#after(now) ?? 0)) this.#known = progress;
    }
  }

  /** How far the schedule has come, unless a wrong clock or `lastRun` has put that into the future. */
  #after(now: number): number | undefined {
    const after = this.#known?.after;
    return after !== undefined && after <= now + MAX_AHEAD_MS ? after : undefined;
  }

  explain(): ScheduleExplanation {
    const { expression, name, options } = this.#definition;
    const { running = 0, skipped = 0, missedSince, oldest } = this.#runner ?? {};
    const missed = missedSince !== undefined && { missedSince: new Date(missedSince).toISOString() };
    const trouble = this.#stored?.problem !== undefined && { storeProblem: this.#stored.problem };
    const { last, totals } = this.#history;
    return {
      name,
      expression,
      timezone: options.timezone,
      lastRun: this.lastRun?.toISOString(),
      nextRun: this.nextRun?.toISOString(),
      ...(last && { lastResult: explainResult(last) }),
      totals: { ...totals },
      ...(this.#runner && { here: { running, skipped, ...missed, ...oldest, ...trouble } }),
    };
  }

  #publish(progress: Progress): void {
    const before = this.#withdraw;
    this.#known = progress;
    this.#withdraw = this.#services.advertise(progressKey(this.#definition.name), toText(progress));
    before();
    // Nodes that do not have the job keep it, too. All that have it may crash before the next one starts.
    this.#services.singletons.tell(this.singleton, toNote(progress));
    this.#stored?.save();
  }
}

function explainResult({
  endedAt,
  error,
  failures,
  outcome,
}: RunResult): NonNullable<ScheduleExplanation["lastResult"]> {
  return { outcome, endedAt: new Date(endedAt).toISOString(), failures, ...(error !== undefined && { error }) };
}

/** The key under which the node that runs a job advertises its progress. */
export function progressKey(name: string): string {
  return `$schedule/${name}`;
}

/** The instance of a schedule's singleton. */
export class ScheduleActor extends DistributedActor.with("runNow") {
  readonly #schedule: NodeSchedule;

  constructor(schedule: NodeSchedule) {
    super();
    this.#schedule = schedule;
  }

  onActivate(progress: Progress | undefined): void {
    this.#schedule.activate(progress, () => this.context.fence);
  }

  onPassivate(): Promise<Progress | undefined> {
    return this.#schedule.passivate();
  }

  runNow(): Promise<boolean> {
    return this.#schedule.runNow();
  }
}
