import { KEYS } from "../calls/candidate.ts";
import { ENTITIES, MANY_ACTORS, OURS } from "../calls/candidates.ts";
import { startPairs } from "../calls/pair.ts";
import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { spread } from "../lib/statistics.ts";
import { verdicts } from "../lib/verdicts.ts";

const ROUND_MS = 500;
/** For a call by key, as a multiple of a call to one of as many plain actors. */
const AIM = 1.15;

/** Compares calls to entities with calls to a single actor and to many, and with a lock in Redis. */
export async function measureCalls(rounds: number): Promise<void> {
  await using processes = new Processes();
  const pairs = await startPairs(processes, [OURS, MANY_ACTORS, ENTITIES, "lock in Redis"]);
  for (const inFlight of [64, 1_024]) {
    const measured = await inTurns(pairs, rounds, (pair) => pair.measure({ inFlight, ms: ROUND_MS }), 1);
    measured.print(`${inFlight} in flight`, {
      "calls/s": "rate",
      "processor µs per call": "processorUs",
      "× an actor's": (name) => measured.ratio(name, OURS, "processorUs"),
    });
  }
}

/** Compares calls by key with calls to as many plain actors, which spread over as much memory. */
export async function measureCallsByKey(rounds: number): Promise<void> {
  await using processes = new Processes();
  const pairs = await startPairs(processes, [MANY_ACTORS, ENTITIES]);
  // The first call of a key starts its entity.
  for (const pair of Object.values(pairs)) await pair.measure({ inFlight: 1, ms: Infinity, calls: KEYS });
  for (const inFlight of [1, 64, 1_024]) {
    const measured = await inTurns(pairs, rounds, (pair) => pair.measure({ inFlight, ms: ROUND_MS }), 2);
    const isLone = inFlight === 1;
    measured.print(`${KEYS} keys, ${inFlight} in flight`, {
      "calls/s": "rate",
      ...(isLone && { "median µs": "medianUs", "p99 µs": "p99Us" }),
      "processor µs per call": "processorUs",
    });
    const [what, figure] = isLone
      ? (["median time", "medianUs"] as const)
      : (["processor time", "processorUs"] as const);
    const title = `${what} of a call by key (rounds: ${spread(measured.ratios(ENTITIES, MANY_ACTORS, figure))})`;
    verdicts.aim(title, measured.ratio(ENTITIES, MANY_ACTORS, figure), AIM, " × actors in a map");
  }
}
