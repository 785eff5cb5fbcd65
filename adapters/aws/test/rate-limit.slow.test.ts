import { type Listing, supervise } from "@rollcall/core";
import { seededRandom, VirtualClock } from "@rollcall/testkit";
import { expect, it, onTestFinished } from "vitest";
import { ecsDiscovery } from "../src/index.js";
import { Account, refusal } from "./support/account.js";

const NODES = 100;
/** "Cluster resource read actions" on the page request-throttling of the ECS API reference: one bucket for all. */
const [BURST, PER_SECOND] = [100, 20];
const SEED = 1;

/** An account with the rate limit, and nodes that subscribe as a cluster does. */
async function simulate() {
  const [account, clock] = [new Account(), new VirtualClock()];
  const options = { client: account.client, cluster: "shop", service: "orders" };
  // Loading the SDK takes real time.
  await ecsDiscovery(options).lookup();
  const seen = { requests: 0, throttled: 0, failures: 0, refill: PER_SECOND };
  let [tokens, filledAt] = [BURST, clock.now()];
  account.before = () => {
    tokens = Math.min(BURST, tokens + (seen.refill * (clock.now() - filledAt)) / 1_000);
    filledAt = clock.now();
    seen.requests++;
    if (tokens >= 1) return void tokens--;
    seen.throttled++;
    throw refusal("ThrottlingException", "Rate exceeded");
  };
  const nodes = new Map<number, { stop: AbortController; listing: Listing }>();
  const stop = (n: number) => {
    account.tasks.delete(`t${n}`);
    nodes.get(n)?.stop.abort();
    nodes.delete(n);
  };
  const start = async (n: number) => {
    account.run({ id: `t${n}`, service: "orders", address: `10.0.0.${n}` });
    const node = { stop: new AbortController(), listing: [] as Listing };
    nodes.set(n, node);
    const random = seededRandom(`${SEED} ${n}`);
    const discovery = supervise(ecsDiscovery({ ...options, clock, random }), {
      clock,
      random,
      onChange: ({ state }) => void (state === "retrying" && seen.failures++),
    });
    for await (const listing of discovery.subscribe({ signal: node.stop.signal })) node.listing = listing;
  };
  onTestFinished(() => [...nodes.keys()].forEach(stop));
  for (let n = 1; n <= NODES; n++) void start(n);
  const isComplete = () => [...nodes.values()].every(({ listing }) => listing.length === NODES);
  const measure = async (act: () => Promise<unknown>) => {
    Object.assign(seen, { requests: 0, throttled: 0, failures: 0 });
    const startedAt = clock.now();
    await act();
    const seconds = (clock.now() - startedAt) / 1_000;
    const measured = { ...seen, seconds, perSecond: seen.requests / seconds };
    console.log(`seed ${SEED}:`, JSON.stringify(measured));
    return measured;
  };
  const first = await measure(() => clock.until(isComplete));
  return { clock, first, isComplete, measure, seen, start, stop };
}

it("100 nodes that start at once get their listings without a failure, and then use a third of the limit", async () => {
  const { clock, first, measure } = await simulate();
  expect(first.failures).toBe(0);
  const idle = await measure(() => clock.advance(300_000));
  expect(idle).toMatchObject({ throttled: 0, failures: 0 });
  expect(idle.perSecond).toBeLessThan(PER_SECOND / 3);
});

it("a rolling restart of 100 nodes stays within the limit", async () => {
  const { clock, measure, start, stop } = await simulate();
  await clock.advance(60_000);
  const restart = await measure(async () => {
    for (let n = 1; n <= NODES; n++) {
      stop(n);
      void start(NODES + n);
      await clock.advance(3_000);
    }
  });
  expect(restart).toMatchObject({ throttled: 0, failures: 0 });
});

it("100 nodes slow down and keep their listings while other programs use up the limit", async () => {
  const { clock, isComplete, measure, seen } = await simulate();
  seen.refill = 0;
  await clock.advance(120_000);
  const starved = await measure(() => clock.advance(300_000));
  expect(starved.perSecond).toBeLessThan(3);
  expect(starved.failures).toBeGreaterThan(0);
  expect(isComplete()).toBe(true);
  seen.refill = PER_SECOND;
  await clock.advance(120_000);
  expect((await measure(() => clock.advance(60_000))).failures).toBe(0);
});
