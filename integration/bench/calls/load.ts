import { percentile } from "../lib/statistics.ts";
import { type Call, order } from "./candidate.ts";

export interface Load {
  /** How many calls are pending at any time. */
  readonly inFlight: number;
  readonly ms: number;
  /** Ends the load earlier, if calls are made one at a time. */
  readonly calls?: number;
}

export interface LoadResult {
  readonly calls: number;
  readonly ms: number;
  /** The latency of a call in microseconds; 0 unless calls are made one at a time. */
  readonly medianUs: number;
  readonly p99Us: number;
}

/** Reading the clock after every call would distort the measurement. */
const CALLS_PER_LOOK = 16;
const MAX_TIMES = 1_000_000;

/** Makes calls for a while, keeps `inFlight` of them pending, and checks the answers. */
export async function makeCalls(call: Call, { inFlight, ms, calls: most = MAX_TIMES }: Load): Promise<LoadResult> {
  if (inFlight === 1) return makeOneAtATime(call, ms, most);
  let calls = 0;
  let next = 0;
  const begun = performance.now();
  const end = begun + ms;
  const caller = async () => {
    for (let made = 1; made % CALLS_PER_LOOK !== 0 || performance.now() < end; made++) {
      const id = next++;
      check(await call(order(id)), id);
      calls++;
    }
  };
  await Promise.all(Array.from({ length: inFlight }, caller));
  return { calls, ms: performance.now() - begun, medianUs: 0, p99Us: 0 };
}

async function makeOneAtATime(call: Call, ms: number, most: number): Promise<LoadResult> {
  const times = new Float64Array(most);
  const begun = performance.now();
  let now = begun;
  let calls = 0;
  for (; now < begun + ms && calls < most; calls++) {
    check(await call(order(calls)), calls);
    const answered = performance.now();
    times[calls] = (answered - now) * 1_000;
    now = answered;
  }
  const taken = times.subarray(0, calls);
  return { calls, ms: now - begun, medianUs: percentile(taken, 0.5), p99Us: percentile(taken, 0.99) };
}

function check(answer: number, id: number): void {
  if (answer !== id) throw new Error(`Call ${id} was answered with ${answer}.`);
}
