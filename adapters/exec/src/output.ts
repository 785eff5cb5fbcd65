import { isIP } from "node:net";
import { unreadable } from "@rollcall/core";
import { isIPv6, type ListBudget, listIn, parseEndpoint } from "@rollcall/core/adapter";
import type { CompleteOptions } from "./options.js";

/** The beginning of the help of most programs. */
export const USAGE = /^ ?(usage( of \S+)?:(\s|$)|(usage|synopsis)\s*$)/im;

/** So many lines show whether the output is a table. */
const SAMPLE_LINES = 20;

/** Quotation marks around a word, as `jq` prints them. */
const QUOTED = /^(["'])(.*)\1$/;

/**
 * Reads JSON, or addresses between white space, commas and semicolons.
 *
 * A program prints messages where it prints addresses, and most words are valid host names. So one word that does not
 * look like an address makes the whole output unreadable.
 *
 * @throws Error that says what is wrong
 */
export function* parseOutput(
  output: string,
  { defaultPort, format }: CompleteOptions,
  budget: ListBudget,
): Generator<unknown> {
  // `[` is not enough, because the output may begin with an IPv6 address in brackets.
  if (format === "json" || /^\s*(\{|\[\s*(["{[\]]|null))/.test(output)) {
    for (const entry of listIn(JSON.parse(budget.admitJson(output))))
      yield* Array.isArray(entry) ? nested(entry) : [entry];
    return;
  }
  if (output.trim() === "null") {
    throw new Error('jq prints null for a missing field. If null is an empty list, set format to "json"');
  }
  for (const [written] of output.matchAll(/[^\s,;]+/g)) {
    const word = written.replace(QUOTED, "$2");
    if (!isAddress(word)) throw new Error(noAddress(word));
    yield parseEndpoint(word, defaultPort);
  }
  if (looksLikeTable(output)) {
    yield unreadable(
      "the output looks like a table, and each of its cells is read as a host. Print one column, or set parse.",
    );
  }
}

/**
 * Whether two of the first lines have several words, not all with a port. One line is enough if it has a tab, and an IP
 * address beside a word with a dot, such as `t3.micro`.
 */
function looksLikeTable(output: string): boolean {
  const wordsOf = (line: string): string[] => line.match(/[^\s,;"']+/g) ?? [];
  const isName = (word: string) => !isIP(word) && !word.includes(":");
  const isRow = (words: string[]) => words.length > 1 && words.some((word) => isName(word) || isIP(word));
  const isMixed = (words: string[]) => words.some(isName) && !words.every(isName);
  const rows = output
    .trim()
    .split(/[\r\n]+/, SAMPLE_LINES)
    .filter((line) => isRow(wordsOf(line)));
  return rows.length > 1 || rows.some((line) => line.includes("\t") && isMixed(wordsOf(line)));
}

/** Queries of `aws` and `az` give a list for each machine, which may also have its name. */
function* nested(list: readonly unknown[]): Generator<unknown> {
  for (const entry of list.flat(Infinity)) {
    yield typeof entry === "string" && !isAddress(entry) ? unreadable(`${noAddress(entry)}.`) : entry;
  }
}

function isAddress(word: string): boolean {
  return /\w\.\w|:\d+$|^\[/.test(word) || isIPv6(word);
}

function noAddress(word: string): string {
  return `${JSON.stringify(word.slice(0, 50))} is no IP address, no name with a dot, and has no port`;
}
