/**
 * Compares the balancer's choice of an instance with round robin, two choices and peak EWMA, in simulated fleets. It runs
 * in virtual time, so its figures do not depend on the machine. All rows take some minutes.
 */
import { REFERENCES } from "../../packages/core/test/support/fleet/policies.ts";
import { type Limit, limitsOf, measure, ROWS, rowOf } from "../../packages/core/test/support/fleet/rows.ts";
import type { Figures } from "../../packages/core/test/support/fleet/tally.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number, pattern, someOf } from "./lib/options.ts";
import { Table } from "./lib/table.ts";
import { verdicts } from "./lib/verdicts.ts";

const OPTIONS = {
  only: pattern("the fleets whose names match"),
  clients: someOf("the rows with so many clients", [...new Set(ROWS.map(({ clients }) => String(clients)))]),
  seeds: number("runs for each figure. The limits are meant for the mean of three", { usual: 3 }),
  quick: flag("only the rows of the manual"),
};

const ROWS_OF_MANUAL = [
  rowOf("healthy 90%", 50),
  rowOf("one 10x slower", 1),
  rowOf("one 10x slower", 50),
  rowOf("one 10x slower", 1_000),
  rowOf("one hangs", 50),
  rowOf("one 503", 50),
  rowOf("3 instances, one 10x slower", 50),
  rowOf("overload 105%, shed at 8", 1),
];

const LABELS = {
  p99Ms: { name: "p99", unit: "ms", digits: 0 },
  failed: { name: "failed", unit: "%", digits: 2 },
  share: { name: "share", unit: "%", digits: 2 },
  recoverySeconds: { name: "back in", unit: "s", digits: 0 },
};

await benchmark(OPTIONS, ({ clients, only, quick, seeds }) => {
  const rows = (quick ? ROWS_OF_MANUAL : ROWS).filter(
    (row) => (only?.test(row.name) ?? true) && (clients?.includes(String(row.clients)) ?? true),
  );
  if (rows.length === 0) {
    console.error("No row matches. The fleets are in packages/core/test/support/fleet/fleets.");
    process.exit(2);
  }
  const columns = ["Rollcall", ...Object.keys(REFERENCES)].flatMap((policy) => [policy, "failed %"]);
  const table = new Table("p99 in ms", columns);
  let knownMisses = 0;
  for (const row of rows) {
    const title = `${row.name} (${row.clients} ${row.clients === 1 ? "client" : "clients"})`;
    const { own, references } = measure(row, seeds);
    const limits = limitsOf(row, { own, references });
    const isMet = limits.every((limit) => limit.isMet);
    verdicts.isSo(`${title}: ${limits.map((limit) => describe(limit, own)).join(", ")}`, isMet);
    if (isMet && limits.some((limit) => limit.isKnownMiss)) knownMisses++;
    if (references.length > 0) table.row(title, [own, ...references].flatMap(cellsOf));
  }
  if (rows.some(({ fleet }) => fleet.share === undefined)) table.print();
  console.log(`\nKnown misses within their ceilings: ${knownMisses} of ${rows.length} rows.`);
});

function describe({ figure, isKnownMiss, least, most }: Limit, own: Figures): string {
  const { digits, name, unit } = LABELS[figure];
  const range = `${least > 0 ? `${least.toFixed(digits)} to` : "at most"} ${most.toFixed(digits)}`;
  const limit = most === Infinity ? "no ceiling" : range;
  return `${name} ${own[figure].toFixed(digits)} ${unit} (${isKnownMiss ? "known miss" : "limit"}: ${limit})`;
}

function cellsOf({ failed, p99Ms }: Figures): number[] {
  return [Math.round(p99Ms), failed];
}
