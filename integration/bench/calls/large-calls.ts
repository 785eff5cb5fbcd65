import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { median, spread } from "../lib/statistics.ts";
import { Table } from "../lib/table.ts";
import { verdicts } from "../lib/verdicts.ts";
import { FLOOR, OURS } from "./candidates.ts";
import type { LargeLoad } from "./large-node.ts";
import { startPair } from "./pair.ts";

const NODE = new URL("large-node.ts", import.meta.url);
/** The smallest share of the floor's rate that is accepted. */
const LEAST_SHARE = 0.8;

/** Measures 32 calls in flight with arguments or results of 900 kB. */
export async function measureLargeCalls(rounds: number, ms: number, slack: number): Promise<void> {
  await using processes = new Processes();
  const pairs = {
    [FLOOR]: await startPair<LargeLoad>(processes, FLOOR, NODE),
    [OURS]: await startPair<LargeLoad>(processes, OURS, NODE),
  };
  const table = new Table("900 kB", ["calls/s", "floor", "× floor", "processor µs per call", "floor"]);
  const shares = new Map<string, number[]>();
  for (const isResult of [false, true]) {
    for (const document of ["Buffer", "Uint8Array", "string"] as const) {
      for (const pair of Object.values(pairs)) await pair.measure({ document, isResult, ms: ms / 2 });
      const measured = await inTurns(pairs, rounds, (pair) => pair.measure({ document, isResult, ms }));
      const name = `${document} as ${isResult ? "result" : "argument"}`;
      const both = (figure: "rate" | "processorUs") => [OURS, FLOOR].map((each) => measured.median(each, figure));
      table.row(name, [...both("rate"), measured.ratio(OURS, FLOOR, "rate"), ...both("processorUs")]);
      shares.set(name, measured.ratios(OURS, FLOOR, "rate"));
    }
  }
  table.print();
  for (const [name, parts] of shares)
    verdicts.atLeast(`${name} (rounds: ${spread(parts)})`, median(parts), LEAST_SHARE * slack, " × the floor");
}
