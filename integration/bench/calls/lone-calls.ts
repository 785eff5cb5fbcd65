import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { spread } from "../lib/statistics.ts";
import { verdicts } from "../lib/verdicts.ts";
import { FLOOR, OURS } from "./candidates.ts";
import { startPair } from "./pair.ts";

const CALLS = 10_000;
const LOAD = { inFlight: 1, ms: Infinity, calls: CALLS };
/** For the 99th percentile, as a multiple of the floor's. */
const AIM = 1.5;

/** Measures one call at a time, before and after V8 has optimized the code. Each measurement has new processes. */
export async function measureLoneCalls(rounds: number): Promise<void> {
  const measured = await inTurns({ [FLOOR]: FLOOR, [OURS]: OURS } as const, rounds, async (name) => {
    await using processes = new Processes();
    const pair = await startPair(processes, name);
    const first = await pair.measure(LOAD);
    // V8 still compiles during these.
    await pair.measure(LOAD);
    const warm = await pair.measure(LOAD);
    return { firstMedian: first.medianUs, firstP99: first.p99Us, warmMedian: warm.medianUs, warmP99: warm.p99Us };
  });
  for (const phase of ["first", "warm"] as const) {
    const title = `one at a time, ${CALLS} ${phase} calls`;
    measured.print(title, {
      "median µs": `${phase}Median`,
      "× floor's median": (name) => measured.ratio(name, FLOOR, `${phase}Median`),
      "p99 µs": `${phase}P99`,
      "× floor's p99": (name) => measured.ratio(name, FLOOR, `${phase}P99`),
    });
    const what = `${title}, p99 (rounds: ${spread(measured.ratios(OURS, FLOOR, `${phase}P99`))})`;
    verdicts.aim(what, measured.ratio(OURS, FLOOR, `${phase}P99`), AIM, " × the floor");
  }
}
