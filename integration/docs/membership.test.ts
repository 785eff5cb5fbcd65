import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { freePort } from "../harness/ports.ts";
import type { NodeProcess } from "../harness/processes/node-process.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { exampleModule } from "./support/example-module.ts";

const page = readFileSync(join(REPOSITORY, "docs/production/membership.md"), "utf8");

async function read(program: NodeProcess, count: number): Promise<string[]> {
  const lines: string[] = [];
  while (lines.length < count) lines.push(await program.nextLine());
  return lines;
}

it("the program of the page on membership prints the output of the page, and a third node can join and leave", async () => {
  // In ascending order, as on the page: the lowest address leads.
  const ports = [await freePort(), await freePort(), await freePort()].sort((a, b) => a - b);
  const withPorts = (text: string) => text.replaceAll(/700([123])/g, (_, at: string) => String(ports[Number(at) - 1]));
  const example = exampleModule("production/membership", "staticDiscovery");
  const file = example.replace(/\.ts$/, "-hello.mts");
  writeFileSync(file, withPorts(readFileSync(example, "utf8")));
  const start = (at: number) => startProgram(file, { args: [String(ports[at])] });
  const expected = withPorts(/```text\n(.*?)\n```/s.exec(page)?.[1] ?? "").split("\n");
  expect(expected).toHaveLength(3);

  const [first, second] = [start(0), start(1)];
  expect(await read(first, 3)).toEqual(expected);
  expect(await read(second, 3)).toEqual([`127.0.0.1:${ports[0]} is joining`, ...expected.slice(1)]);

  const third = start(2);
  const changes = (...statuses: string[]) => statuses.map((status) => `127.0.0.1:${ports[2]} is ${status}`);
  expect(await read(first, 2)).toEqual(changes("joining", "up"));
  expect(await third.kill("SIGINT")).toEqual({ code: 0, signal: null });
  expect(await read(first, 3)).toEqual(changes("leaving", "down", "removed"));
});
