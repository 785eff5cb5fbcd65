import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type { Command, OptionValues } from "../src/command-line/command.js";
import { UsageError } from "../src/command-line/command.js";
import { runProgram } from "../src/program.js";
import { MemoryTerminal } from "./support/memory-terminal.js";

/** A command that records its options. */
class Greet implements Command {
  readonly description = "Says hello to a person.";
  readonly options = {
    whom: { type: "string", short: "w", value: "NAME", help: "To whom." },
    loud: { type: "boolean", short: "l", help: "Loudly." },
  } as const;
  values: OptionValues | undefined;

  async run(values: OptionValues): Promise<number> {
    this.values = values;
    if (values.whom === "invalid") throw new UsageError("the name is invalid");
    if (values.whom === "crash") throw new TypeError("a bug");
    return values.loud === true ? 1 : 0;
  }
}

async function call(...args: string[]) {
  const terminal = new MemoryTerminal();
  const greet = new Greet();
  const code = await runProgram(args, terminal, [{ name: "greet", summary: "Says hello.", load: async () => greet }]);
  return { code, values: greet.values, out: terminal.out, err: terminal.err };
}

describe("the program", () => {
  it("passes the options to the command and returns its exit code", async () => {
    expect(await call("greet", "--whom", "Ada", "-l")).toMatchObject({
      code: 1,
      values: { whom: "Ada", loud: true },
      out: "",
      err: "",
    });
    expect(await call("greet", "-wAda")).toMatchObject({ code: 0, values: { whom: "Ada" } });
    expect(await call("greet", "--whom=--loud")).toMatchObject({ code: 0, values: { whom: "--loud" } });
  });

  it.each([["--help"], ["-h"], ["help"]])("lists the commands with %s", async (flag) => {
    const { code, out, err } = await call(flag);
    expect({ code, err }).toEqual({ code: 0, err: "" });
    expect(out).toMatch(/^Usage: rollcall <command>/);
    expect(out).toContain("greet  Says hello.");
  });

  it.each([["--help"], ["-h"]])("prints a command's help with %s without running the command", async (flag) => {
    const { code, out, err, values } = await call("greet", "--loud", flag);
    expect({ code, err, values }).toEqual({ code: 0, err: "", values: undefined });
    expect(out).toMatch(/^Usage: rollcall greet \[options\]\n\nSays hello to a person\./);
    expect(out).toMatch(/-w, --whom NAME {2}To whom\.\n {2}-l, --loud {7}Loudly\.\n {2}-h, --help/);
  });

  it("prints its version with --version", async () => {
    const { version } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
    expect(await call("--version")).toMatchObject({ code: 0, out: `${version}\n` });
  });

  it("prints its usage to stderr and exits with code 2 without a command", async () => {
    const { code, out, err } = await call();
    expect({ code, out }).toEqual({ code: 2, out: "" });
    expect(err).toMatch(/^Usage: rollcall/);
  });

  it.each([
    [["gret"], 'unknown command "gret"; did you mean greet?'],
    [["unheard-of"], 'unknown command "unheard-of"\n'],
    [["--loud"], "unknown option --loud"],
    [["greet", "--constructor"], "unknown option --constructor"],
    [["greet", "--whon", "Ada"], "unknown option --whon; did you mean --whom?"],
    [["greet", "--who", "Ada"], "unknown option --who; did you mean --whom?"],
    [["greet", "--entirely-else"], "unknown option --entirely-else\n"],
    [["greet", "-x"], "unknown option -x\n"],
    [["greet", "--whom"], "missing value: --whom NAME"],
    [["greet", "--whom="], "missing value: --whom NAME"],
    [["greet", "--loud=yes"], "--loud takes no value"],
    [["greet", "Ada"], 'unexpected argument "Ada"'],
    [["greet", "--", "Ada"], 'unexpected argument "Ada"'],
    [["greet", "--whom", "invalid"], "the name is invalid"],
  ])("rejects the arguments %j with code 2 and the reason", async (args, why) => {
    const { code, out, err } = await call(...args);
    expect({ code, out }).toEqual({ code: 2, out: "" });
    expect(err).toContain(why);
  });

  it.each([
    [["store", "--help"], 0, /Commands:\n {2}store export .*\n {2}store import .*\n {2}store rename .*\n\n/],
    [["store", "rename", "--help"], 0, /^Usage: rollcall store rename \[where\]/],
    [["store"], 2, /^Usage: .*Commands:\n {2}store export/s],
    [["store", "exprot"], 2, /did you mean export\?/],
    [["stor", "export"], 2, /did you mean store\?/],
  ])("leads from %j to the commands of the group", async (args, code, text) => {
    const terminal = new MemoryTerminal();
    expect(await runProgram(args, terminal)).toBe(code);
    expect(code === 0 ? terminal.out : terminal.err).toMatch(text);
  });

  it("does not report a bug in a command as invalid arguments", async () => {
    await expect(call("greet", "--whom", "crash")).rejects.toThrow("a bug");
  });
});
