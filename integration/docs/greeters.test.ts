import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { freePort } from "../harness/ports.ts";
import type { NodeProcess } from "../harness/processes/node-process.ts";
import { startProgram } from "../harness/processes/start-program.ts";

const page = readFileSync(join(REPOSITORY, "docs/actors/basics.md"), "utf8");

/** Saves the program with the greeters under its name, with free ports instead of those on the page. */
function savedProgram(name: string, ports: readonly number[]): string {
  const example = examplesIn(page).find(({ code }) => code.includes("receptionKey<Greeter>"));
  if (example === undefined) throw new Error(`The page has no program ${name}.`);
  const folder = join(REPOSITORY, "integration/.cache/guide");
  mkdirSync(folder, { recursive: true });
  const file = join(folder, name);
  writeFileSync(file, withPorts(example.code, ports));
  return file;
}

const withPorts = (text: string, ports: readonly number[]) =>
  text.replaceAll(/700([123])/g, (_, number: string) => String(ports[Number(number) - 1]));

/** The lines of the output block that starts with `beginning`. */
function shown(beginning: string, ports: readonly number[]): string[] {
  const block = page.split("```").find((text) => text.startsWith(`text\n${beginning}`)) ?? "";
  return withPorts(block.slice("text\n".length), ports).trim().split("\n");
}

async function read(program: NodeProcess, lines: number): Promise<string[]> {
  const read: string[] = [];
  while (read.length < lines) read.push(await program.nextLine());
  return read;
}

it("the greeters of the page on actors print the output that the page shows for the third terminal", async () => {
  const ports = [await freePort(), await freePort(), await freePort()];
  const file = savedProgram("greet.mts", ports);
  const others = ports.slice(0, 2).map((port) => startProgram(file, { args: [String(port)] }));
  await Promise.all(others.map((program) => program.nextLine()));
  const third = startProgram(file, { args: [String(ports[2])] });
  expect((await read(third, 3)).sort()).toEqual(shown("$ node greet.mts", ports).slice(1).sort());
});
