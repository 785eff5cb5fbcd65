import { readFileSync } from "node:fs";
import { keepMajority, leaseMajority, timeoutDowning } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { takeOver } from "../bench/downing/takeover.ts";

const page = readFileSync(new URL("../../docs/reference/measurements.md", import.meta.url), "utf8");
const SIZES = [3, 7, 20, 60];
/** Not one of the seeds of the page. */
const SEED = 101;
/** How much longer than the documented worst run another one may take, in milliseconds. */
const TOLERANCE_MS = 1_000;

/** A figure of the table, in milliseconds. */
function documented(strategy: { readonly name: string }, what: string, size: number): number {
  const row = page.split("\n").find((line) => line.startsWith(`| \`${strategy.name}()\`: ${what} |`));
  return 1_000 * Number(row?.split("|")[2 + SIZES.indexOf(size)]);
}

describe.each([3, 20, 60])("the evidence page about downing, for %i nodes", (size) => {
  it.each([
    { strategy: leaseMajority, limitMs: 12_000 },
    { strategy: keepMajority, limitMs: 15_000 },
  ])("a node that is cut off stops first, and is down within $limitMs ms", async ({ limitMs, strategy }) => {
    const { downMs, startedMs, stoppedMs } = await takeOver(size, strategy(), "cut off", SEED);
    expect(stoppedMs).toBeLessThan(startedMs);
    expect(downMs).toBeLessThan(limitMs);
    expect(startedMs).toBeLessThan(downMs + TOLERANCE_MS);
    expect(stoppedMs).toBeLessThan(documented(strategy, "the old one has stopped after", size) + TOLERANCE_MS);
    expect(startedMs).toBeLessThan(documented(strategy, "the next one runs after", size) + TOLERANCE_MS);
  });

  it.each([leaseMajority, timeoutDowning])("a killed node is down within 1.3 s with %o", async (strategy) => {
    const { downMs } = await takeOver(size, strategy(), "killed", SEED);
    expect(downMs).toBeLessThan(1_300);
    expect(downMs).toBeCloseTo(documented(strategy, "a killed node is down after", size), -2);
  });
});
