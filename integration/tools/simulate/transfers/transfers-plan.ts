import { seededRandom } from "@rollcall/testkit";
import { pick, type Strategy } from "../misbehaving/plan.ts";
import { BASIC_EVENTS, BASIC_STORE_FAULTS, describeStep, type Step, type StepsPlan } from "../stored/stored-steps.ts";
import type { PageRequest } from "./request-faults.ts";

const STEPS = 5;

/** A late request for a page comes before the steps. In most scenarios, both sides of a partition go on. */
export function makeTransfersPlan(seed: number): StepsPlan & { readonly late: PageRequest } {
  const random = seededRandom(`${seed} stored plan`);
  const strategy = pick<Strategy>(random, [...Array(4).fill("timeoutDowning"), "keepMajority", "leaseMajority"]);
  const size = pick(random, [3, 4, 4, 5]);
  const events = Array.from(
    { length: STEPS },
    (): Step => [pick(random, BASIC_EVENTS), pick(random, BASIC_STORE_FAULTS)],
  );
  // The known seeds of the mutants depend on skipping one number.
  random();
  const hasPeek = random() < 0.75;
  const late = seed % 2 === 1 ? "claim" : "commit";
  const faults = [`late ${late} of a page`, ...events.map(describeStep)];
  const about = `${size} nodes, ${strategy}${hasPeek ? "" : ", no peek"}; ${faults.join(", ")}`;
  const plan = { seed, about, size, strategy, isPlanned: false, habits: new Set<never>(), steps: [], drift: 0.01 };
  return { ...plan, events, hasPeek, late };
}
