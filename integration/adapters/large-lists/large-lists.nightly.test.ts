import { execFile } from "node:child_process";
import { utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../../harness/cleanup.ts";

const PROGRAM = join(import.meta.dirname, "programs/look-up.ts");
const TIMEOUT_MS = 120_000;

const addresses = (length: number) =>
  Array.from({ length }, (_, at) => `10.${at >> 16}.${(at >> 8) & 255}.${at & 255}:7337`);
const lines = (count: number, write: (address: string) => string = String) =>
  `${addresses(count).map(write).join("\n")}\n`;
const yaml = (count: number) => lines(count, (address) => `- targets: ["${address}"]\n  labels:\n    zone: a`);
const log = (count: number) => "2026-01-01 12:00:00 info request served in 12 ms for user 17\n".repeat(count);
const labels = (length: number) => Object.fromEntries(Array.from({ length }, (_, at) => [`l${at}`, "a"]));
const group = (count: number) => JSON.stringify([{ targets: addresses(100_000), labels: labels(count) }]);

/** A `*` in the name makes so many `copies` of the file. */
async function lookUp(source: string, name: string, text: string, copies = 1): Promise<string> {
  const folder = temporaryFolder("large-lists", onTestFinished);
  for (let copy = 0; copy < copies; copy++) {
    const file = join(folder, name.replace("*", String(copy)));
    writeFileSync(file, text);
    // An old file needs no time to settle.
    utimesSync(file, 0, 0);
  }
  const args = ["--max-old-space-size=256", PROGRAM, source, join(folder, name)];
  return (await promisify(execFile)(process.execPath, args, { timeout: TIMEOUT_MS })).stdout;
}

type Case = readonly [source: string, file: string, result: string, write: () => string, copies?: number];

const CASES: readonly Case[] = [
  ...["static", "http", "exec"].flatMap((source): Case[] => [
    [source, "labels.json", "100000 instances", () => group(10)],
    [source, "more-labels.json", "1000000 labels", () => group(1_000)],
    [source, "strings.json", "100000 entries", () => JSON.stringify(addresses(780_000))],
    [source, "objects.json", "1500000 values", () => `[${"{},".repeat(5_000_000)}{}]`],
    [source, "large.log", "maxBytes (16777216)", () => log(500_000)],
  ]),
  ["exec", "lines", "100000 entries", () => lines(780_000)],
  ["static", "lines", "100000 entries", () => lines(780_000)],
  ["static", "one-line", "the list has more than", () => "a:1 ".repeat(4_000_000)],
  ["static", "empty-lines", "0 instances", () => "\r\n".repeat(8_000_000)],
  ["static", "small.log", "is not usable", () => log(90_000)],
  ["static", "paths", "first 1000 entries are invalid", () => "/usr/bin\n".repeat(90_000)],
  [
    "static",
    "table.csv",
    "100000 instances",
    () => `host,zone,note\n${lines(100_000, (host) => `${host},a,${"x ".repeat(60)}`)}`,
  ],
  ["static", "small.yml", "12000 instances", () => yaml(12_000)],
  ["static", "errors.yml", "at line 1", () => `- ${"]".repeat(290_000)}`],
  ["static", "string.yml", "300000 YAML tokens", () => `- "${"a".repeat(9_000_000)}"`],
  ["static", "wide.json", "10000 fields", () => JSON.stringify([labels(500_000)])],
  ["static", "large.yml", "300000 YAML tokens", () => yaml(100_000)],
  ["static", "bytes-*", "maxBytes (16777216)", () => log(100_000), 3],
  ["static", "entries-*", "100000 entries", () => lines(30_000), 25],
];

it.for(CASES)(
  "with a heap of 256 MB, %s reads %s with the result: %s",
  { timeout: TIMEOUT_MS },
  async ([source, file, result, write, copies]) => {
    expect(await lookUp(source, file, write(), copies)).toContain(result);
  },
);
