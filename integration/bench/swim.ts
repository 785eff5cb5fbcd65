/**
 * Measures the failure detector in virtual time: detection times, false positives, the spread of gossip, and cost. It
 * runs without the rest of the cluster, so that a simulated day takes minutes.
 */
import { benchmark } from "./lib/benchmark.ts";
import { number } from "./lib/options.ts";
import { measureDetection } from "./swim/detection.ts";
import { measureLoss } from "./swim/message-loss.ts";
import { measureSize } from "./swim/size.ts";

const OPTIONS = {
  runs: number("seeds for each detection time", { usual: 2_000, quick: 100, canSkip: true }),
  hours: number("simulated hours with message loss", { usual: 24, quick: 0.25, least: 0, hasFractions: true }),
  size: number("nodes for gossip and for the loss of a tenth", { usual: 1_000, quick: 200, least: 20, canSkip: true }),
};

await benchmark(OPTIONS, ({ hours, runs, size }) => {
  if (runs > 0) measureDetection(runs);
  if (hours > 0) measureLoss(hours);
  if (size > 0) measureSize(size);
});
