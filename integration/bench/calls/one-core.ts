import { which } from "../../harness/servers/run.ts";
import { pin } from "../lib/pin.ts";
import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";
import { ENTITIES, FLOOR, OURS, RELEASE } from "./candidates.ts";
import type { Pairs } from "./pair.ts";

/**
 * Measures the latency of single calls, and the processor time of many, with both processes pinned to one processor. On
 * two processors, the time to wake one up would dominate.
 */
export async function measureOnOneCore(pairs: Pairs, rounds: number, ms: number, slack: number): Promise<void> {
  if (which("taskset") === undefined) {
    console.log("\nskipped: one core (taskset is needed to pin processes to one processor)");
    return;
  }
  for (const { pids } of Object.values(pairs)) await pin(pids);
  const warmUps = Math.ceil(rounds / 3);
  const costs = await inTurns(pairs, rounds, (pair) => pair.measure({ inFlight: 64, ms }), warmUps);
  const times = await inTurns(pairs, rounds, (pair) => pair.measure({ inFlight: 1, ms }), warmUps);
  const latency = (name: string) => times.ratio(name, FLOOR, "medianUs");
  const cost = (name: string, other = FLOOR) => costs.ratio(name, other, "processorUs");
  times.print("on one processor", {
    "one at a time, µs": "medianUs",
    "× floor's time": latency,
    "64 in flight, processor µs": (name) => costs.median(name, "processorUs"),
    "× floor's cost": cost,
  });
  verdicts.atMost(`${OURS}, one at a time`, latency(OURS), 1.15 / slack, " × the floor");
  if (RELEASE in pairs) {
    // Two processes of the same code differ by up to a tenth.
    const unit = ` × the ${RELEASE}`;
    verdicts.atLeast(`${OURS}, rate of single calls`, times.ratio(RELEASE, OURS, "medianUs"), 0.9 * slack, unit);
    verdicts.atLeast(`${OURS}, calls for the same processor time`, cost(RELEASE, OURS), 0.9 * slack, unit);
  }
  if (ENTITIES in pairs) verdicts.report(`${ENTITIES}, processor time`, cost(ENTITIES, OURS), ` × ${OURS}`);
}
