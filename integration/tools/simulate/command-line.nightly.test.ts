import { fileURLToPath } from "node:url";
import { describeStory } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { runTool } from "../../harness/processes/run-tool.ts";
import { parseRange, parseSeeds } from "./lib/seed-range.ts";

const MAIN = fileURLToPath(new URL("main.ts", import.meta.url));
const run = (args: string[], interruptAt?: RegExp) => runTool(MAIN, args, interruptAt);

describe("npm run simulate", () => {
  it("runs one seed twice and prints the result", async () => {
    const { code, stdout } = await run(["--seed", "3"]);
    expect(stdout).toMatch(/Seed 3 \(.*\): all invariants held\./);
    expect(stdout).toMatch(/Trace [0-9a-f]{16}, equal in two runs\./);
    expect(code).toBe(0);
  });

  it("runs a range of seeds in two processes and prints a summary", async () => {
    const { code, stdout } = await run(["--seeds", "11-20", "--nodes", "3-4", "--steps", "8", "--twice", "5"]);
    expect(stdout).toMatch(/^10 scenarios, /m);
    expect(stdout).toContain("All invariants held.");
    expect(code).toBe(0);
  });

  it("runs only the scenarios that match --about", async () => {
    const { code, stdout } = await run(["--seeds", "40", "--about", "first start", "--steps", "5"]);
    const count = Array.from({ length: 40 }, (_, index) => describeStory(index + 1)).filter((about) => {
      return about.includes("first start");
    }).length;
    expect(stdout).toMatch(new RegExp(`^${count} scenarios, `, "m"));
    expect(code).toBe(0);
  });

  it("runs a scenario with misbehaving programs twice, with the same trace", async () => {
    const { code, stdout } = await run(["--misbehaving", "--seed", "19", "--shards", "8"]);
    expect(stdout).toMatch(/Seed 19 \(5 nodes, leaseMajority; join, .*\): all invariants held\./);
    expect(stdout).toMatch(/Trace [0-9a-f]{16}, equal in two runs\./);
    expect(code).toBe(0);
  });

  it("lists example scenarios if none matches --about", async () => {
    const { code, stderr } = await run(["--seeds", "9", "--about", "second start"]);
    expect(stderr).toMatch(/No scenario of these seeds matches "second start".*\n.* nodes/);
    expect(code).toBe(2);
  });

  it("prints its results so far after Ctrl-C, and ends all its processes", async () => {
    const { code, stdout } = await run(["--seeds", "1000000"], /with 2 processes/);
    expect(stdout).toMatch(/Interrupted: \d+ seeds did not run\./);
    expect(code).toBe(130);
  });

  it.each([
    [["--seeds", "many"], "--seeds takes a number"],
    [["--seeds", "9-5"], "--seeds takes a number"],
    [["--nodes", "1-5"], "--nodes takes numbers from 2"],
    [["--seed", "1-5"], "--seed takes one number"],
    [["--misbehaving", "--planned"], "--misbehaving excludes --planned"],
    [["--stored", "--misbehaving"], "--stored excludes --misbehaving"],
    [["--workers", "0"], "--workers takes a number"],
  ])("rejects the arguments %j and prints the usage", async (args, complaint) => {
    const { code, stderr } = await run(args);
    expect(stderr).toContain(complaint);
    expect(stderr).toContain("npm run simulate -- [options]");
    expect(code).toBe(2);
  });

  it("prints the options with --help", async () => {
    const { code, stdout } = await run(["--help"]);
    expect(stdout).toContain("--seeds 2000");
    expect(code).toBe(0);
  });
});

describe("arguments with ranges of numbers", () => {
  it("are parsed as inclusive ranges", () => {
    expect(parseSeeds("2000")).toEqual({ first: 1, last: 2_000 });
    expect(parseSeeds("7-7")).toEqual({ first: 7, last: 7 });
    expect(parseSeeds("501-700")).toEqual({ first: 501, last: 700 });
    expect(parseRange("--nodes", "5-9")).toEqual({ least: 5, most: 9 });
    expect(parseRange("--nodes", "100")).toEqual({ least: 100, most: 100 });
  });
});
