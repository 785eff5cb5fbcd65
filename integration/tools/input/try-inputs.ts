/**
 * The property: input arrives unchanged, or is refused with a code where it enters. No built-in prototype changes, no
 * other name is affected, the next ordinary call works, and the management can still report.
 */
import { restoreBuiltIns } from "./built-ins.ts";
import { describe } from "./errors.ts";
import { fixture, holderOn } from "./fixtures.ts";
import { NEIGHBOUR } from "./generate.ts";
import type { Run } from "./plan.ts";
import { Probe, Refused } from "./probe.ts";
import { readReports } from "./reports.ts";
import { World } from "./world.ts";

export interface Outcome {
  readonly json: string;
  /** An input is `lost` if it fails alone in a way that the manual documents, like a value beyond `maxDepth`. */
  verdict: "arrived" | "refused" | "lost" | "failed";
  /** The code of a refusal, or what has gone wrong. */
  symptom?: string;
}

/** These go first and last, and have to arrive. So a path cannot pass by refusing everything. */
const ORDINARY = [JSON.stringify(NEIGHBOUR), '"latecomer"'] as const;

const bystander = fixture((world) => holderOn(world.owner, world));

/** Takes the inputs along a path, one after the other, in a new world. @returns also the outcomes of two ordinary inputs */
export async function tryInputs({ inputs, path, seed, ...setup }: Run): Promise<Outcome[]> {
  const world = new World(setup, seed);
  const isMixed = setup.caller !== setup.owner;
  const outcomes: Outcome[] = [];
  const afterDeploy: (() => Promise<void>)[] = [];

  /** Runs a step of a probe, and keeps the first thing that goes wrong. */
  const judge = async (outcome: Outcome, step: () => Promise<unknown>) => {
    const fail = (symptom: string) => {
      if (outcome.verdict !== "failed") Object.assign(outcome, { verdict: "failed", symptom });
    };
    const errors: unknown[] = [];
    await world.run(step).catch((error) => errors.push(error));
    const changed = restoreBuiltIns();
    if (changed.length > 0) fail(`a built-in object has changed: ${changed.join(", ")}`);
    for (const error of errors) {
      const mayBeRefused = error instanceof Refused && !ORDINARY.includes(outcome.json);
      if (!mayBeRefused) fail(describe(error));
      else if (outcome.verdict !== "failed") Object.assign(outcome, { verdict: "refused", symptom: error.message });
    }
    for (const { err, message } of world.logged.splice(0))
      if (err instanceof TypeError) fail(`a node has logged a bug: ${message}: ${err.message}`);
  };

  await world.run(() => world.start());
  for (const [at, json] of [ORDINARY[0], ...inputs, ORDINARY[1]].entries()) {
    const probe = new Probe(json, `probe-${at}`, isMixed);
    const outcome: Outcome = { json, verdict: "arrived" };
    const step = async (run: () => Promise<unknown>) => {
      await judge(outcome, run);
      if (probe.isLost && outcome.verdict === "arrived") outcome.verdict = "lost";
    };
    outcomes.push(outcome);
    await step(async () => {
      const check = await path(probe, world);
      if (check) afterDeploy.push(() => step(check));
    });
    await step(async () => {
      const ordinary = { text: "hello", at };
      const [, held] = await Promise.all([bystander(world).take(ordinary), bystander(world).held()]);
      probe.same("the next ordinary call", held, ordinary);
    });
  }

  // What follows concerns all inputs, and counts for the last one.
  const last = outcomes.at(-1) as Outcome;
  await judge(last, () => readReports(world));
  if (afterDeploy.length > 0) {
    await judge(last, () => world.deploy());
    for (const check of afterDeploy) await check();
  }
  await judge(last, () => world.end());
  return outcomes;
}
