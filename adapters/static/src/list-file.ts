import { DiscoveryError, type InstanceLike, type SessionRequest } from "@rollcall/core";
import { spellingCheck } from "@rollcall/core/adapter";
import { entriesIn, looksLikeJson, parseJson, parseLines, readJson, someReadable } from "./node-list.js";
import type { StaticFileOptions } from "./options.js";
import { looksLikeYaml, readYaml } from "./yaml-list.js";

export interface ListFileOptions extends Pick<StaticFileOptions, "defaultPort" | "format"> {
  /** The name of the discovery. */
  readonly name: string;
  readonly file: string;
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
    if (format === "yaml") return someReadable(entriesIn(await readYaml(text), defaultPort, check), options, report);
    return someReadable(
      format === "json" ? parseJson(text, defaultPort, check) : parseLines(text, check),
      options,
      report,
    );
  } catch (cause) {
    const message = `${name}: ${file} is not usable: ${(cause as Error).message}`;
    throw new DiscoveryError("MISCONFIGURED", message, { adapter: name, retryable: true, cause });
  }
}

/** Whether the writer may not have finished the text. */
export function looksCutOff(text: string, options: ListFileOptions): boolean {
  return formatOf(text, options) === "json" ? !isJson(text) : !/[\r\n]\s*$/.test(text);
}

function formatOf(text: string, { file, format = "auto" }: ListFileOptions): "json" | "lines" | "yaml" {
  if (format !== "auto") return format;
  if (/\.json$/i.test(file)) return "json";
  const isNamedYaml = /\.ya?ml$/i.test(file);
  if (looksLikeJson(text) && (!isNamedYaml || isJson(text))) return "json";
  return looksLikeYaml(text, isNamedYaml) ? "yaml" : "lines";
}

function isJson(text: string): boolean {
  try {
    readJson(text);
    return true;
  } catch {
    return false;
  }
}
