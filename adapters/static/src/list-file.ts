import { DiscoveryError, type InstanceLike, type SessionRequest } from "@rollcall/core";
import { type InstanceCache, ListBudget, spellingCheck } from "@rollcall/core/adapter";
import { looksLikeYaml, readYaml } from "./formats/yaml-list.js";
import { entriesIn, looksLikeJson, parseLines, readJson, someReadable } from "./node-list.js";
import type { StaticFileOptions } from "./options.js";

export interface ListFileOptions extends Pick<StaticFileOptions, "defaultPort" | "format" | "maxBytes"> {
  /** The name of the discovery. */
  readonly name: string;
  readonly file: string;
  /** The instances of the session's last list. */
  readonly cache?: InstanceCache;
}

/** @throws DiscoveryError `MISCONFIGURED` (retryable) */
export async function parseFile(
  text: string,
  options: ListFileOptions,
  report: SessionRequest["report"],
): Promise<InstanceLike[]> {
  const { defaultPort, file, name } = options;
  try {
    const check = spellingCheck(name, report);
    const format = formatOf(text, options);
    const budget = new ListBudget(options.maxBytes);
    if (format === "lines")
      return someReadable(parseLines(text, check, budget, /\.[ct]sv$/i.test(file)), options, report);
    const document = format === "yaml" ? await readYaml(text, budget) : readJson(text, budget);
    return someReadable(entriesIn(document, defaultPort, check, budget), options, report);
  } catch (cause) {
    throw notUsable(options, cause);
  }
}

/** The error for contents that cannot be read. */
export function notUsable({ file, name }: ListFileOptions, cause: unknown): DiscoveryError {
  const message = `${name}: ${file} is not usable: ${(cause as Error).message}`;
  return new DiscoveryError("MISCONFIGURED", message, { adapter: name, retryable: true, cause });
}

/** Whether the writer may not have finished the text. */
export function looksCutOff(text: string, options: ListFileOptions): boolean {
  return formatOf(text, options) === "json" ? !isJson(text, options.maxBytes) : !/[\r\n][^\S\r\n]*$/.test(text);
}

function formatOf(text: string, { file, format = "auto", maxBytes }: ListFileOptions): "json" | "lines" | "yaml" {
  if (format !== "auto") return format;
  if (/\.json$/i.test(file)) return "json";
  const isNamedYaml = /\.ya?ml$/i.test(file);
  if (looksLikeJson(text) && (!isNamedYaml || isJson(text, maxBytes))) return "json";
  return looksLikeYaml(text, isNamedYaml) ? "yaml" : "lines";
}

/** A text that is too large to parse counts as JSON, and is refused when it is read. */
function isJson(text: string, maxBytes: number | undefined): boolean {
  try {
    readJson(text, new ListBudget(maxBytes));
    return true;
  } catch (error) {
    return error instanceof RangeError;
  }
}
