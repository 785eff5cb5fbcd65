import { setTimeout as sleep } from "node:timers/promises";
import { type Order, order } from "../calls/candidate.ts";
import { Latencies, type LatencyCounts } from "./latencies.ts";
import type { Scenario } from "./scenarios.ts";

/** Makes a call to one of the actors, by its index. The answer is the id of the order. */
export type Call = (actor: number, order: Order, document: Uint8Array | undefined) => Promise<number>;

export interface LoadResult {
  readonly ms: number;
  readonly latencies: LatencyCounts;
  /** Number of failed calls, by error code. Calls without any outcome count as `LOST`. */
  readonly failures: Readonly<Record<string, number>>;
}

/** Calls that have no outcome after this time are lost. It is longer than any time limit of a call. */
const LOST_AFTER_MS = 75_000;
/** A failed call is not followed by the next one at once: many of them would block the event loop. */
const PAUSE_MS = 10;

/** Keeps calls in flight as the scenario says, and checks the answers. */
export async function makeCalls(call: Call, scenario: Scenario): Promise<LoadResult> {
  const { actors, inFlight, until, documentBytes } = scenario;
  const { calls, ms } = { calls: Number.POSITIVE_INFINITY, ms: Number.POSITIVE_INFINITY, ...until };
  const document = documentBytes === 0 ? undefined : new Uint8Array(documentBytes).fill(7);
  const latencies = new Latencies();
  const failures: Record<string, number> = {};
  const fail = (why: string, count: number) => {
    failures[why] = (failures[why] ?? 0) + count;
  };
  let made = 0;
  let settled = 0;
  const begun = performance.now();
  let last = begun;
  const caller = async () => {
    for (let now = performance.now(); made < calls && now < begun + ms; now = last) {
      const id = made++;
      try {
        const answer = await call(id % actors, order(id), document);
        last = performance.now();
        if (answer === id) latencies.add(last - now);
        else fail("WRONG_ANSWER", 1);
      } catch (error) {
        fail((error as { code?: string }).code ?? String(error), 1);
        await sleep(PAUSE_MS);
        last = performance.now();
      }
      settled++;
    }
  };
  const over = new AbortController();
  const deadline = sleep(LOST_AFTER_MS, undefined, over).catch(() => {});
  await Promise.race([Promise.all(Array.from({ length: inFlight }, caller)), deadline]);
  over.abort();
  if (made > settled) fail("LOST", made - settled);
  return { ms: last - begun, latencies: latencies.counts(), failures };
}
