import type { Run } from "./plan.ts";
import { type Outcome, tryInputs } from "./try-inputs.ts";

/** Each attempt needs a new world. */
const MAX_ATTEMPTS = 60;

/** Describes a failure so that it can be repeated: with its seed, and the smallest input that was found to fail alone. */
export async function explain(run: Run, failure: Outcome): Promise<string> {
  let attempts = 0;
  const alone = async (json: string): Promise<Outcome | undefined> => {
    if (attempts++ >= MAX_ATTEMPTS) return undefined;
    const failed = (await tryInputs({ ...run, inputs: [json] })).find(({ verdict }) => verdict === "failed");
    return failed && { ...failed, json };
  };
  const shrink = async (outcome: Outcome): Promise<Outcome> => {
    for (const value of smaller(JSON.parse(outcome.json))) {
      const failed = await alone(JSON.stringify(value));
      if (failed) return shrink(failed);
    }
    return outcome;
  };
  // If an ordinary input or a report fails, any of the generated inputs can be the cause.
  for (const json of run.inputs.includes(failure.json) ? [failure.json] : run.inputs) {
    const repeated = await alone(json);
    if (repeated) return summary(run, await shrink(repeated));
  }
  return `${summary(run, failure)} (only beside the other inputs)`;
}

export function summary({ seed, shapes }: Run, { json, symptom, verdict }: Outcome): string {
  const input = json.length > 120 ? `${json.slice(0, 120)}… (${json.length} characters)` : json;
  return `With seed ${seed} (shapes ${shapes}) and the input ${input}: ${symptom ?? verdict}`;
}

/** Values with fewer parts, the smallest ones first. */
function* smaller(value: unknown): Generator<unknown> {
  if (typeof value !== "object" || value === null) return;
  const entries = Object.entries(value);
  const of = (kept: [string, unknown][]) =>
    Array.isArray(value) ? kept.map(([, part]) => part) : Object.fromEntries(kept);
  if (entries.length === 1) yield entries[0]?.[1];
  for (let size = Math.floor(entries.length / 2); size > 0; size = Math.floor(size / 2))
    for (let at = 0; at < entries.length; at += size) yield of(entries.toSpliced(at, size));
}
