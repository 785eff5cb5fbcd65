import { type ActorServices, DistributedActor } from "@rollcall/cluster/extension";
import { wallTime } from "@rollcall/core";
import type { CronTimes } from "./cron-times.js";
import { JobRunner, type Progress, type ScheduledRun } from "./job-runner.js";
import type { ResolvedOptions } from "./schedule-options.js";

/** An entry of `explain().actors.extensions.schedule`. */
export interface ScheduleExplanation {
  readonly name: string;
  readonly expression: string;
  readonly timezone: string;
  /** The time of the last run, as an ISO date. Undefined before the first one. */
  readonly lastRun: string | undefined;
  readonly nextRun: string | undefined;
  /** Set on the node that runs the job. */
  readonly here?: {
    /** Number of runs that are in progress. */
    readonly running: number;
    /** Number of times that passed while an earlier run was in progress. */
    readonly skipped: number;
  };
}

export interface Definition {
  readonly name: string;
  readonly expression: string;
  readonly times: CronTimes;
  readonly options: ResolvedOptions;
  readonly job: (run: ScheduledRun) => unknown;
}

/** A schedule on one node. It knows how far the schedule has come, also if another node runs it and crashes. */
export class NodeSchedule {
  readonly #services: ActorServices;
  readonly #definition: Definition;
  /** The latest progress that any node has told. */
  #known: Progress | undefined;
  #runner: JobRunner | undefined;
  #withdraw = () => {};

  constructor(services: ActorServices, definition: Definition) {
    this.#services = services;
    this.#definition = definition;
    services.onAdvertised(this.#key, () => this.#read());
    services.onStop(() => this.#runner?.end());
    this.#read();
  }

  get lastRun(): Date | undefined {
    return this.#known?.last === undefined ? undefined : new Date(this.#known.last);
  }

  get nextRun(): Date | undefined {
    const now = wallTime(this.#services.node.clock);
    const next = this.#definition.times.after(Math.max(now, this.#known?.after ?? now));
    return next === undefined ? undefined : new Date(next);
  }

  /** Runs the job on this node from now on. @param handedOver undefined at first, and after a crash */
  activate(handedOver: Progress | undefined, fence: () => number): void {
    const { clock, logger } = this.#services.node;
    const { lastRun } = this.#definition.options;
    this.#runner = new JobRunner({
      ...this.#definition,
      ...{ clock, fence, logger },
      publish: (progress) => this.#publish(progress),
      onWait: () => this.#services.progressed(),
    });
    const first = { after: lastRun?.getTime() ?? wallTime(clock), ...(lastRun && { last: lastRun.getTime() }) };
    this.#runner.start(handedOver ?? this.#known ?? first);
  }

  runNow(): boolean {
    return this.#runner?.runNow() ?? false;
  }

  async passivate(): Promise<Progress | undefined> {
    const runner = this.#runner;
    this.#runner = undefined;
    return runner?.stop();
  }

  explain(): ScheduleExplanation {
    const { expression, name, options } = this.#definition;
    const { running = 0, skipped = 0 } = this.#runner ?? {};
    return {
      ...{ name, expression, timezone: options.timezone },
      lastRun: this.lastRun?.toISOString(),
      nextRun: this.nextRun?.toISOString(),
      ...(this.#runner && { here: { running, skipped } }),
    };
  }

  get #key(): string {
    return `$schedule/${this.#definition.name}`;
  }

  #publish(progress: Progress): void {
    this.#known = progress;
    this.#withdraw();
    this.#withdraw = this.#services.advertise(this.#key, `${progress.after}:${progress.last ?? ""}:${progress.of}`);
  }

  /** Remembers what the other nodes tell, because that goes with a node that crashes. */
  #read(): void {
    if (this.#runner !== undefined) return;
    for (const text of this.#services.advertised(this.#key).values()) {
      const [after = NaN, last, of] = text.split(":").map(Number);
      if (after >= (this.#known?.after ?? 0)) this.#known = { after, ...(last && { last }), ...(of && { of }) };
    }
  }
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

  runNow(): boolean {
    return this.#schedule.runNow();
  }
}
