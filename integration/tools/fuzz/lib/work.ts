import { isMainThread, parentPort, workerData } from "node:worker_threads";
import { seededRandom } from "@rollcall/testkit";
import { Counters, type Covered, type FileCounters } from "./counters.ts";
import { type Finding, Search } from "./search.ts";
import { SharedState } from "./shared-state.ts";
import type { Target } from "./target.ts";

export interface Assignment {
  readonly state: SharedArrayBuffer;
  readonly seed: number;
  /** After how many inputs to stop; undefined to run until stopped. */
  readonly runs: number | undefined;
  readonly inputs: readonly Uint8Array[];
  /** Whether to run only `inputs`. Otherwise the search starts with them and the target's seeds. */
  readonly only: boolean;
}

/** The results of a search. */
export interface Result {
  readonly runs: number;
  readonly slowestMs: number;
  readonly outcomes: ReadonlyMap<string, number>;
  readonly covered: readonly Covered[];
  readonly kept: readonly Uint8Array[];
  readonly finding?: { readonly input: Uint8Array; readonly error: string };
}

/** The event loop has to run now and then, because it reports unhandled rejections. */
const RUNS_A_TURN = 512;

/** Searches in a worker thread, and posts a {@link Result}. */
export async function work(target: Target): Promise<void> {
  if (isMainThread) throw new Error("A search has to run in a worker thread.");
  const { state: buffer, seed, runs, inputs, only } = workerData as Assignment;
  const state = new SharedState(buffer);
  const coverage = (globalThis as { __coverage__?: Record<string, FileCounters> }).__coverage__ ?? {};
  const counters = new Counters(Object.values(coverage));
  const search = new Search({
    target,
    counters,
    random: seededRandom(seed),
    before: (input) => state.begin(input),
  });
  const most = only ? 0 : (runs ?? Number.POSITIVE_INFINITY);
  let finding = await search.begin(only ? inputs : [new Uint8Array(), ...target.seeds, ...inputs]);
  while (finding === undefined && !state.stopped && state.runs < most) {
    finding = await search.step();
    state.keep(search.kept.length);
    if (state.runs % RUNS_A_TURN === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  const { runs: done } = state;
  const { slowestMs, outcomes } = search;
  const shown = finding && (await shortened(target, finding));
  const kept = await smallest(target, new Counters(Object.values(coverage), false), search.kept);
  const result = { runs: done, slowestMs, outcomes, covered: counters.covered(), kept };
  parentPort?.postMessage({ ...result, ...(shown && { finding: shown }) } satisfies Result);
}

async function shortened(target: Target, { input, error }: Finding): Promise<NonNullable<Result["finding"]>> {
  const failure = async (bytes: Uint8Array): Promise<unknown> => {
    try {
      await target.run(Buffer.from(bytes));
      return undefined;
    } catch (thrown) {
      return thrown;
    }
  };
  const place = placeOf(error);
  const shortest = await shorten(input, async (shorter) => placeOf(await failure(shorter)) === place);
  const thrown = (await failure(shortest)) ?? error;
  return { input: shortest, error: thrown instanceof Error ? (thrown.stack ?? String(thrown)) : String(thrown) };
}

/** Identifies an error by its stack, because its message may contain parts of the input. */
function placeOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return /^\s+at .*$/m.exec(error.stack ?? "")?.[0] ?? error.message;
}

/** Finds the shortest part of an input with the same effect by leaving out pieces. Tries at most `attempts` times. */
async function shorten(
  input: Uint8Array,
  doesTheSame: (shorter: Uint8Array) => Promise<boolean>,
  attempts = 2_000,
): Promise<Uint8Array> {
  let shortest = Buffer.from(input);
  let left = attempts;
  for (let size = Math.ceil(shortest.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let at = 0; at < shortest.length && left > 0; left--) {
      const shorter = Buffer.concat([shortest.subarray(0, at), shortest.subarray(at + size)]);
      if (await doesTheSame(shorter)) shortest = shorter;
      else at += size;
    }
  }
  return shortest;
}

/** Chooses few and short inputs with the same coverage as all inputs. */
async function smallest(target: Target, counters: Counters, inputs: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const chosen: Uint8Array[] = [];
  const outcomes = new Set<string>();
  for (const input of [...inputs].sort((one, other) => one.length - other.length)) {
    const outcome = await target.run(Buffer.from(input));
    const isNew = counters.isNew();
    if (!isNew && outcomes.has(outcome)) continue;
    outcomes.add(outcome);
    chosen.push(input);
  }
  return chosen;
}
