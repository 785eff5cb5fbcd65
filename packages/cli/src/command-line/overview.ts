/** What the program says about itself. This file imports no package, so that `--help` and `--version` load none. */
import { readFileSync } from "node:fs";
import type { ListedCommand } from "./command.js";

/** The output for a first argument that asks for the help or the version. Undefined for any other argument. */
export function overviewFor(argument: string | undefined, commands: readonly ListedCommand[]): string | undefined {
  if (asksForHelp(argument)) return programUsage(commands);
  return argument === "--version" || argument === "-v" ? `${version()}\n` : undefined;
}

export function asksForHelp(argument: string | undefined): boolean {
  return argument === "--help" || argument === "-h" || argument === "help";
}

/** What `rollcall --help` prints. */
export function programUsage(commands: readonly ListedCommand[]): string {
  const width = Math.max(...commands.map(({ name }) => name.length));
  return `Usage: rollcall <command> [options]

Commands:
${commands.map(({ name, summary }) => `  ${name.padEnd(width)}  ${summary}`).join("\n")}

Options:
  -h, --help     Print this help; after a command, the help for that command.
  -v, --version  Print the version.
`;
}

function version(): string {
  const manifest = readFileSync(new URL("../../package.json", import.meta.url), "utf8");
  return (JSON.parse(manifest) as { version: string }).version;
}
