import type { Terminal } from "../terminal/terminal.js";

/** An option for `util.parseArgs`, with its help text. */
export interface OptionSpec {
  readonly type: "boolean" | "string";
  /** One letter. */
  readonly short?: string;
  /** The placeholder for the value in the help text, such as `N` or `mdns|file`. */
  readonly value?: string;
  readonly help: string;
}

export type OptionSpecs = Readonly<Record<string, OptionSpec>>;

/** The options on the command line, by name. The argument of the command is among them, by its own name. */
export type OptionValues = Readonly<Record<string, string | boolean | undefined>>;

/** An entry in the list of commands. */
export interface ListedCommand {
  /** One word, or two for a command of a group, such as `store export`. */
  readonly name: string;
  /** One line, for the list of commands. */
  readonly summary: string;
  load(): Promise<Command>;
}

export interface Command {
  /** The text above the options in the command's help. */
  readonly description: string;
  /** The end of the help, if it depends on what is installed. */
  moreHelp?(): Promise<string>;
  /** The name of the command's argument, if it takes one. */
  readonly argument?: string;
  /** The name of a second one. */
  readonly secondArgument?: string;
  /** The name of a third argument, which is required, too. */
  readonly thirdArgument?: string;
  /** The name of an optional argument after the required ones. */
  readonly lastArgument?: string;
  /** Whether the command also works without its argument. */
  readonly isArgumentOptional?: boolean;
  /** Without `help`, which is added to every command. */
  readonly options: OptionSpecs;
  /**
   * @returns the exit code: 0 on success, 1 on failure
   * @throws UsageError for invalid options
   */
  run(values: OptionValues, terminal: Terminal): Promise<number>;
}

/** Invalid arguments. The program prints the message and exits with code 2. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}
