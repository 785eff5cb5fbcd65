import { seededRandom } from "@rollcall/testkit";
import { type Plan, pick } from "../misbehaving/plan.ts";

/** An ordinary application, and how its nodes stop. */
export interface Application {
  /** With 0, the nodes stop with `system.shutdown()`. */
  readonly graceMs: number;
  readonly rooms: number;
  readonly callsPerSecond: number;
  /** The share of calls that take up to 3 s. The other calls take up to 30 ms. */
  readonly slowShare: number;
  /** The share of calls to rooms that call another entity. */
  readonly nestedShare: number;
  readonly reentrant: boolean;
  /** The duration of `onPassivate`. */
  readonly hookMs: number;
  /** Whether `onPassivate` calls an account. */
  readonly hookCalls: boolean;
  /** How long each call and hook holds one of its node's database connections. */
  readonly queryMs: number;
  /** Whether one call hangs on the first node that leaves. */
  readonly hangs: boolean;
  /** The average number of running tasks. A task takes 1 to 15 s. */
  readonly tasks: number;
}

export interface ApplicationPlan extends Plan {
  readonly app: Application;
}

export function makeApplicationPlan(seed: number): ApplicationPlan {
  const random = seededRandom(`${seed} application`);
  const app: Application = {
    graceMs: [0, 10_000, 30_000][seed % 3] as number,
    rooms: pick(random, [1_000, 1_000, 1_500]),
    callsPerSecond: pick(random, [50, 100, 100]),
    slowShare: pick(random, [0, 0.02, 0.1, 0.3]),
    nestedShare: pick(random, [0, 0.1, 0.3]),
    reentrant: pick(random, [false, false, true]),
    hookMs: pick(random, [0, 0, 50, 600]),
    hookCalls: pick(random, [false, false, false, true]),
    queryMs: pick(random, [0, 5, 20]),
    hangs: pick(random, [false, false, false, true]),
    tasks: pick(random, [0, 0, 0, 20, 50]),
  };
  const traits = Object.entries(app).filter(([, value]) => value);
  const about = [
    ...(app.graceMs === 0 ? ["system.shutdown()"] : []),
    ...traits.map(([name, value]) => (value === true ? name : `${name} ${value}`)),
  ].join(", ");
  return {
    seed,
    about,
    app,
    size: 3,
    strategy: "backend",
    isPlanned: true,
    habits: new Set(),
    steps: [],
    latencyMs: 1,
  };
}
