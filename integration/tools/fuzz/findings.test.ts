import { describe, expect, it } from "vitest";
import { readCorpus, readFindings } from "./lib/inputs.ts";
import { TARGETS, type Target } from "./lib/target.ts";

const targets = await Promise.all(
  Object.keys(TARGETS).map(async (name) => {
    const { target } = (await import(`./targets/${name}.ts`)) as { readonly target: Target };
    return [name, target] as const;
  }),
);

describe.each(targets)("the decoder for %s", (name, target) => {
  it("accepts each of its seed inputs", async () => {
    for (const seed of target.seeds)
      expect(await target.run(Buffer.from(seed))).not.toMatch(/refused|not for the detector/);
  });

  it("handles every input of the corpus", async () => {
    const outcomes = new Set<string>();
    for (const input of readCorpus(name)) outcomes.add(await target.run(Buffer.from(input)));
    // With a single outcome, the corpus would test almost nothing.
    expect(outcomes.size).toBeGreaterThan(1);
  });

  it.each(readFindings(name))("handles an input that once broke it: %s", async (_, input) => {
    expect(await target.run(Buffer.from(input))).toBeTypeOf("string");
  });
});
