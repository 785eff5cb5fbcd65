import { expect, it, onTestFinished } from "vitest";
import { DiscoveryError, defineDiscovery, formatEndpoint, inMemoryDiscovery } from "../src/index.js";
import { noJitter, world } from "./support/world.js";

/** A plugin whose watches are served by one server, and whose lookups by another. */
async function watching(more: { checkMs?: number } = {}, problemOfLookup?: DiscoveryError) {
  const { a: leader, clock } = world();
  const follower = inMemoryDiscovery(["a:1"]);
  leader.set(["a:1"]);
  const seen = { listings: [] as string[], problems: [] as string[], lookups: 0, watches: 0, isDoubtful: false };
  const discovery = defineDiscovery({
    name: "plugin",
    clock,
    random: noJitter,
    ...more,
    lookup({ report }) {
      seen.lookups++;
      if (seen.isDoubtful) report(new DiscoveryError("UNAVAILABLE", "no leader"));
      if (problemOfLookup) report(problemOfLookup);
      return leader.lookup();
    },
    subscribe(request) {
      seen.watches++;
      return follower.subscribe(request);
    },
  });
  onTestFinished(async () => await clock.settle(discovery[Symbol.asyncDispose]()));
  const report = ({ message }: Error) => void seen.problems.push(message);
  void (async () => {
    for await (const listing of discovery.subscribe({ report })) seen.listings.push(listing.map(formatEndpoint).join());
  })().catch(report);
  await clock.advance(0);
  return { clock, follower, leader, seen };
}

it("a frozen watch follows the lookups, reports that once, and never returns to its stale listing", async () => {
  const { clock, follower, leader, seen } = await watching();
  for (const next of ["b:1", "c:1"]) {
    leader.set([next]);
    await clock.advance(22_000);
    expect(seen.listings.at(-1)).toBe(next);
  }
  follower.set(["d:1"]);
  await clock.advance(0);
  expect(seen).toMatchObject({ listings: ["a:1", "b:1", "c:1", "d:1"], watches: 3 });
  expect(seen.problems).toEqual([expect.stringContaining("the watch has missed")]);
});

it("a quiet watch costs three lookups a minute, and one with changes costs none", async () => {
  const { clock, follower, seen } = await watching();
  await clock.advance(60_000);
  for (let port = 2; port < 20; port++, await clock.advance(10_000)) follower.set([`a:${port}`]);
  expect(seen).toMatchObject({ lookups: 3, watches: 1, problems: [] });
});

it("a watch that is a second behind the lookup is not reported", async () => {
  const { clock, follower, leader, seen } = await watching();
  leader.set(["b:1"]);
  await clock.advance(20_000);
  follower.set(["b:1"]);
  await clock.advance(10_000);
  expect(seen).toMatchObject({ listings: ["a:1", "b:1"], lookups: 1, watches: 1, problems: [] });
});

it("a quiet watch outlasts one failed lookup, and fails with the second one in a row", async () => {
  const { clock, leader, seen } = await watching();
  leader.outage = new Error("no leader");
  await clock.advance(20_000);
  expect(seen).toMatchObject({ lookups: 1, problems: [] });
  await clock.advance(5_000);
  expect(seen.problems).toEqual(["plugin: no leader. The listing may be stale."]);
});

it("a lookup that doubts its own server does not replace the listing of the watch", async () => {
  const { clock, leader, seen } = await watching();
  seen.isDoubtful = true;
  leader.set(["old:1"]);
  await clock.advance(60_000);
  expect(seen).toMatchObject({ listings: ["a:1"], problems: ["no leader"] });
});

it("a watch is not checked with checkMs: Infinity", async () => {
  const { clock, seen } = await watching({ checkMs: Infinity });
  await clock.advance(600_000);
  expect(seen.lookups).toBe(0);
});

it("a quiet watch is checked checkMs after its last change, less up to a tenth", async () => {
  const { clock, follower, leader, seen } = await watching({ checkMs: 1_000 });
  await clock.advance(500);
  for (const server of [leader, follower]) server.set(["b:1"]);
  await clock.advance(949);
  expect(seen.lookups).toBe(0);
  await clock.advance(1);
  expect(seen.lookups).toBe(1);
});

it("a watch gets a tenth of checkMs to deliver a change that a lookup has found", async () => {
  const { clock, leader, seen } = await watching({ checkMs: 1_000 });
  leader.set(["b:1"]);
  await clock.advance(1_049);
  expect(seen.listings).toEqual(["a:1"]);
  await clock.advance(1);
  expect(seen.listings).toEqual(["a:1", "b:1"]);
});

it("a failed lookup is repeated after a fifth of checkMs, unless the watch delivers a change meanwhile", async () => {
  const { clock, follower, leader, seen } = await watching({ checkMs: 1_000 });
  leader.outage = new DiscoveryError("FORBIDDEN", "no access.");
  await clock.advance(1_000);
  follower.set(["b:1"]);
  await clock.advance(1_149);
  expect(seen).toMatchObject({ lookups: 2, problems: [] });
  await clock.advance(1);
  expect(seen).toMatchObject({ lookups: 3, problems: ["no access. The listing may be stale."] });
});

it("a watch that freezes again after it has delivered a change is reported again", async () => {
  const { clock, follower, leader, seen } = await watching();
  for (const next of ["b:1", "c:1"]) {
    leader.set([next]);
    await clock.advance(25_000);
    follower.set([`other-${next}`]);
    await clock.advance(0);
  }
  expect(seen.problems).toEqual(Array(2).fill(expect.stringContaining("the watch has missed")));
});

it("a watch that has caught up with the lookup can return to its earlier listing", async () => {
  const { clock, follower, leader, seen } = await watching();
  leader.set(["b:1"]);
  await clock.advance(22_000);
  for (const next of ["b:1", "a:1"]) {
    follower.set([next]);
    await clock.advance(0);
  }
  expect(seen.listings).toEqual(["a:1", "b:1", "a:1"]);
});

it("a lookup with another problem than an outage corrects the watch, and leaves the report to it", async () => {
  const { clock, leader, seen } = await watching({}, new DiscoveryError("MALFORMED_RECORD", "no JSON"));
  leader.set(["b:1"]);
  await clock.advance(22_000);
  expect(seen).toMatchObject({ listings: ["a:1", "b:1"], problems: [expect.stringContaining("has missed")] });
});
