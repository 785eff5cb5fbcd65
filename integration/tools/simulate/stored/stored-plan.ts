import { seededRandom } from "@rollcall/testkit";
import { between, pick, type Strategy } from "../misbehaving/plan.ts";
import { describeStep, EVENTS, STORE_FAULTS, type Step, type StepsPlan } from "./stored-steps.ts";

const STEADY_FAULTS = [
  "long partition",
  "long throttled partition",
  "one node loses the store",
  "outage",
  "second cluster",
  "pause of an isolated node",
  "failing readiness check",
  "takeover during a renewal",
  "takeover during a method",
] as const;

export type SteadyFault = (typeof STEADY_FAULTS)[number];

export interface StoredPlan extends StepsPlan {
  /** Comes before the steps. */
  readonly steady: SteadyFault;
  readonly idleMs: number;
}

/** A large cluster costs several times as much as a small one. So few scenarios have one, and those have one step. */
const LARGE = { share: 0.12, from: 8 };
const STEPS = 3;

/** Where both sides of a partition go on, only the store protects the keys. */
const SMALL_STRATEGIES: readonly Strategy[] = [
  "timeoutDowning",
  "timeoutDowning",
  "default",
  "keepMajority",
  "leaseMajority",
  "backend",
  "backend",
  "backend",
];
/** The size matters most for how soon a losing side notices a partition. */
const LARGE_STRATEGIES: readonly Strategy[] = ["default", "keepMajority", "leaseMajority", "leaseMajority", "backend"];

export function makeStoredPlan(seed: number, [least, most]: readonly [number, number]): StoredPlan {
  const random = seededRandom(`${seed} stored plan`);
  const [from, to] = random() < LARGE.share ? [Math.min(least + 4, most), most] : [least, Math.min(least + 3, most)];
  const size = Math.floor(between(random, from, to + 1));
  const isLarge = size >= LARGE.from;
  const strategy = pick(random, isLarge ? LARGE_STRATEGIES : SMALL_STRATEGIES);
  // A node with the same backend cannot form a second cluster.
  const faults = STEADY_FAULTS.filter((fault) => fault !== "second cluster" || strategy !== "backend");
  const steady = isLarge && random() < 0.6 ? "long throttled partition" : pick(random, faults);
  const events = Array.from(
    { length: isLarge ? 1 : STEPS },
    (): Step => [pick(random, EVENTS), pick(random, STORE_FAULTS)],
  );
  const hasPeek = strategy === "backend" || random() < 0.75;
  // Only a running actor can be read in an outage.
  const idleMs = steady === "outage" ? 120_000 : pick(random, [500, 3_000, 120_000, 120_000]);
  const about = `${size} nodes, ${strategy}${hasPeek ? "" : ", no peek"}; ${[steady, ...events.map(describeStep)].join(", ")}`;
  const plan = { seed, about, size, strategy, isPlanned: false, habits: new Set<never>(), steps: [], drift: 0.01 };
  return { ...plan, events, steady, hasPeek, idleMs };
}
