import { isDiscoveryError } from "@rollcall/core";
import { type OptionValues, UsageError } from "../command-line/command.js";
import { describe } from "../discover/listing-output.js";
import { Interruption } from "../terminal/interruption.js";
import { type Palette, paletteFor, type Terminal } from "../terminal/terminal.js";
import { allPrintable, printable } from "../terminal/text.js";
import { findNode } from "./connection/find-node.js";
import { EXIT_CODES, LiveFailure } from "./connection/live-failure.js";
import { ManagementClient } from "./connection/management-client.js";
import { type LiveOptions, readLiveOptions } from "./live-options.js";

/** The width of output that is not a terminal. */
const COLUMNS = 80;

/** What a command for a live node works with. */
export class LiveSession {
  readonly options: LiveOptions;
  readonly terminal: Terminal;
  readonly paint: Palette;
  /** Aborts at Ctrl-C. */
  readonly signal: AbortSignal;
  readonly #command: string;

  constructor(command: string, options: LiveOptions, terminal: Terminal, signal: AbortSignal) {
    this.#command = command;
    this.options = options;
    this.terminal = terminal;
    this.paint = paletteFor(terminal.stdout, terminal.env);
    this.signal = signal;
  }

  get columns(): number {
    return this.terminal.stdout.columns || COLUMNS;
  }

  /** @throws LiveFailure if a discovery has to find the node, and none is found */
  async connect(): Promise<ManagementClient> {
    const { node, proxyLogin, token } = this.options;
    const { signal } = this;
    const report = (problem: Parameters<typeof describe>[0]) => this.complain(describe(problem));
    const url = node instanceof URL ? node : await findNode({ ...node, report, signal });
    return new ManagementClient(url, { token, proxyLogin, signal });
  }

  /**
   * Prints a report: as JSON, or as the text that `format` makes of it. The names of users in it cannot contain control
   * characters then.
   */
  print<Report extends object>(report: Report, format: (report: Report) => string): void {
    // JSON leaves some control characters as they are.
    const text = this.options.json ? printable(JSON.stringify(report)) : format(allPrintable(report));
    this.terminal.stdout.write(`${text}\n`);
  }

  complain(text: string): void {
    this.terminal.stderr.write(`rollcall ${this.#command}: ${printable(text)}\n`);
  }
}

/** What a command for a live node does. Returns its exit code. */
export type LiveWork = (session: LiveSession, values: OptionValues) => Promise<number>;

/** Runs a command for a live node, and prints why it fails. @throws UsageError */
export async function runLive(command: string, work: LiveWork, values: OptionValues, terminal: Terminal) {
  const options = readLiveOptions(values, terminal.env);
  using interruption = new Interruption();
  const session = new LiveSession(command, options, terminal, interruption.signal);
  try {
    return await work(session, values);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    if (interruption.signal.aborted) return interruption.exitCode;
    if (error instanceof LiveFailure) {
      session.complain(error.message);
      return error.exitCode;
    }
    if (!isDiscoveryError(error) && options.node instanceof URL) throw error;
    // The adapter is not installed, or a module of the user fails.
    session.complain((error as Error).message);
    return EXIT_CODES.unknown;
  }
}
