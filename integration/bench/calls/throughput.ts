import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";
import { FLOOR, OURS, OURS_WITH_TLS } from "./candidates.ts";
import type { Pairs } from "./pair.ts";

/** How many calls are pending, and the smallest accepted share of the floor's rate by candidate. */
const LOADS = [
  [64, { [OURS]: 0.8, [OURS_WITH_TLS]: 0.7 }],
  [1_024, { [OURS]: 0.7, [OURS_WITH_TLS]: 0.6 }],
] as const;
const PROCESSOR_LIMIT_US = 6;

/** Measures calls per second and the cost of one. */
export async function measureThroughput(pairs: Pairs, rounds: number, ms: number, slack: number): Promise<void> {
  for (const [inFlight, leastShares] of LOADS) {
    for (const pair of Object.values(pairs)) await pair.measure({ inFlight, ms: ms / 2 });
    const measured = await inTurns(pairs, rounds, (pair) => pair.measure({ inFlight, ms }));
    const title = `${inFlight} in flight`;
    const share = (name: string) => measured.ratio(name, FLOOR, "rate");
    measured.print(title, { "calls/s": "rate", "of the floor": share, "processor µs per call": "processorUs" });
    for (const [name, least] of Object.entries(leastShares)) {
      if (name in pairs) verdicts.atLeast(`${name}, ${title}`, share(name), least * slack, " × the floor");
    }
    const usedUs = measured.median(OURS, "processorUs");
    verdicts.atMost(`${OURS}, processor time per call, ${title}`, usedUs, PROCESSOR_LIMIT_US / slack, " µs");
  }
}
