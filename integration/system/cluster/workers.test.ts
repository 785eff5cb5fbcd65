import { describe, expect, it } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";

async function run(port: number): Promise<string[]> {
  const program = startProgram(`${import.meta.dirname}/programs/workers.ts`, {
    args: [String(port), String(await freePort())],
  });
  const { code } = await program.exited;
  expect([code, program.stderr]).toEqual([0, ""]);
  return program.stdout.trim().split("\n").sort();
}

describe("workers of node:cluster", () => {
  it("are separate nodes if each takes any free port", async () => {
    const lines = await run(0);
    expect(lines).toEqual(Array(3).fill(expect.stringMatching(/^sees 3 at http/)));
    expect(new Set(lines).size).toBe(3);
  });

  it("keep a shared management port when the first of them ends, and are scraped at their own ports", async () => {
    const port = String(await freePort());
    const program = startProgram(`${import.meta.dirname}/programs/shared-management.ts`, { args: [port] });
    expect((await program.exited).code).toBe(0);
    const { groups, url } = JSON.parse(program.stdout);
    expect(groups).toMatchObject([{ targets: [new URL(url).host] }]);
  });

  it("cannot share a port: all but one fail with the reason and the remedy", async () => {
    const lines = await run(await freePort());
    const refused = /^ClusterError: Cannot listen on .* worker of node:cluster.* settings\.node\.port to 0/;
    expect(lines).toEqual([
      expect.stringMatching(refused),
      expect.stringMatching(refused),
      expect.stringMatching(/^sees 1 /),
    ]);
  });
});
