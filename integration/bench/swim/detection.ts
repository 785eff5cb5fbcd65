import { SWIM_PRESETS } from "@rollcall/swim";
import { detectionTimes } from "../../../packages/swim/test/support/detection-times.ts";
import { Outages } from "../../../packages/swim/test/support/outages.ts";
import { quantile } from "../../../packages/swim/test/support/quantile.ts";
import { forEachSeed } from "../../../packages/swim/test/support/seeds.ts";
import { SwimNetwork } from "../../../packages/swim/test/support/swim-network.ts";
import { mean } from "../lib/statistics.ts";
import { Table } from "../lib/table.ts";

type Preset = keyof typeof SWIM_PRESETS;

/** Measures how long all others take to mark a member unreachable, and how long they do so after a mere stall. */
export function measureDetection(runs: number): void {
  const presets = Object.keys(SWIM_PRESETS) as Preset[];
  const times = new Table("ms until unreachable everywhere", ["median", "p99", "p99.9", "longest"]);
  const happenings = {
    stopped: (network: SwimNetwork) => network.pause(0),
    killed: (network: SwimNetwork) => network.kill(0),
  };
  for (const preset of presets) {
    for (const [what, happens] of Object.entries(happenings)) {
      for (const size of [2, 3, 5, 10, 30]) {
        const measured = detectionTimes(
          Math.ceil(size > 5 ? runs / 4 : runs),
          { size, options: SWIM_PRESETS[preset] },
          happens,
        );
        times.row(
          `${preset}, ${what}, ${size} nodes`,
          [0.5, 0.99, 0.999, 1].map((q) => quantile(measured, q)),
        );
      }
    }
  }
  times.print();
  measureFirstSuspicion(runs);

  const stalls = new Table("one node of five stalls: ms unreachable, maximum", presets);
  for (const stallMs of [500, 1000, 2000, 5000]) {
    stalls.row(
      `${stallMs} ms`,
      presets.map((preset) => longestOutageMs(runs / 4, preset, stallMs)),
    );
  }
  stalls.print();
}

/**
 * Measures the time until the first member suspects a stopped one, against SWIM's expectation. With n − 1 others that
 * each probe one of n − 1 members at random, that is 1 / (1 − (1 − 1/(n − 1))^(n − 1)) periods, or e/(e − 1) = 1.58
 * in a large cluster (Das et al., DSN 2002, section 3.1). The expectation counts from the beginning of a period; here
 * the member stops in the middle of one.
 */
function measureFirstSuspicion(runs: number): void {
  const { lan } = SWIM_PRESETS;
  const table = new Table("periods until the first suspicion", ["expected", "mean", "median", "p99", "longest"]);
  for (const size of [2, 3, 5, 10, 30, 100]) {
    const measured = forEachSeed(Math.ceil(size > 5 ? runs / 4 : runs), (seed) => {
      const network = new SwimNetwork({ size, options: lan, seed });
      // Long enough for the probes of different nodes to become independent.
      network.run(20_000 * (0.5 + network.random()));
      network.pause(0);
      const isSuspected = () => network.views(0).some((view) => view !== "reachable");
      return network.until(isSuspected, 120_000) / lan.probeIntervalMs;
    });
    const expected = 0.5 + 1 / (1 - (1 - 1 / (size - 1)) ** (size - 1));
    table.row(`${size} nodes`, [expected, mean(measured), ...[0.5, 0.99, 1].map((q) => quantile(measured, q))]);
  }
  table.print();
}

function longestOutageMs(runs: number, preset: Preset, stallMs: number): number {
  let longest = 0;
  for (let seed = 1; seed <= runs; seed++) {
    const network = new SwimNetwork({ size: 5, seed, options: SWIM_PRESETS[preset] });
    const outages = new Outages(network);
    network.run(20_000 * (0.5 + network.random()));
    network.pause(0);
    network.run(stallMs);
    network.resume(0);
    network.run(10_000);
    longest = Math.max(longest, outages.longestMs);
  }
  return longest;
}
