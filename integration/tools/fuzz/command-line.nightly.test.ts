import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { runTool } from "../../harness/processes/run-tool.ts";

const MAIN = fileURLToPath(new URL("main.ts", import.meta.url));
const run = (args: string[], interruptAt?: RegExp) => runTool(MAIN, args, interruptAt);

describe("npm run fuzz", () => {
  it("runs one target with the given number of inputs and reports the branches reached", async () => {
    const { code, stdout, stderr } = await run(["gossip", "--runs", "2000", "--seed", "7"]);
    expect(stderr).toBe("");
    expect(stdout).toMatch(/^gossip: 2000 inputs in .* branches \(\d+ %\)/m);
    expect(stdout).toContain("refused ");
    expect(code).toBe(0);
  });

  it("replays one input and prints its outcome", async () => {
    const file = fileURLToPath(new URL("findings/gossip/status-that-every-array-has.bin", import.meta.url));
    const { code, stdout } = await run(["gossip", "--replay", file]);
    expect(stdout).toBe("gossip, 62 bytes: refused\n");
    expect(code).toBe(0);
  });

  it("prints its results so far after Ctrl-C", async () => {
    const { code, stdout } = await run(["frames", "gossip", "--seconds", "100000"], /frames: running/);
    expect(code).toBe(130);
    expect(stdout).not.toContain("gossip:");
  });

  it.each([
    [["everything"], "There is no target everything"],
    [["toString"], "There is no target toString"],
    [["--seconds", "soon"], "--seconds takes a whole number"],
    [["--seconds", "5", "--runs", "5"], "not both"],
    [["--replay", "x"], "--replay takes one target"],
    [["gossip", "--replay", "no-such-file"], "no-such-file"],
    [["--fast"], "--fast"],
  ])("rejects the arguments %j and prints the usage", async (args, complaint) => {
    const { code, stderr } = await run(args);
    expect(stderr).toContain(complaint);
    expect(stderr).toContain("npm run fuzz -- [target …] [options]");
    expect(code).toBe(2);
  });

  it("prints the options and all targets with --help", async () => {
    const { code, stdout } = await run(["--help"]);
    expect(stdout).toContain("--seconds 600");
    expect(stdout).toMatch(/^ {2}gossip +gossip between members$/m);
    expect(code).toBe(0);
  });
});
