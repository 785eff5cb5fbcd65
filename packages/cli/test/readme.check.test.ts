import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { CERTS_OPTIONS } from "../src/certs/certs-options.js";
import type { OptionSpecs } from "../src/command-line/command.js";
import { DEMO_OPTIONS } from "../src/demo/read-options.js";
import { DISCOVER_OPTIONS } from "../src/discover/discover-command.js";
import { OWN_OPTIONS } from "../src/live/live-commands.js";
import { LIVE_OPTIONS } from "../src/live/live-options.js";
import { runProgram } from "../src/program.js";
import { STORE_OPTIONS } from "../src/store/store-commands.js";
import { MemoryTerminal } from "./support/memory-terminal.js";

const LIVE = /^the state of running nodes/;
/** How the description in package.json names the purpose of each command. */
const TOPICS: Readonly<Record<string, RegExp>> = {
  demo: /^a demo /,
  discover: /^listings /,
  ...Object.fromEntries(Object.keys(OWN_OPTIONS).map((name) => [name, LIVE])),
  store: /^exports of stores/,
  certs: /^certificates/,
};

const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");

describe("the description in package.json", () => {
  it("covers exactly the existing commands", async () => {
    const terminal = new MemoryTerminal();
    await runProgram(["--help"], terminal);
    const commands = [...terminal.out.matchAll(/^ {2}([a-z]+)(?: [a-z]+)? {2}/gm)].map(([, name]) => name);
    const { description } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
    const topics = description.replace("The rollcall command: ", "").split(/, (?:and )?/);
    const wanted = new Set(commands.map((name) => TOPICS[String(name)] ?? /^$/));
    expect(topics).toEqual([...wanted].map((topic) => expect.stringMatching(topic)));
  });
});

describe("the help, to which the README leaves the options", () => {
  const commands: [string, OptionSpecs][] = [
    ["demo", DEMO_OPTIONS],
    ["discover", DISCOVER_OPTIONS],
    ...Object.entries(OWN_OPTIONS).map(([name, own]): [string, OptionSpecs] => [name, { ...own, ...LIVE_OPTIONS }]),
    ...Object.entries(STORE_OPTIONS).map(([name, own]): [string, OptionSpecs] => [`store ${name}`, own]),
    ["certs", CERTS_OPTIONS],
  ];

  it.each(commands)("explains every option of rollcall %s as the command line accepts it", async (command, specs) => {
    const terminal = new MemoryTerminal();
    await runProgram([...command.split(" "), "--help"], terminal);
    const documented = [...terminal.out.matchAll(/^ +(?:(-\w), )?--([\w-]+)(?: (\S+))? {2,}\S/gm)]
      .map(([, short, name, value]) => ({ short, name, value }))
      .filter(({ name }) => name !== "help");
    const options = Object.entries(specs).map(([name, spec]) => ({
      short: spec.short === undefined ? undefined : `-${spec.short}`,
      name,
      value: spec.value,
    }));
    expect(documented).toEqual(options);
  });

  it("has every option that the README names", () => {
    const existing = commands.flatMap(([, specs]) => Object.keys(specs));
    const named = readme.match(/(?<=`[^`\n]*--)[a-z][\w-]*(?=[^`\n]*`)/g) ?? [];
    expect(named).toContain("wait");
    expect(named.filter((name) => ![...existing, "help", "global"].includes(name))).toEqual([]);
  });
});
