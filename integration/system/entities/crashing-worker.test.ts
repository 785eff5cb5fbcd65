import { join } from "node:path";
import { expect, it } from "vitest";
import { startProgram } from "../../harness/processes/start-program.ts";

it.each(["exception", "rejection"])("the only node names the worker whose uncaught %s ends it", async (kind) => {
  const program = startProgram(join(import.meta.dirname, "programs/crashing-worker.ts"), { args: [kind] });
  expect(await program.exited).toEqual({ code: 1, signal: null });
  expect(program.stderr).toMatch(/a worker has caused an uncaught error.*key\W+1\b/);
});
