/** One side of the calls, in a child process. */
import type { Call } from "./candidate.ts";
import { CANDIDATES, type CandidateName } from "./candidates.ts";
import { type Load, type LoadResult, makeCalls } from "./load.ts";

let call: Call;

export async function serve(name: CandidateName, given: string): Promise<string> {
  return (await CANDIDATES[name]()).serve(given);
}

export async function connect(name: CandidateName, address: string): Promise<void> {
  call = await (await CANDIDATES[name]()).connect(address);
}

export function load(asked: Load): Promise<LoadResult> {
  return makeCalls(call, asked);
}
