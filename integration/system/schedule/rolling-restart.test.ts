import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { eventually } from "../cluster/support/eventually.ts";
import { Program } from "../cluster/support/program.ts";

const PROGRAM = fileURLToPath(new URL("programs/job-node.ts", import.meta.url));

it("a job of every second runs once each second while all processes are replaced", async () => {
  const ports = await Promise.all(Array.from({ length: 4 }, freePort));
  const programs: Program[] = [];
  const start = (port: number) => {
    const contacts = ports.filter((other) => other !== port).map((other) => `127.0.0.1:${other}`);
    programs.push(Program.start(PROGRAM, { args: [String(port), ...contacts] }));
  };
  const isUp = (program: Program | undefined) => program?.stdout.includes("up");
  const runsOf = ({ stdout }: Program) => [...stdout.matchAll(/^\d+$/gm)].map(([time]) => Number(time));
  const runs = () => programs.flatMap(runsOf).sort((a, b) => a - b);

  for (const port of ports.slice(0, 2)) start(port);
  await eventually(() => runs().length).toBeGreaterThan(1);
  for (const [index, port] of ports.slice(2).entries()) {
    start(port);
    await eventually(() => isUp(programs.at(-1))).toBe(true);
    programs[index]?.kill("SIGTERM");
    expect(await programs[index]?.exited).toEqual({ code: 0, signal: null });
  }
  const before = runs().length;
  await eventually(() => runs().length).toBeGreaterThan(before + 1);

  const found = runs();
  expect(found).toEqual(found.map((_, index) => (found[0] as number) + index * 1_000));
  expect(programs.filter((program) => runsOf(program).length > 0).length).toBeGreaterThan(1);
});
