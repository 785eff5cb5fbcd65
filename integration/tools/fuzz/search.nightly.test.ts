import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleSearch } from "./lib/bundle.ts";
import { type WatchOptions, watch } from "./lib/watch.ts";

let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "rollcall-fuzz-"));
});

afterAll(() => rm(folder, { recursive: true }));

/** Searches one of the targets in `toys`, which have a known fault. */
async function search(toy: string, options: Partial<WatchOptions> = {}) {
  const program = join(folder, `${toy}.mjs`);
  // Once, because two bundles of the same sources can differ by a line, and findings have stack traces.
  if (!existsSync(program)) await bundleSearch(`./toys/${toy}.ts`, [`integration/tools/fuzz/toys/${toy}.ts`], program);
  return await watch(program, {
    ...{ seed: 1, runs: 1_000_000, forMs: undefined, inputs: [], only: false },
    ...{ signal: new AbortController().signal, onLook: () => {} },
    ...options,
  });
}

describe("the fuzzer", () => {
  it("finds an input of four given bytes by following the branches, and shortens it", async () => {
    const { runs, finding, covered } = await search("nested");
    expect(Buffer.from(finding?.input ?? []).toString()).toBe("ROL!");
    expect(finding?.error).toContain("The four bytes were found.");
    // At random, four given bytes take four thousand million inputs on average.
    expect(runs).toBeLessThan(1_000_000);
    // All but the branch that ended the search.
    expect(covered).toEqual([{ path: "integration/tools/fuzz/toys/nested.ts", branches: 8, branchesTaken: 7 }]);
  });

  it("gives the same result with the same seed", async () => {
    const [one, again] = [await search("nested"), await search("nested")];
    expect({ ...one, slowestMs: 0 }).toEqual({ ...again, slowestMs: 0 });
  });

  it("reports an input that makes the code hang", async () => {
    const { finding } = await search("endless", { hangsAfterMs: 5_000 });
    expect(finding?.error).toBe("The input is still running after 5 s.");
    expect(finding?.input).toContain(0xff);
  });

  it("reports an unhandled rejection after the run", async () => {
    const { finding } = await search("late");
    expect(finding?.error).toContain("This rejection is unhandled.");
  });

  it("runs only the given input with the option only", async () => {
    const { runs, outcomes } = await search("nested", { inputs: [Buffer.from("ROL?")], only: true });
    expect([runs, ...outcomes]).toEqual([1, ["fine", 1]]);
  });

  it("stops when its signal is aborted, even during an input that hangs", async () => {
    const interrupted = new AbortController();
    const { runs, finding } = await search("endless", {
      ...{ signal: interrupted.signal, inputs: [Buffer.of(0xff)], only: true },
      onLook: (begun) => {
        if (begun > 0) interrupted.abort();
      },
    });
    expect([runs, finding]).toEqual([1, undefined]);
  });
});
