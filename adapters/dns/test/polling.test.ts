import type { Answer } from "dns-packet";
import { describe, expect, it } from "vitest";
import { a, aaaa, cname, NXDOMAIN, SERVFAIL, soa, srv } from "./support/replies.js";
import type { Behaviour } from "./support/simulated-servers.js";
import { SERVICE, World } from "./support/world.js";

const ADDRESSES = { name: "orders.example", port: 7337, type: "A" } as const;
const answering = (...ttls: number[]): ReturnType<Behaviour> => ({
  answers: ttls.map((ttl, index) => a("orders.example", `10.1.0.${index}`, ttl)),
});

/** Times of the queries, in seconds. */
async function secondsOf(reply: ReturnType<Behaviour>, forSeconds: number, options = {}): Promise<number[]> {
  const world = new World(() => reply);
  world.subscribe({ ...ADDRESSES, ...options });
  await world.clock.advance(forSeconds * 1000);
  return world.servers.log.map(({ at }) => Math.round(at / 100) / 10);
}

describe("polling", () => {
  it("a subscription queries again when the shortest TTL has passed", async () => {
    expect(await secondsOf(answering(20, 12), 30)).toEqual([0, 12, 24]);
  });

  it("a subscription queries again when the TTL of an additional address has passed", async () => {
    const reply = {
      answers: [srv(SERVICE, "n1.example", 1, { ttl: 20 })],
      additionals: [a("n1.example", "10.1.0.1", 8)],
    };
    expect(await secondsOf(reply, 20, { name: SERVICE, port: undefined })).toEqual([0, 8, 16]);
  });

  it("a subscription does not query before minPollMs", async () => {
    expect(await secondsOf(answering(0), 3)).toEqual([0, 1, 2]);
    expect(await secondsOf(answering(1), 10, { minPollMs: 4000 })).toEqual([0, 4, 8]);
  });

  it("a subscription queries after maxPollMs at the latest", async () => {
    expect(await secondsOf(answering(86_400), 65)).toEqual([0, 30, 60]);
    expect(await secondsOf(answering(86_400), 5, { maxPollMs: 2000 })).toEqual([0, 2, 4]);
  });

  it("a TTL with its top bit set counts as 0", async () => {
    expect(await secondsOf(answering(0x8000_0001), 3)).toEqual([0, 1, 2]);
  });

  it.each([
    ["the minimum of the SOA record", soa("example", 10, 3600)],
    ["the TTL of the SOA record, if that is shorter,", soa("example", 3600, 10)],
  ])("a subscription queries again after %s if there are no records", async (_, authority) => {
    expect(await secondsOf({ rcode: NXDOMAIN, authorities: [authority] }, 25)).toEqual([0, 10, 20]);
    expect(await secondsOf({ authorities: [authority] }, 25)).toEqual([0, 10, 20]);
  });

  it("a subscription queries again after about pollMs if an empty answer has no TTL", async () => {
    const seconds = await secondsOf({ rcode: NXDOMAIN }, 21, { pollMs: 10_000 });
    expect(seconds).toHaveLength(3);
    expect(seconds[1]).toBeGreaterThanOrEqual(9);
  });
});

describe("subscriptions", () => {
  it("a subscription delivers a change once, and nothing if only the order changes", async () => {
    let reply = answering(1, 1);
    const world = new World(() => reply);
    const { listings } = world.subscribe(ADDRESSES);
    await world.clock.advance(1500);
    reply = { answers: [a("orders.example", "10.1.0.1", 1), a("orders.example", "10.1.0.0", 1)] };
    await world.clock.advance(2000);
    reply = { rcode: NXDOMAIN, authorities: [soa("example", 1)] };
    await world.clock.advance(2000);
    reply = answering(1);
    await world.clock.advance(2000);
    expect(listings).toEqual([["10.1.0.0:7337", "10.1.0.1:7337"], [], ["10.1.0.0:7337"]]);
  });

  it("a subscription ends with an error after a failure, not with an empty listing", async () => {
    let reply: ReturnType<Behaviour> = answering(1);
    const world = new World(() => reply);
    const { listings, error } = world.subscribe(ADDRESSES);
    await world.clock.advance(500);
    reply = { rcode: SERVFAIL };
    await world.clock.advance(60_000);
    expect(listings).toEqual([["10.1.0.0:7337"]]);
    expect(error()).toMatchObject({
      code: "UNAVAILABLE",
      retryable: true,
      message: expect.stringContaining("SERVFAIL"),
    });
    expect(world.servers.log).toHaveLength(2);
  });
});

describe("the time of the next poll", () => {
  const failing = { rcode: SERVFAIL };
  const missing = (ttl: number) => ({ rcode: NXDOMAIN, authorities: [soa("example", ttl)] });
  const four = (ttl: number) => ({ answers: [a("n", "10.1.0.1", ttl)] });
  const service = (ttl: number, ...additionals: Answer[]) => ({ answers: [srv("n", "n", 1, { ttl })], additionals });

  it.each<[string, Record<string, ReturnType<Behaviour>>, number]>([
    ["the shorter TTL of both families", { A: four(20), AAAA: missing(12) }, 12],
    ["the TTL of the one family that has one", { A: four(20), AAAA: {} }, 20],
    ["five seconds if one family has failed", { A: four(20), AAAA: failing }, 5],
    ["a shorter TTL although one family has failed", { A: four(2), AAAA: failing }, 2],
    ["the TTL of an alias in the response", { A: { answers: [cname("n", "m", 7), a("m", "10.1.0.1")] }, AAAA: {} }, 7],
    ["the TTL of an alias without addresses", { A: { ...missing(20), answers: [cname("n", "m", 7)] }, AAAA: {} }, 7],
    ["pollMs if no SRV record and no TTL exist", { SRV: { rcode: NXDOMAIN } }, 9],
    ["the TTL of a missing service", { SRV: missing(12) }, 12],
    ["the TTL of a target's address", { SRV: service(20), A: four(12), AAAA: missing(20) }, 12],
    ["five seconds if a response for a target has no TTL", { SRV: service(20), A: four(20), AAAA: {} }, 5],
    ["five seconds if a query for a target has failed", { SRV: service(20), A: four(20), AAAA: failing }, 5],
    ["the shortest TTL of additional addresses", { SRV: service(20, a("n", "10.1.0.1"), a("n", "10.1.0.2", 8)) }, 8],
  ])("a subscription waits for %s", async (_, replies, seconds) => {
    const world = new World(({ type }) => replies[type]);
    world.subscribe({ name: "n", ...(replies.SRV ? {} : { port: 1 }), pollMs: 10_000, random: () => 0.99 });
    await world.clock.advance(21_000);
    const [, second] = world.servers.log.filter(({ type }) => type === (replies.SRV ? "SRV" : "A"));
    expect(Math.round((second?.at as number) / 1000)).toBe(seconds);
  });

  it("a target is queried again as soon as its address has expired, and every five seconds while that fails", async () => {
    const world = new World(({ type, at }) => (type === "SRV" ? service(60) : at < 1000 ? four(8) : failing));
    world.subscribe({ name: "n", type: "A", pollMs: 20_000 });
    await world.clock.advance(19_000);
    const queries = world.servers.log.filter(({ type }) => type === "A");
    expect(queries.map(({ at }) => Math.round(at / 1000))).toEqual([0, 8, 13, 18]);
  });

  it("an address is not taken from the cache at the moment at which it expires", async () => {
    const world = new World(({ type }) => (type === "SRV" ? service(60) : four(8)));
    const discovery = world.discovery({ name: "n", type: "A" });
    await world.clock.settle(discovery.lookup());
    await world.clock.advance(7999);
    await world.clock.settle(discovery.lookup());
    expect(world.servers.asked()).toEqual(["SRV n", "A n", "SRV n", "A n"]);
  });

  it("the IPv6 addresses of a target are cached, too, and all its additional addresses count", async () => {
    const additionals = [aaaa("n", "fd00::1"), aaaa("n", "fd00::2")];
    const world = new World(({ at }) => (at === 0 ? service(2, ...additionals) : service(2)));
    const { listings } = world.subscribe({ name: "n" });
    await world.clock.advance(3000);
    expect([listings, world.servers.asked()]).toEqual([[["[fd00::1]:1", "[fd00::2]:1"]], ["SRV n", "SRV n"]]);
  });
});

it("a subscription reports a lasting problem once, and again if it comes back", async () => {
  const failsAt = (at: number) => at < 3000 || at > 6000;
  const world = new World(({ type, at }) => (type === "A" ? answering(1) : { rcode: failsAt(at) ? SERVFAIL : 0 }));
  world.subscribe({ ...ADDRESSES, type: "both" });
  await world.clock.advance(5000);
  expect(world.problems).toHaveLength(1);
  await world.clock.advance(5000);
  expect(world.problems).toHaveLength(2);
});
