import { DiscoveryError, type InstanceLike, isIPv6, normalizeListing } from "@rollcall/core";
import { type EntryCheck, entryReader } from "@rollcall/core/adapter";
import { parseTable } from "./table.js";
import { clean, type WrittenEntry } from "./written-entry.js";
import { looksLikeYaml } from "./yaml-list.js";

/**
 * Parses `host:port` texts, one per line or separated by commas or semicolons, or a table with a header row. `#` starts
 * a comment.
 */
export function parseLines(text: string, check?: EntryCheck): WrittenEntry[] {
  if (looksLikeYaml(text)) throw new TypeError('it is YAML; set format to "yaml"');
  const lines = text.split(/\r\n|\n|\r/);
  return (
    parseTable(lines, check) ??
    lines.flatMap((line, index) => {
      const parts = cleaned(line.replace(/#.*/, "").split(/[,;]/));
      // Split at blanks only if each word is an endpoint, so that a sentence is reported as one invalid entry.
      const words = parts.flatMap((part) =>
        /^(\S+:\d+\s+)+\S+:\d+$|^\S+\s+\d+$/.test(part) ? part.split(/\s+/) : part,
      );
      return withPorts(words).map((entry) => ({ entry, where: `line ${index + 1}` }));
    })
  );
}

/** Parses texts separated by commas, semicolons or white space; or JSON, see {@link parseJson}. */
export function parseWords(text: string, defaultPort?: number, check?: EntryCheck): WrittenEntry[] {
  const [bare = ""] = cleaned([text]);
  if (looksLikeJson(bare)) return parseJson(bare, defaultPort, check);
  if (looksLikeYaml(bare)) throw new TypeError("it is YAML, which can be read only from a file");
  return withPorts(cleaned(bare.split(/[\s,;]+/))).map((entry, index) => ({ entry, where: `entry ${index + 1}` }));
}

function cleaned(texts: readonly string[]): string[] {
  return texts.map(clean).filter((text) => text !== "");
}

/** Joins a host with a number after it, as in a table with two columns. */
function withPorts(words: readonly string[]): InstanceLike[] {
  const entries: InstanceLike[] = [];
  for (const word of words) {
    const before = entries.at(-1);
    const isHostAlone = typeof before === "string" && (isIPv6(before) || !/:\d*$/.test(before));
    if (!isHostAlone || !/^\d+$/.test(word)) entries.push(word);
    else entries.splice(-1, 1, { host: before.replace(/^\[|\]$/g, ""), port: Number(word) });
  }
  return entries;
}

/**
 * Parses an array of texts, instances and target groups of Prometheus, or an object with such an array under `instances`.
 *
 * @throws SyntaxError if the text is not JSON, TypeError if it has no such array; the message completes "is not
 * usable: "
 */
export function parseJson(text: string, defaultPort?: number, check?: EntryCheck): WrittenEntry[] {
  return entriesIn(readJson(text), defaultPort, check);
}

/** As {@link parseJson}, for a value that was read from JSON or YAML. */
export function entriesIn(value: unknown, defaultPort?: number, check?: EntryCheck): WrittenEntry[] {
  // Go writes an empty list as null.
  if (value === null) return [];
  const entries: unknown = Array.isArray(value) ? value : Object(value).instances;
  if (!Array.isArray(entries)) {
    throw new TypeError('it must be an array of instances, or an object with such an array under "instances"');
  }
  const read = entryReader(defaultPort, check);
  return entries.flatMap((group, index) => read(group).map((entry) => ({ entry, where: `instances[${index}]` })));
}

/** Accepts non-breaking and other blanks as white space, unlike JSON.parse. @throws SyntaxError */
export function readJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return JSON.parse(text.replace(/[^\S\t\r\n]/g, " "));
  }
}

/** Whether a text looks like JSON. `[` is not enough, because a line may begin with an IPv6 address in brackets. */
export function looksLikeJson(text: string): boolean {
  return /^\s*(\{|\[\s*(["{\]]|$)|null\s*$)/.test(text);
}

interface ReadOptions {
  readonly name: string;
  readonly defaultPort?: number;
}

/**
 * Validates the entries as core does, but with messages that contain the position.
 *
 * @param refuse called for each invalid entry; it may throw to reject the whole list
 */
export function readable(
  entries: readonly WrittenEntry[],
  options: ReadOptions,
  refuse: (problem: DiscoveryError) => void,
): InstanceLike[] {
  return entries.flatMap(({ entry, where, metadata }) =>
    normalizeListing([entry], {
      ...options,
      report({ cause }) {
        const message = `${options.name}: ${where}: ${(cause as Error).message}`;
        refuse(new DiscoveryError("MALFORMED_RECORD", message, { adapter: options.name, cause }));
      },
    }).map((instance) => (metadata ? { ...instance, metadata } : instance)),
  );
}

/**
 * As {@link readable}, but invalid entries are reported and left out.
 *
 * @throws TypeError if all entries are invalid; the message completes "is not usable: "
 */
export function someReadable(
  entries: readonly WrittenEntry[],
  options: ReadOptions,
  report: (problem: DiscoveryError) => void,
): InstanceLike[] {
  const problems: DiscoveryError[] = [];
  const instances = readable(entries, options, (problem) => {
    problems.push(problem);
    report(problem);
  });
  const [first] = problems;
  if (instances.length > 0 || first === undefined) return instances;
  const reason = first.message.slice(`${options.name}: `.length);
  throw new TypeError(`all entries (${problems.length}) are invalid; ${reason}`);
}
