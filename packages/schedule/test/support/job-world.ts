import type { ClusterSystem } from "@rollcall/cluster";
import { SimulatedCluster, type SimulatedClusterOptions } from "@rollcall/testkit";
import { expect } from "vitest";
import { type RunningSchedule, type ScheduledRun, type ScheduleOptions, schedule } from "../../src/index.js";

export interface SeenRun {
  /** Such as `08:00:05`, in UTC. */
  readonly at: string;
  readonly on: ClusterSystem;
}

/** Simulated nodes that have one schedule, and what it runs. */
export class JobWorld extends SimulatedCluster {
  readonly runs: SeenRun[] = [];
  readonly logged: string[] = [];
  readonly schedules = new Map<ClusterSystem, RunningSchedule>();
  readonly #expression: string;
  readonly #options: ScheduleOptions;
  /** What a run does, besides being recorded. */
  work: (run: ScheduledRun) => unknown = () => {};

  constructor(expression: string, options: ScheduleOptions = {}, world: SimulatedClusterOptions = {}) {
    const log = (_details: object, message: string) => void this.logged.push(message);
    super({
      discovery: true,
      startsAt: new Date("2027-06-01T08:00Z"),
      ...world,
      configure: (settings) => {
        settings.logger = { debug() {}, info: log, warn: log, error: log };
        return world.configure?.(settings);
      },
    });
    this.#expression = expression;
    this.#options = options;
  }

  /** Starts nodes that may run the job, and waits until they are up. */
  async startHosts(count: number): Promise<ClusterSystem[]> {
    const systems: ClusterSystem[] = [];
    for (let started = 0; started < count; started++) {
      const system = await this.start();
      this.host(system);
      systems.push(system);
    }
    await this.clock.settle(Promise.all(systems.map(({ cluster }) => cluster.joined())));
    return systems;
  }

  host(system: ClusterSystem): void {
    const job = (run: ScheduledRun) => {
      this.runs.push({ at: run.scheduledAt.toISOString().slice(11, 19), on: system });
      return this.work(run);
    };
    this.schedules.set(
      system,
      schedule(system, "job", this.#expression, job, { timezone: "UTC", ...this.optionsOf(system) }),
    );
  }

  protected optionsOf(_system: ClusterSystem): ScheduleOptions {
    return this.#options;
  }

  get times(): string[] {
    return this.runs.map(({ at }) => at);
  }

  async stopOn(systems: readonly ClusterSystem[]): Promise<void> {
    await this.clock.settle(Promise.all(systems.map((system) => this.schedules.get(system)?.stop())));
  }

  async leave(system: ClusterSystem): Promise<void> {
    await this.clock.settle(system.shutdown());
  }
}

/** Texts like those of {@link SeenRun.at}, one for each second or step from the first to the last. */
export function eachSecond(first: string, last: string, step = 1): string[] {
  const [from, to] = [first, last].map((time) => Date.parse(`2027-06-01T${time}Z`)) as [number, number];
  const count = Math.floor((to - from) / (step * 1_000)) + 1;
  return Array.from({ length: count }, (_, at) => new Date(from + at * step * 1_000).toISOString().slice(11, 19));
}

/** Replaces all nodes of a cluster with a job for every second. It has to run once for each second. */
export async function rollingRestart(seed: number): Promise<void> {
  await using world = new JobWorld("* * * * * *", {}, { seed, latencyMs: [0.5, 20] });
  world.work = () => new Promise((resolve) => world.clock.schedule(world.random() * 300, () => resolve(undefined)));
  const nodes = await world.startHosts(3);
  await world.clock.until(() => world.runs.length > 0, 10_000, "the first run");
  for (const old of nodes) {
    await world.clock.advance(world.random() * 3_000);
    await world.startHosts(1);
    await world.leave(old);
  }
  await world.clock.advance(5_000);

  const { times } = world;
  expect(times).toEqual(eachSecond(times[0] as string, times.at(-1) as string));
  expect(new Set(world.runs.map(({ on }) => on)).size).toBeGreaterThan(1);
}
