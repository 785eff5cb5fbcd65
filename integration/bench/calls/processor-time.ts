import { ownProcessorUs } from "../lib/clock.ts";
import { inTurns, type Rounds } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";
import type { Call, Candidate } from "./candidate.ts";
import { CANDIDATES, FLOOR, OURS } from "./candidates.ts";
import { makeCalls } from "./load.ts";

/** The limit for Rollcall's processor time, as a multiple of the floor's: a fifth above the recorded figure. */
const LIMIT = 1.25;

/**
 * Compares the processor time of Rollcall's calls with the floor's. Both sides of all calls run in this process, and
 * short measurements take turns. So the ratio varies by 3 % where throughput varies by a fifth, and shows calls that have
 * become a tenth more expensive.
 */
export async function measureProcessorTime(): Promise<void> {
  const calls = { [FLOOR]: await connect(await CANDIDATES[FLOOR]()), [OURS]: await connect(await CANDIDATES[OURS]()) };
  const measured = await compare(calls, 61, 50);
  const title = "processor time of a call, in one process";
  measured.print(title, { µs: "us" });
  verdicts.atMost(title, measured.ratio(OURS, FLOOR, "us"), LIMIT, " × the floor");
}

/** Starts both sides of a candidate in this process. They run until it ends. */
export async function connect(candidate: Candidate): Promise<Call> {
  return candidate.connect(await candidate.serve(""));
}

/** Measures the processor time per call of several kinds of calls of this process, with 1,024 in flight. */
export function compare(calls: Record<string, Call>, rounds: number, ms: number): Promise<Rounds<{ us: number }>> {
  const measure = async (call: Call, round: number) => {
    const before = ownProcessorUs();
    const made = await makeCalls(call, { inFlight: 1_024, ms: round < 0 ? 4 * ms : ms });
    return { us: (ownProcessorUs() - before) / made.calls };
  };
  return inTurns(calls, rounds, measure, 2);
}
