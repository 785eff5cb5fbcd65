import { dirname } from "node:path";
import {
  checkOptionNames,
  checkUnusedParts,
  isPort,
  isVisibleText,
  type OptionRule,
  type OptionRules,
  optionRule,
  readOptions,
  requireOption,
  strayCharactersOf,
} from "@rollcall/core/adapter";

/** Options for a list of nodes in the program. */
export interface StaticListOptions {
  /** Port for the entries that have no port of their own. Default: none, so every entry needs a port. */
  readonly defaultPort?: number;
}

/** Options for a list of nodes in a file. */
export interface StaticFileOptions extends StaticListOptions {
  /**
   * Path of the file that lists the nodes, or a pattern with a `*` in its last part. A relative path starts at the
   * working directory that the process has when it creates the discovery.
   */
  readonly file: string;
  /**
   * Format of the file. `lines`: `host:port` strings, one per line or separated by commas, or a table; `#` begins a
   * comment. `json` and `yaml`: an array of strings, instances and target groups of Prometheus, or an object with such
   * an array under `instances`. `auto` decides by the name and the content of the file. Default `auto`.
   */
  readonly format?: "auto" | "json" | "lines" | "yaml";
  /**
   * Interval at which the file is read even if no change was reported, in milliseconds. The operating system reports
   * most changes at once, but not those in network file systems or behind links to other directories. Default 5,000.
   */
  readonly pollMs?: number;
  /**
   * Time for which a changed file must stay the same before it is used, in milliseconds. This keeps a half-written file
   * out of the listing. If the file looks truncated, the adapter waits ten times as long. Default 100.
   */
  readonly settleMs?: number;
  /** Maximum size of the file, or of all files of a pattern together, in bytes. Default 16,777,216. */
  readonly maxBytes?: number;
}

/** Options for a list of nodes in an environment variable. */
export interface StaticEnvOptions extends StaticListOptions {
  /**
   * Name of the environment variable that lists the nodes. Its value is JSON as in a file, or `host:port` strings
   * separated by commas, semicolons or spaces. Each lookup and each new subscription reads it.
   */
  readonly env: string;
}

/** What an option is when it is not given; durations in milliseconds. */
export const STATIC_DEFAULTS = Object.freeze({
  format: "auto",
  pollMs: 5000,
  settleMs: 100,
  maxBytes: 16_777_216,
} as const);

const OWNER = "staticDiscovery";
const DURATION: OptionRule = {
  what: "a number of milliseconds above 0",
  holds: (value) => Number.isFinite(value) && (value as number) > 0,
};
const RULES: OptionRules<StaticFileOptions & StaticEnvOptions> = {
  file: { what: "a path", holds: isVisibleText },
  env: { what: "the name of a variable", holds: (name) => isVisibleText(name) && !name.includes("=") },
  defaultPort: optionRule.port,
  format: optionRule.oneOf("auto", "json", "lines", "yaml"),
  pollMs: DURATION,
  settleMs: DURATION,
  maxBytes: optionRule.whole(1, 2 ** 28),
};

/** @throws DiscoveryError `INVALID_OPTION` naming the option */
export function checkListOptions(options: StaticListOptions): void {
  // Accept the options that tune the reading of a file, too. They have no effect on a list.
  checkOptionNames(OWNER, options, Object.keys(RULES));
  const { defaultPort } = options;
  requireOption(OWNER, "defaultPort", defaultPort === undefined || isPort(defaultPort), RULES.defaultPort.what);
  const sources = ["file", "env"].filter((name) => Object(options)[name] !== undefined);
  checkUnusedParts(
    "static",
    sources.map((name) => ({ part: `the option ${name} beside a list`, topic: "place" })),
    {
      place: {
        does: "uses only the list",
        advice: "To keep the present nodes, remove the option. Otherwise remove the list",
      },
    },
  );
}

/** @throws DiscoveryError `INVALID_OPTION` naming the option */
export function checkSourceOptions(options: Partial<StaticFileOptions & StaticEnvOptions>): void {
  const { file, env, ...others } = readOptions(OWNER, options, RULES, {});
  requireOption(OWNER, "file or env", (file === undefined) !== (env === undefined), "given, and not both");
  requireOption(OWNER, "file", !dirname(file ?? "").includes("*"), "a path with * only in its last part");
  for (const option of ["format", "pollMs", "settleMs", "maxBytes"] as const) {
    const fits = env === undefined || others[option] === undefined;
    requireOption(OWNER, option, fits, "left out with env: it is about files");
  }
  // A missing file is an error, but a pattern that matches no file only gives an empty listing.
  const stray = file?.includes("*") ? strayCharactersOf(file) : undefined;
  const what = `a pattern without ${stray} around it, because only files with such names would match. Remove the ${stray}`;
  requireOption(OWNER, "file", stray === undefined, what);
}
