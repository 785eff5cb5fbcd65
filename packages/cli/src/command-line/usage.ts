import { indent } from "@rollcall/core/internal";
import { columns } from "../terminal/text.js";
import { withHelp } from "./arguments.js";
import type { Command, OptionSpec } from "./command.js";

/** What `rollcall --help` prints. */
export function programUsage(commands: readonly Command[]): string {
  const list = columns(commands.map(({ name, summary }) => [name, summary])).join("\n");
  return `Usage: rollcall <command> [options]

Commands:
${indent(list, "  ")}

Options:
  -h, --help     Print this help; after a command, the help for that command.
  -v, --version  Print the version.
`;
}

/** What `rollcall <command> --help` prints. */
export function commandUsage(command: Command): string {
  const { name, argument, secondArgument, thirdArgument, lastArgument, isArgumentOptional, description, options } =
    command;
  const list = columns(Object.entries(withHelp(options)).map(([option, spec]) => [forms(option, spec), spec.help]));
  const required = [argument, secondArgument, thirdArgument].map((each) => (each ? ` <${each}>` : "")).join("");
  const place = isArgumentOptional ? ` [${argument}]` : `${required}${lastArgument ? ` [${lastArgument}]` : ""}`;
  return `Usage: rollcall ${name}${argument === undefined ? "" : place} [options]

${description}

Options:
${indent(list.join("\n"), "  ")}
`;
}

function forms(option: string, { short, value }: OptionSpec): string {
  return `${short === undefined ? "    " : `-${short}, `}--${option}${value === undefined ? "" : ` ${value}`}`;
}
