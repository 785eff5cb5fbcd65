import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { freePort } from "../../harness/ports.ts";
import type { NodeProcess } from "../../harness/processes/node-process.ts";
import { startProgram } from "../../harness/processes/start-program.ts";

const PROGRAM = fileURLToPath(new URL("programs/job-node.ts", import.meta.url));

it("a job of every second runs once each second while all processes are replaced", async () => {
  const ports = await Promise.all(Array.from({ length: 4 }, freePort));
  const programs: NodeProcess[] = [];
  const start = (port: number) => {
    const contacts = ports.filter((other) => other !== port).map((other) => `127.0.0.1:${other}`);
    programs.push(startProgram(PROGRAM, { args: [String(port), ...contacts] }));
  };
  const isUp = (program: NodeProcess | undefined) => program?.stdout.includes("up");
  const runsOf = ({ stdout }: NodeProcess) => [...stdout.matchAll(/^\d+$/gm)].map(([time]) => Number(time));
  const runs = () => programs.flatMap(runsOf).sort((a, b) => a - b);

  for (const port of ports.slice(0, 2)) start(port);
  await expect.poll(() => runs().length).toBeGreaterThan(1);
  for (const [index, port] of ports.slice(2).entries()) {
    start(port);
    await expect.poll(() => isUp(programs.at(-1))).toBe(true);
    programs[index]?.signal("SIGTERM");
    expect(await programs[index]?.exited).toEqual({ code: 0, signal: null });
  }
  const before = runs().length;
  await expect.poll(() => runs().length).toBeGreaterThan(before + 1);

  const found = runs();
  expect(found).toEqual(found.map((_, index) => (found[0] as number) + index * 1_000));
  expect(programs.filter((program) => runsOf(program).length > 0).length).toBeGreaterThan(1);
});
