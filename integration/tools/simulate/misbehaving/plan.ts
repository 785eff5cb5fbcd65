import type { Random } from "@rollcall/core";
import { seededRandom } from "@rollcall/testkit";

/** Planned moves, in which nothing may be lost. */
const MOVES = ["join", "leave", "restart"] as const;
/** Faults. The cluster recovers from each before the next one. */
const FAULTS = ["kill", "pause", "blocking method", "blocking job", "partition", "broken link"] as const;

/** What the programs do wrong in planned moves, and what else happens meanwhile. */
const HABITS = [
  "slow hooks",
  "hanging calls",
  "hanging hooks",
  "throwing hooks",
  "unreadable states",
  "missing rows",
  "bursts",
  "streams",
  "registry outages",
  "busy members",
] as const;

export type Step = (typeof MOVES)[number] | (typeof FAULTS)[number];
export type Habit = (typeof HABITS)[number];
/** With `default` and `backend`, the program sets no strategy. */
export type Strategy = "default" | "backend" | "timeoutDowning" | "keepMajority" | "leaseMajority";

export const keepsOneSide = (strategy: Strategy) => strategy !== "default" && strategy !== "timeoutDowning";

/** A scenario with misbehaving programs. */
export interface Plan {
  readonly seed: number;
  readonly about: string;
  readonly size: number;
  /** `keepMajority` comes with a formation guard; `leaseMajority` has to be safe without one. */
  readonly strategy: Strategy;
  /** Whether all steps are planned moves. */
  readonly isPlanned: boolean;
  readonly habits: ReadonlySet<Habit>;
  readonly steps: readonly Step[];
  /** The clock of each process is too fast or too slow by this share. Default 0. */
  readonly drift?: number;
  /** A fixed latency of the network, which is faster to simulate. Default: random. */
  readonly latencyMs?: number;
}

const STEPS = 4;
/** The share of planned scenarios that have a given habit. */
const HABIT_SHARE = 0.35;

export function pick<T>(random: Random, items: readonly T[]): T {
  return items[Math.floor(random() * items.length)] as T;
}

export function between(random: Random, least: number, most: number): number {
  return least + random() * (most - least);
}

/** Odd seeds have planned moves, even seeds have faults. */
export function makePlan(seed: number): Plan {
  const random = seededRandom(`${seed} rude plan`);
  const isPlanned = seed % 2 === 1;
  const habits = new Set(isPlanned ? HABITS.filter(() => random() < HABIT_SHARE) : []);
  // Only this strategy waits for a member that is busy for seconds.
  const strategy = habits.has("busy members")
    ? "keepMajority"
    : pick<Strategy>(random, ["timeoutDowning", "keepMajority", "leaseMajority", "leaseMajority"]);
  const size = pick(random, !isPlanned && strategy === "leaseMajority" ? [2, 3, 5, 5] : [3, 3, 4, 5]);
  const choices: readonly Step[] = isPlanned ? MOVES : size === 2 ? ["kill", "kill", ...FAULTS] : FAULTS;
  const steps = Array.from({ length: STEPS }, () => pick(random, choices));
  const about = `${size} nodes, ${strategy}; ${[steps, [...habits]].flat().join(", ")}`;
  return { seed, about, size, strategy, isPlanned, habits, steps };
}
