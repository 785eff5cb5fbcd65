import { readFileSync } from "node:fs";
import { nearestNames } from "@rollcall/core";
import { certsCommand } from "./certs/certs-command.js";
import { quoted, readOptions } from "./command-line/arguments.js";
import { type Command, UsageError } from "./command-line/command.js";
import { commandUsage, programUsage } from "./command-line/usage.js";
import { demoCommand } from "./demo/demo-command.js";
import { discoverCommand } from "./discover/discover-command.js";
import { LIVE_COMMANDS } from "./live/live-commands.js";
import { STORE_COMMANDS } from "./store/store-commands.js";
import type { Terminal } from "./terminal/terminal.js";

const COMMANDS: readonly Command[] = [demoCommand, discoverCommand, ...LIVE_COMMANDS, ...STORE_COMMANDS, certsCommand];

/**
 * Runs the `rollcall` command.
 *
 * @param args the arguments after the program name
 * @returns the exit code: 0 on success, 1 on failure, 2 for invalid arguments, 128 plus the number of a signal that
 * ended the command
 */
export async function runProgram(
  args: readonly string[],
  terminal: Terminal,
  commands: readonly Command[] = COMMANDS,
): Promise<number> {
  const { stdout, stderr } = terminal;
  const [name] = args;
  if (asksForHelp(name)) {
    stdout.write(programUsage(commands));
    return 0;
  }
  if (name === "--version" || name === "-v") {
    stdout.write(`${version()}\n`);
    return 0;
  }
  const command = commands.find((each) => each.name.split(" ").every((word, at) => word === args[at]));
  if (command === undefined) {
    const group = commands.filter((each) => each.name.startsWith(`${name} `));
    const [typed, choices] = group.length > 0 ? [args[1], group] : [name, commands];
    if (asksForHelp(typed)) {
      stdout.write(programUsage(choices));
      return 0;
    }
    const words = choices.map((each) => each.name.split(" ")[group.length > 0 ? 1 : 0] as string);
    const problem = typed === undefined ? "" : `rollcall: ${unknown(typed, words)}\n\n`;
    stderr.write(`${problem}${programUsage(choices)}`);
    return 2;
  }
  const rest = args.slice(command.name.split(" ").length);
  try {
    const required = [command.argument, command.secondArgument, command.thirdArgument];
    const values = readOptions(rest, command.options, ...required, command.lastArgument);
    if (values.help === true) {
      stdout.write(commandUsage(command));
      if (command.moreHelp) stdout.write(`\n${await command.moreHelp()}`);
      return 0;
    }
    const missing = required.find((each) => each !== undefined && !values[each]);
    if (missing !== undefined && !command.isArgumentOptional) throw new UsageError(`missing argument: <${missing}>`);
    return await command.run(values, terminal);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    stderr.write(`rollcall ${command.name}: ${error.message}\nSee rollcall ${command.name} --help.\n`);
    return 2;
  }
}

function asksForHelp(argument: string | undefined): boolean {
  return argument === "--help" || argument === "-h" || argument === "help";
}

function unknown(name: string, names: readonly string[]): string {
  if (name.startsWith("-")) return `unknown option ${name}`;
  const [nearest] = nearestNames(name, names);
  return `unknown command ${quoted(name)}${nearest === undefined ? "" : `; did you mean ${nearest}?`}`;
}

function version(): string {
  const manifest = readFileSync(new URL("../package.json", import.meta.url), "utf8");
  return (JSON.parse(manifest) as { version: string }).version;
}
