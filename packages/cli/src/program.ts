import { nearestNames } from "@rollcall/core/internal";
import { quoted, readOptions } from "./command-line/arguments.js";
import { type ListedCommand, UsageError } from "./command-line/command.js";
import { asksForHelp, overviewFor, programUsage } from "./command-line/overview.js";
import { commandUsage } from "./command-line/usage.js";
import { COMMANDS } from "./commands.js";
import type { Terminal } from "./terminal/terminal.js";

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
  commands: readonly ListedCommand[] = COMMANDS,
): Promise<number> {
  const { stdout, stderr } = terminal;
  const [name] = args;
  const overview = overviewFor(name, commands);
  if (overview !== undefined) {
    stdout.write(overview);
    return 0;
  }
  const listed = commands.find((each) => each.name.split(" ").every((word, at) => word === args[at]));
  if (listed === undefined) {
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
  const command = await listed.load();
  const rest = args.slice(listed.name.split(" ").length);
  try {
    const required = [command.argument, command.secondArgument, command.thirdArgument];
    const values = readOptions(rest, command.options, ...required, command.lastArgument);
    if (values.help === true) {
      stdout.write(commandUsage(listed.name, command));
      if (command.moreHelp) stdout.write(`\n${await command.moreHelp()}`);
      return 0;
    }
    const missing = required.find((each) => each !== undefined && !values[each]);
    if (missing !== undefined && !command.isArgumentOptional) throw new UsageError(`missing argument: <${missing}>`);
    return await command.run(values, terminal);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    stderr.write(`rollcall ${listed.name}: ${error.message}\nSee rollcall ${listed.name} --help.\n`);
    return 2;
  }
}

function unknown(name: string, names: readonly string[]): string {
  if (name.startsWith("-")) return `unknown option ${name}`;
  const [nearest] = nearestNames(name, names);
  return `unknown command ${quoted(name)}${nearest === undefined ? "" : `; did you mean ${nearest}?`}`;
}
