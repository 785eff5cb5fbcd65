/**
 * Tries each regular expression in the sources with strings that are made of its own parts, because a pattern that
 * backtracks lets one long name block the process. Only ratios of times count, so a slow machine passes.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseSync, Visitor } from "vite";
import { expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "../..");

/** The patterns of these files may backtrack, because they read only what the program or its operator has configured. */
const CONFIGURATION = [
  "adapters/consul/src/client.ts",
  "adapters/kubernetes/src/credentials/kubeconfig.ts",
  "adapters/mysql/src/server/url.ts",
  "adapters/postgres/src/url/",
  "adapters/redis/src/description.ts",
  "adapters/static/src/file-pattern.ts",
  "packages/cli/src/certs/",
  "packages/cli/src/live/connection/management-url.ts",
  "packages/cli/src/store/open-store.ts",
  "packages/conformance/",
  "packages/core/src/text/url-secrets.ts",
  "packages/core/src/url/",
  "packages/create-discovery/",
  "packages/management/src/server/options.ts",
  "packages/membership/src/transport/tls/tls-material.ts",
];

/** One long string is compared with this many short ones of the same length in all. Quadratic work takes this much longer. */
const PARTS = 16;

/** A class, an escape, the syntax of a group, a quantifier, or one character. */
const TOKEN = /\[(?:\\.|[^\]])*\]|\\[pP]\{[^}]*\}|\\u[\da-f]{4}|\\x[\da-f]{2}|\\.|\(\?<?[:=!]|\{[\d,]+\}|./gis;
const CHARACTERS = [..."a0 -.:/@\n\0\"'#A"];

interface Attack {
  readonly start: string;
  readonly repeated: string;
  readonly end: string;
}

/** The literals among the regular expressions of a file that repeat something without a limit. */
function patternsOf(file: string): RegExp[] {
  const patterns: RegExp[] = [];
  const { program } = parseSync(file, readFileSync(join(ROOT, file), "utf8"));
  new Visitor({
    Literal: (node) => void ("regex" in node && patterns.push(new RegExp(node.regex.pattern, node.regex.flags))),
  }).visit(program);
  return patterns.filter(({ source }) => /[*+]|,\}/.test(source));
}

/** Strings that match the parts of a pattern, in its order. Letters that follow each other form one part. */
function partsOf({ flags, source }: RegExp): string[] {
  const tokens: string[] = source.match(TOKEN) ?? [];
  const samples = tokens.map((token, at) => {
    if (/^([()|?*+^$]|\(\?.+|\{.+|\\[b1-9])$/.test(token)) return "\uffff";
    if (/^\\?[^\w.]$|^\w$|^\\\.$/.test(token)) return token.at(-1);
    const one = new RegExp(token, flags.replace(/[gy]/g, ""));
    const sample = [...CHARACTERS, ...token].find((character) => one.test(character)) ?? "";
    const [, times = 1] = /^\{(\d\d?)\}$/.exec(tokens[at + 1] ?? "") ?? [];
    return `\uffff${sample.repeat(Number(times))}\uffff`;
  });
  return samples.join("").split("\uffff").filter(Boolean);
}

function* attacksOn(pattern: RegExp): Generator<Attack> {
  const parts = partsOf(pattern);
  const run = (from: number, count: number) => parts.slice(from, from + count).join("");
  const starts = new Set([0, 1, 2, 3, 4, 5].map((count) => run(0, count)));
  const repeats = new Set(["a", " ", "\n", ...parts.flatMap((_, at) => [1, 2, 3].map((count) => run(at, count)))]);
  for (const part of parts) if (!/\w/.test(part)) starts.add(part);
  for (const start of starts) {
    for (const repeated of repeats) for (const end of ["!", "\n!\n"]) yield { start, repeated, end };
  }
}

/** How long some work takes, in milliseconds. */
type Stopwatch = (work: () => void) => number;

/** Whether one long string takes much longer than its parts. */
function isSlower(pattern: RegExp, { end, repeated, start }: Attack, repeats: number, time: Stopwatch): boolean {
  const measure = (parts: number) => {
    const text = start + repeated.repeat(repeats / parts) + end;
    return time(() => {
      for (let part = 0; part < parts; part++) text.replace(pattern, "");
    });
  };
  const partsMs = measure(PARTS);
  return partsMs > 0 && measure(1) > (PARTS / 3) * partsMs;
}

function wallTime(work: () => void): number {
  const before = performance.now();
  work();
  return performance.now() - before;
}

/** Linux updates the time of a thread only with each tick, so short work is repeated for several ticks. */
function processorTime(work: () => void): number {
  const before = processorMs();
  let rounds = 0;
  for (; processorMs() - before < 30; rounds++) work();
  return (processorMs() - before) / rounds;
}

function processorMs(): number {
  const { system, user } = process.threadCpuUsage();
  return (system + user) / 1_000;
}

/** A string with which the time of a pattern grows faster than the length. */
function superlinearAttack(pattern: RegExp): Attack | undefined {
  // The wall clock is cheap and finds suspects. Other processes disturb it, so the processor time decides.
  return [...attacksOn(pattern)].find(
    (attack) =>
      [512, 2_048].every((repeats) => isSlower(pattern, attack, repeats, wallTime)) &&
      [4_096, 8_192, 8_192].every((repeats) => isSlower(pattern, attack, repeats, processorTime)),
  );
}

it.each([/\s+$/, /(:|\/\/).*@/, /^[^@]+@.+#\d{16}\/.+$/, /alert.*certificate/])(
  "%s is found to backtrack",
  (pattern) => {
    expect(superlinearAttack(pattern)).toBeDefined();
  },
);

it("the time of each regular expression grows only in proportion to its input", { timeout: 300_000 }, () => {
  const files = globSync("{adapters,packages}/*/src/**/*.ts", { cwd: ROOT }).map((file) => file.replaceAll("\\", "/"));
  const found = files
    .filter((file) => !CONFIGURATION.some((start) => file.startsWith(start)))
    .flatMap((file) =>
      patternsOf(file).flatMap((pattern) => {
        const attack = superlinearAttack(pattern);
        return attack === undefined ? [] : `${file}: ${pattern} with ${JSON.stringify(attack)}`;
      }),
    );
  expect(files.length).toBeGreaterThan(0);
  expect(found).toEqual([]);
});
