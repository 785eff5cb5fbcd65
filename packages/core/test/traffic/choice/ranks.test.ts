import { describe, expect, it } from "vitest";
import { seededRandom } from "../../../../testkit/src/seeded-random.js";
import { VirtualClock } from "../../../../testkit/src/virtual-clock.js";
import { normalizeListing } from "../../../src/adapter/index.js";
import { inMemoryDiscovery } from "../../../src/index.js";
import { prefer } from "../../../src/traffic/index.js";
import { type Outcome, type PickRules, preferred, Upstreams } from "../../../src/traffic/internal.js";

type Instances = Record<string, Record<string, string>>;

const listingOf = (instances: Instances) =>
  normalizeListing(
    Object.entries(instances).map(([host, metadata]) => ({ host, port: 1, metadata })),
    { name: "x" },
  );

function choosing(instances: Instances, rules: Partial<PickRules> = {}, isConnected?: (address: string) => boolean) {
  const clock = new VirtualClock();
  const upstreams = new Upstreams({ clock, random: seededRandom(1), ...rules }, isConnected);
  upstreams.set(listingOf(instances));
  const byHost = (host: string) => upstreams.pick(({ instance }) => instance.host === host) ?? expect.fail(host);
  const end = (host: string, outcome: Outcome, times = 1) => {
    for (let call = 0; call < times; call++) upstreams.begin(byHost(host))(outcome);
  };
  const statusOf = (host: string) => upstreams.explain().find(({ address }) => address === `${host}:1`);
  const eject = (...hosts: string[]) => {
    for (const host of hosts) while (statusOf(host)?.ejectedForMs === 0) end(host, "failed");
  };
  /** The part of 1,000 picks that each group of hosts gets, in percent. A group is the first letter of a host. */
  const shares = (hasKeys = false) => {
    const hosts = Array.from({ length: 1_000 }, (_, key) => upstreams.pick(undefined, hasKeys ? key : undefined));
    const groups = Map.groupBy(hosts, (upstream) => upstream?.address[0] ?? "none");
    return Object.fromEntries(Array.from(groups, ([group, { length }]) => [group, Math.round(length / 10)]));
  };
  return { byHost, clock, eject, end, shares, statusOf, upstreams };
}

const SECOND = { priority: "1" };
const SPARE = { weight: "0" };
const HERE = { zone: "here" };

describe("instances of several ranks", () => {
  it.each<[string, Instances, Partial<PickRules>, Record<string, number>]>([
    ["the lowest priority", { c: { priority: "10" }, a: { priority: "2" }, b: { priority: "9" } }, {}, { a: 100 }],
    ["no spare", { b: SPARE, a: {} }, {}, { a: 100 }],
    ["all of a priority whose weights are all 0", { a: SPARE, b: SPARE, c: SECOND }, {}, { a: 50, b: 50 }],
    ["the next priority for minReady", { a: {}, b: SECOND, c: { priority: "2" } }, { minReady: 2 }, { a: 50, b: 50 }],
    ["no next priority if minReady is met", { a: {}, a2: {}, b: SECOND }, { minReady: 2 }, { a: 100 }],
    ["no spare for minReady", { a: {}, b: SECOND, c: SPARE }, { minReady: 3 }, { a: 50, b: 50 }],
    ["the zone of the client", { b: { zone: "there" }, a: HERE }, { zone: "here" }, { a: 100 }],
    ["all zones with an empty zone", { a: { zone: "" }, b: HERE }, { zone: "" }, { a: 50, b: 50 }],
    ["other zones for minReady", { a: HERE, b: {}, c: SECOND }, { zone: "here", minReady: 2 }, { a: 50, b: 50 }],
    ["another zone before a later priority", { b: { ...HERE, ...SECOND }, a: {} }, { zone: "here" }, { a: 100 }],
    [
      "only the zone of the next priority if that meets minReady",
      { a: {}, c: SECOND, b: { ...HERE, ...SECOND } },
      { zone: "here", minReady: 2 },
      { a: 50, b: 50 },
    ],
  ])("give calls to %s, in a balancer and with prefer", (_, instances, rules, expected) => {
    expect(choosing(instances, rules).shares()).toEqual(expected);
    const groups = preferred(listingOf(instances), rules).map(({ host }) => host[0]);
    expect(new Set(groups)).toEqual(new Set(Object.keys(expected)));
  });

  const FOUR = { a: {}, x1: {}, x2: {}, x3: {} };
  it.each<[string, Instances, string[], Record<string, number>]>([
    ["half of a priority, to the other half", { a: {}, x: {}, b: SECOND }, ["x"], { a: 100 }],
    ["three of four, also to the next priority", { ...FOUR, b: SECOND }, ["x1", "x2", "x3"], { a: 50, b: 50 }],
    ["three of four, not to a spare", { ...FOUR, b: SPARE }, ["x1", "x2", "x3"], { a: 50, x: 50 }],
    ["a priority, to the next one before a spare", { x: {}, b: SECOND, c: SPARE }, ["x"], { b: 100 }],
    ["all others, to a spare", { x: {}, c: SPARE }, ["x"], { c: 100 }],
    ["all, to a doubted one if there is no other", { d: { doubted: "true" } }, ["d"], { d: 100 }],
  ])("pass calls and keys, after the ejection of %s", (_, instances, ejected, expected) => {
    const { eject, shares } = choosing(instances);
    eject(...ejected);
    expect(shares()).toEqual(expected);
    const roughly = Object.entries(expected).map(([group, share]) => [group, expect.closeTo(share, -1.5)]);
    expect(shares(true)).toEqual(Object.fromEntries(roughly));
  });

  it("count only ready instances for prefer, whose lookup chooses like its subscription", async () => {
    const listing = listingOf({ a: { ready: "false" }, b: SECOND, c: { priority: "2" } });
    expect(await prefer(inMemoryDiscovery(listing)).lookup()).toEqual(listing.slice(0, 2));
  });

  it("divide keys by weight, whatever the zone of the client is", () => {
    const { shares } = choosing({ a: HERE, b: { weight: "3" } }, { zone: "here" });
    expect(shares(true)).toEqual({ a: expect.closeTo(25, -1), b: expect.closeTo(75, -1) });
  });

  it("keep the weights of small instances after a huge one has left", () => {
    const small = { a: { weight: "1e-9" }, b: { weight: "3e-9" } };
    const { shares, upstreams } = choosing({ ...small, c: { weight: "1e12" } });
    expect(shares()).toEqual({ c: 100 });
    upstreams.set(listingOf(small));
    expect(shares()).toEqual({ a: 25, b: 75 });
  });

  it("keep the weights of huge instances that come after tiny ones", () => {
    const { shares, upstreams } = choosing({ c: { weight: "0.001" } });
    shares();
    upstreams.set(listingOf({ a: { weight: "1e6" }, b: { weight: "3e6" } }));
    expect(shares()).toEqual({ a: 25, b: 75 });
  });

  it("get calls only while they are connected", () => {
    const connected = new Set<string>();
    const { shares, upstreams } = choosing({ a: {}, b: SECOND }, {}, (address) => connected.has(address));
    expect([shares(), shares(true)]).toEqual([{ none: 100 }, { none: 100 }]);
    const after = ["unlisted:1", "b:1", "a:1"].map((address) => {
      connected.add(address);
      upstreams.connectionChanged(address);
      return shares();
    });
    expect(after).toEqual([{ none: 100 }, { b: 100 }, { a: 100 }]);
  });

  it("give a further attempt to the only allowed instance, however rare its turns are", () => {
    const light = { weight: "0.001" };
    const { byHost } = choosing({ a: {}, b: light });
    expect(byHost("b").address).toBe("b:1");
  });
});

describe("the ejection of an instance", () => {
  it("lasts 1 s after three failures, and doubles with each failed trial up to 30 s", async () => {
    const { clock, end, statusOf } = choosing({ a: {}, x: {} });
    end("x", "failed", 2);
    const times = [statusOf("x")?.ejectedForMs];
    for (let trial = 0; trial < 7; trial++) {
      end("x", "failed");
      times.push(statusOf("x")?.ejectedForMs);
      await clock.advance(Number(times.at(-1)));
    }
    expect(times).toEqual([0, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000]);
  });

  it("is not prolonged by a call that fails during it, and ends with one that succeeds", async () => {
    const { clock, eject, end, statusOf } = choosing({ a: {}, x: {} });
    eject("x");
    await clock.advance(400);
    end("x", "failed");
    expect(statusOf("x")).toMatchObject({ ejectedForMs: 600, totals: { ejections: 1 } });
    end("x", "ok");
    expect(statusOf("x")).toMatchObject({ ejectedForMs: 0, failures: 0 });
  });

  it("ends with a single call, during which the instance gets no other", async () => {
    const { byHost, clock, eject, shares, upstreams } = choosing({ a: {}, x: {} });
    eject("x");
    await clock.advance(999);
    expect(shares(true)).toEqual({ a: 100 });
    await clock.advance(1);
    expect(shares(true)).toHaveProperty("x");
    const endTrial = upstreams.begin(byHost("x"));
    expect(shares()).toEqual({ a: 100 });
    endTrial("ok");
    expect(shares()).toEqual({ a: 50, x: 50 });
  });

  it("is not ended by the success of a call that has begun before it", () => {
    const { byHost, eject, statusOf, upstreams } = choosing({ a: {}, x: {} });
    const endEarlier = upstreams.begin(byHost("x"));
    eject("x");
    endEarlier("ok");
    expect(statusOf("x")?.ejectedForMs).toBe(1_000);
  });

  it.each([
    ["another id", { id: "new" }, 0],
    ["other metadata", { metadata: { version: "2" } }, 1_000],
  ])("is left, when the instance is listed with %s, with the right time", (_, change, ejectedForMs) => {
    const { eject, statusOf, upstreams } = choosing({ x: {} });
    eject("x");
    upstreams.set([{ host: "x", port: 1, ...change }]);
    expect(statusOf("x")).toMatchObject({ ejectedForMs, failures: ejectedForMs && 3 });
  });

  it("is short for an instance that has taken over the calls of an ejected one", () => {
    const { eject, end, statusOf } = choosing({ a: {}, b: {}, x: {} });
    eject("x");
    end("a", "ok");
    eject("a");
    expect(statusOf("a")?.ejectedForMs).toBe(125);
  });

  it.each([false, true])("ends for all at the first success after all were ejected (with keys: %s)", (hasKeys) => {
    const { eject, end, shares, statusOf } = choosing({ a: {}, b: {} });
    eject("a", "b");
    shares(hasKeys);
    end("a", "ok");
    expect(statusOf("b")?.ejectedForMs).toBe(0);
    // The next success says nothing about an instance that then fails alone.
    end("b", "failed");
    shares(hasKeys);
    end("a", "ok");
    expect(statusOf("b")?.ejectedForMs).toBe(2_000);
  });
});

it("a call counts as load for the rest of its second and for the next one, and not again at its end", async () => {
  const { byHost, clock, statusOf, upstreams } = choosing({ a: {} });
  await clock.advance(5_500);
  const end = upstreams.begin(byHost("a"));
  const loads = [];
  for (const ms of [1_499, 1]) {
    await clock.advance(ms);
    loads.push(statusOf("a")?.load);
  }
  end("ok");
  expect([...loads, statusOf("a")?.load]).toEqual([1, 0, 0]);
});

describe("a client with a zone", () => {
  const ZONES = { a: HERE, a2: HERE, b: { zone: "there" }, b2: { zone: "there" } };

  it.each<[string, Outcome, Record<string, number>]>([
    ["succeeded", "ok", { a: 50, b: 50 }],
    ["was rejected", "rejected", { a: 100 }],
    ["was given up", undefined, { a: 100 }],
  ])("judges it by the time of successful calls alone, as a slow call shows that %s", async (_, outcome, expected) => {
    const { byHost, clock, shares, upstreams } = choosing(ZONES, { zone: "here" });
    await clock.advance(60_000);
    upstreams.begin(byHost("a"))("ok");
    const end = upstreams.begin(byHost("a"));
    await clock.advance(1_000);
    end(outcome);
    expect(shares()).toEqual(expected);
  });

  it("takes a long call for a long poll if a later call has overtaken it", async () => {
    const { byHost, clock, end, shares, upstreams } = choosing(ZONES, { zone: "here" });
    const endPoll = upstreams.begin(byHost("a"));
    await clock.advance(1_000);
    end("a", "ok");
    endPoll("ok");
    expect(shares()).toEqual({ a: 100 });
  });

  it("stays there beside an instance that is ejected and keeps failing", () => {
    const { eject, end, shares } = choosing({ ...ZONES, a3: HERE }, { zone: "here" });
    eject("a3");
    end("a3", "failed", 20);
    expect(shares()).toEqual({ a: 100 });
  });

  it("does not count the zone of a spare among the zones of the clients", () => {
    const instances = { a: HERE, b: { zone: "there", weight: "3" }, c: { zone: "third", ...SPARE } };
    expect(choosing(instances, { zone: "here" }).shares()).toEqual({ a: 50, b: 50 });
  });
});

it("a further attempt goes to a working instance, although the ejected ones get a part of the first attempts", () => {
  const { eject, upstreams } = choosing({ a: {}, x1: {}, x2: {}, x3: {} });
  eject("x1", "x2", "x3");
  for (const hasKeys of [false, true]) {
    const picks = Array.from({ length: 50 }, (_, key) => upstreams.pick(() => true, hasKeys ? key : undefined));
    expect(new Set(picks.map((each) => each?.address))).toEqual(new Set(["a:1"]));
  }
});

it("a further attempt with a key goes to an ejected instance only if that is allowed", () => {
  const { eject, upstreams } = choosing({ x: {}, y: {} });
  eject("x", "y");
  const picks = Array.from({ length: 20 }, (_, key) => upstreams.pick(({ address }) => address === "y:1", key));
  expect(new Set(picks.map((each) => each?.address))).toEqual(new Set(["y:1"]));
});

it("an instance that has left the listing without calls in flight returns with new counters", () => {
  const { end, statusOf, upstreams } = choosing({});
  const listing = listingOf({ a: {} });
  upstreams.set(listing);
  end("a", "failed");
  for (const next of [[], listing]) upstreams.set(next);
  expect(statusOf("a")).toMatchObject({ failures: 0, totals: { calls: 0 } });
});

it.each([
  [0, 1_000],
  [1, 125],
])("after %i failures in the last 100 calls of the service, an ejection lasts %i ms", (failures, ejectedForMs) => {
  const { eject, end, statusOf } = choosing({ a: {}, x: {} });
  end("a", "failed", failures);
  end("a", "ok", 50);
  eject("x");
  expect(statusOf("x")?.ejectedForMs).toBe(ejectedForMs);
});

it("two instances that fail in turn are ejected only after ten failures each", () => {
  const { end, statusOf } = choosing({ a: {}, x: {} });
  const isEjected = Array.from({ length: 10 }, () => {
    for (const host of ["a", "x"]) end(host, "failed");
    return statusOf("x")?.ejectedForMs !== 0;
  });
  expect(isEjected.indexOf(true)).toBe(9);
});
