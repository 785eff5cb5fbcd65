import { candidate as metered } from "../calls/candidates/metrics.ts";
import { rollcall } from "../calls/candidates/rollcall.ts";
import { compare, connect } from "../calls/processor-time.ts";
import { verdicts } from "../lib/verdicts.ts";

const LIMIT = 1.1;

/**
 * Compares calls between two nodes that have metrics with calls between two that have none. All four run in this
 * process, so the figures contain both sides of a call.
 */
export async function measureCallCost(rounds: number): Promise<void> {
  const calls = { "without metrics": await connect(rollcall()), "with metrics": await connect(metered) };
  const measured = await compare(calls, rounds, 200);
  measured.print("processor time of a call", { µs: "us" });
  const ratio = measured.ratio("with metrics", "without metrics", "us");
  verdicts.atMost("processor time of a call, with metrics", ratio, LIMIT, " × without");
}
