import type { InstanceLike } from "@rollcall/core";
import {
  ADAPTER_RULES,
  type AdapterOptions,
  isVisibleText,
  millisecondsRule,
  type OptionRules,
  optionRule,
  readOptions,
} from "@rollcall/core/adapter";

/** Options of `execDiscovery`. */
export interface ExecDiscoveryOptions extends AdapterOptions {
  /**
   * The command that prints the nodes: the program, and then one element for each argument. No shell reads the
   * elements, so they need no quotes.
   */
  readonly command: readonly string[];
  /**
   * Reads output in your own format: it turns the standard output into instances or `host:port` strings. It should
   * throw for output that it does not understand. Default: reads addresses separated by white space or commas, a JSON
   * array of instances and strings, or Prometheus' `file_sd` format.
   */
  readonly parse?: ((output: string) => Iterable<InstanceLike> | PromiseLike<Iterable<InstanceLike>>) | undefined;
  /**
   * Format that the output must have. `auto` accepts addresses or JSON, and takes empty output for an empty listing.
   * `json` refuses all output but JSON, even empty output. The option has no effect with `parse`. Default `auto`.
   */
  readonly format?: "auto" | "json" | undefined;
  /** Port for the entries that have no port of their own. Default: none, so every entry needs a port. */
  readonly defaultPort?: number | undefined;
  /**
   * Environment variables that the command gets in addition to those of this process. The value `undefined` removes a
   * variable. Default: none.
   */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** Working directory of the command. Default: the working directory of this process. */
  readonly cwd?: string | undefined;
  /** Time between the end of one run and the next, in milliseconds. Default 15,000. */
  readonly pollMs?: number | undefined;
  /**
   * Timeout for one run, in milliseconds. After it, the command is killed. `parse` gets another 3 s. Default 20,000.
   */
  readonly timeoutMs?: number | undefined;
  /** Maximum size of the standard output, in bytes. A command that prints more is killed. Default 16,777,216. */
  readonly maxBytes?: number | undefined;
}

/** The defaults of `execDiscovery`. */
export const EXEC_DEFAULTS = Object.freeze({
  format: "auto" as const,
  pollMs: 15_000,
  timeoutMs: 20_000,
  maxBytes: 16 * 2 ** 20,
});

export type CompleteOptions = ExecDiscoveryOptions & Readonly<Record<"maxBytes" | "pollMs" | "timeoutMs", number>>;

const isArgument = (value: unknown) => typeof value === "string" && !value.includes("\0");

const RULES: OptionRules<ExecDiscoveryOptions> = {
  ...ADAPTER_RULES,
  command: {
    what: 'an array of strings, the program and its arguments, such as ["tailscale", "status", "--json"]',
    holds: (value) => Array.isArray(value) && isVisibleText(value[0]) && value.every(isArgument),
    isRequired: true,
    isSecret: true,
  },
  parse: optionRule.callable,
  format: optionRule.oneOf("auto", "json"),
  defaultPort: optionRule.port,
  env: {
    what: "an object of strings",
    holds: (env) => Object(env) === env && Object.values(Object(env)).every((value) => isArgument(value ?? "")),
    isSecret: true,
  },
  cwd: { what: "a path", holds: (path) => isVisibleText(path) && isArgument(path) },
  pollMs: millisecondsRule(10),
  timeoutMs: millisecondsRule(1),
  maxBytes: optionRule.whole(1, 2 ** 28),
};

/** @throws DiscoveryError `INVALID_OPTION` */
export function readExecOptions(given: ExecDiscoveryOptions): CompleteOptions {
  const options = readOptions("execDiscovery", given, RULES, EXEC_DEFAULTS);
  return { ...options, command: [...options.command] } as CompleteOptions;
}
