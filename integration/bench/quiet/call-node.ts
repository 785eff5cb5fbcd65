/** One side of the calls, in a child process. */
import { type Call, order } from "../calls/candidate.ts";
import { CANDIDATES, type CandidateName } from "../calls/candidates.ts";
import { type Pace, timeCalls } from "./turns.ts";

export { serve } from "../calls/node.ts";

let call: Call;

export async function connect(name: CandidateName, address: string): Promise<void> {
  call = await (await CANDIDATES[name]()).connect(address);
}

export function turn(pace: Pace): Promise<number[]> {
  return timeCalls(pace, (at) => call(order(at)));
}
