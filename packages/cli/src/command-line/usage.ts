import { indent } from "@rollcall/core/internal";
import { columns } from "../terminal/text.js";
import { withHelp } from "./arguments.js";
import type { Command, OptionSpec } from "./command.js";

/** What `rollcall <command> --help` prints. */
export function commandUsage(name: string, command: Command): string {
  const { argument, secondArgument, thirdArgument, lastArgument, isArgumentOptional, description, options } = command;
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
