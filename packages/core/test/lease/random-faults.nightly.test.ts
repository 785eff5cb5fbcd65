import { describe, expect, it } from "vitest";
import { seededRandom } from "../../../testkit/src/seeded-random.js";
import { VirtualClock } from "../../../testkit/src/virtual-clock.js";
import { sleep } from "../../src/index.js";
import { type HeldLease, inMemoryLease, LeaseStore } from "../../src/lease/index.js";

const NODES = 4;
const TTL_MS = 10_000;
const SEEDS = 15;
const RUN_MS = 300_000;

/** Nodes that want one key all the time, while their connections delay, lose and refuse requests and answers. */
async function play(seed: number) {
  const clock = new VirtualClock();
  const random = seededRandom(seed);
  const store = new LeaseStore(clock);
  const holders = new Map<string, HeldLease>();
  const problems: string[] = [];
  let [highest, acquired] = [0, 0];
  const leases = Array.from({ length: NODES }, (_, index) => {
    return inMemoryLease({ name: `node-${index}`, clock, store, random, ttlMs: TTL_MS });
  });

  /** Up to three times the time-to-live, so that requests arrive when their sender has long given up. */
  const fault = async () => {
    const dice = random();
    if (dice < 0.1) throw new Error("refused");
    await sleep(clock, dice < 0.3 ? 3 * TTL_MS * random() : 50 * random());
  };
  const work = async (lease: (typeof leases)[number]) => {
    const owner = lease.name;
    while (clock.now() < RUN_MS) {
      const abort = new AbortController();
      if (random() < 0.2) clock.schedule(1_000 * random(), () => abort.abort());
      const held = await lease.acquire("key", { owner, signal: abort.signal }).catch(() => undefined);
      if (held) {
        acquired++;
        for (const [other, { lost }] of holders) {
          if (!lost.aborted) problems.push(`${clock.now()}: ${owner} and ${other} hold the key`);
        }
        if (held.token <= highest) problems.push(`${clock.now()}: the token ${held.token} follows ${highest}`);
        highest = held.token;
        holders.set(owner, held);
        await sleep(clock, 4 * TTL_MS * random(), held.lost);
        holders.delete(owner);
        if (random() < 0.7) await held.release();
      }
      await sleep(clock, 500 * random());
    }
  };
  for (const lease of leases) Object.assign(lease.faults, { before: fault, after: fault });
  const working = Promise.all(leases.map(work));
  await clock.advance(RUN_MS + 10 * TTL_MS);
  await working;
  const disposed = Promise.all(leases.map((lease) => lease[Symbol.asyncDispose]()));
  await clock.advance(10 * TTL_MS);
  await disposed;
  return { problems, acquired, pending: clock.pending };
}

describe("leases of nodes with bad connections", () => {
  it("no two nodes hold a key at once, tokens grow, and no timer is left", async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { problems, acquired, pending } = await play(seed);
      expect({ seed, problems, pending }).toEqual({ seed, problems: [], pending: 0 });
      expect(acquired).toBeGreaterThan(5);
    }
  });
});
