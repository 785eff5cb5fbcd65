import { describe, expect, it } from "vitest";
import { type DnsRecord, type Message, query, response } from "../src/dns/message.js";
import type { MdnsDiscoveryOptions } from "../src/options.js";
import { Medium, Station } from "./support/medium.js";
import { answersOf, goodbye, recordsOf, TYPE } from "./support/records.js";
import { World } from "./support/world.js";

/** Makes a short delay 45 ms, so the browsing queries are sent at 45, 1090 and 3225 ms. A packet travels for 1 ms. */
const random = () => 0.25;
const { ptr, srv, txt, address } = recordsOf("node-1");
const says = (...answers: DnsRecord[]) => response({ answers });
const asks = (name: string, type: string, unicast = false) => query({ questions: [{ name, type, unicast }] });

/** Browses while another host sends messages, each at its time. */
async function play(script: Record<number, Message>, forMs: number, options: Partial<MdnsDiscoveryOptions> = {}) {
  const world = new World();
  const browsing = world.browse(undefined, { random, ...options });
  for (const [at, message] of Object.entries(script)) world.clock.schedule(Number(at), () => world.medium.say(message));
  await world.clock.advance(forMs);
  const own = world.sent("query").filter(({ from }) => from.address === "10.0.0.1");
  return { browsing, queries: own.map(({ at, message }) => `${at} ${message.questions.map(({ type }) => type)}`) };
}

describe("the times of queries", () => {
  it.each<[string, Record<number, Message>, string[]]>([
    ["is sent at most 500 ms before its own", { 589: asks(TYPE, "PTR") }, ["45 PTR"]],
    ["is sent earlier", { 588: asks(TYPE, "PTR") }, ["45 PTR", "1090 PTR"]],
    ["is for another service", { 800: asks("_http._tcp.local", "PTR") }, ["45 PTR", "1090 PTR"]],
    ["is for another type", { 800: asks(TYPE, "SRV") }, ["45 PTR", "1090 PTR"]],
    ["gets a unicast response", { 800: asks(TYPE, "PTR", true) }, ["45 PTR", "1090 PTR"]],
    [
      "has an unknown answer beside a known one",
      {
        200: says(...answersOf("node-1")),
        800: { ...asks(TYPE, "PTR"), answers: [ptr, recordsOf("other").ptr] },
      },
      ["45 PTR", "1090 PTR"],
    ],
  ])(
    "a browsing query of another host replaces the browser's only if it is the same: it %s",
    async (_, script, sent) => {
      expect((await play(script, 2000)).queries).toEqual(sent);
    },
  );

  it.each<[string, Record<number, Message>, string[]]>([
    ["no other host queries it", {}, ["246 SRV", "1291 SRV", "3426 SRV"]],
    [
      "other records arrive meanwhile",
      { 220: says(address, txt), 600: says(txt) },
      ["246 SRV", "1291 SRV", "3426 SRV"],
    ],
    ["another host sends the first query", { 210: asks(srv.name, "SRV") }, ["1256 SRV", "3391 SRV"]],
    [
      "another host has queried before it was missing",
      { 100: asks(srv.name, "SRV") },
      ["246 SRV", "1291 SRV", "3426 SRV"],
    ],
    ["another host sends the second query", { 790: asks(srv.name, "SRV") }, ["246 SRV", "2926 SRV"]],
    ["another host queries too early", { 789: asks(srv.name, "SRV") }, ["246 SRV", "1291 SRV", "3426 SRV"]],
    ["it arrives", { 500: says(srv, address) }, ["246 SRV"]],
  ])("a missing record is queried no more often than needed if %s", async (_, script, sent) => {
    const { queries } = await play({ 200: says(ptr, txt), ...script }, 4000);
    expect(queries.filter((each) => !each.endsWith("PTR"))).toEqual(sent);
  });

  it("the address of a host with two instances is queried once", async () => {
    const second = recordsOf("node-2", { host: address.name, port: 2 });
    const { queries } = await play({ 200: says(ptr, srv, txt, second.ptr, second.srv, second.txt) }, 2000);
    expect(queries).toEqual(["45 PTR", "246 A,AAAA", "1090 PTR", "1291 A,AAAA"]);
  });

  it("the browser does not query a host whose name is invalid", async () => {
    const { queries } = await play({ 200: says(ptr, txt, recordsOf("node-1", { host: "." }).srv) }, 2000);
    expect(queries).toEqual(["45 PTR", "1090 PTR"]);
  });

  it("a query that is due within 20 ms after another waits for the rest of that time", async () => {
    expect((await play({ 4: says(ptr, txt) }, 100)).queries).toEqual(["45 PTR", "65 SRV"]);
  });

  it("an expired record is queried again, and a refresh is left out if another host has sent it", async () => {
    const script = { 199: says(ptr, txt, { ...srv, ttl: 10 }, address), 8210: asks(srv.name, "SRV") };
    const { queries } = await play(script, 10_500);
    expect(queries.filter((each) => !each.endsWith("PTR"))).toEqual(["8750 SRV", "9250 SRV", "9750 SRV", "10245 SRV"]);
  });
});

describe("the times of listings", () => {
  const [one, two] = [1, 2].map((port) => says(...answersOf(`node-${port}`, { port }))) as [Message, Message];

  it.each<[string, Record<number, Message>, Partial<MdnsDiscoveryOptions>, number, number[]]>([
    ["an empty first listing", {}, { firstListingMs: 700 }, 700, [0]],
    ["a first listing without a wait", { 200: one }, { settleMs: 0 }, 201, [1]],
    ["a first listing with a long wait", { 200: one }, { settleMs: 900 }, 1101, [1]],
    ["a first listing whose wait would be too long", { 1450: one }, {}, 1500, [1]],
    ["one listing for two changes in quick succession", { 2000: one, 2010: two }, {}, 2021, [0, 2]],
    ["a first listing that repeated records do not delay", { 200: one, 300: one }, {}, 321, [1]],
    ["an instance without a TXT record, after two queries", { 2000: says(ptr, srv, address) }, {}, 3111, [0, 1]],
    [
      "an instance with a host name and no address",
      { 2000: says(ptr, srv, recordsOf("node-1", { txt: ["host=db.test"] }).txt) },
      {},
      2021,
      [0, 1],
    ],
  ])("a subscription delivers %s in time", async (_, script, options, atMs, lengths) => {
    const { browsing } = await play(script, 5000, options);
    expect([browsing.lastAfterMs, browsing.listings.map(({ length }) => length)]).toEqual([atMs, lengths]);
  });

  it("a host without an address is reported only after both of its types were queried twice", async () => {
    const script = { 200: two, 2000: says(ptr, srv, txt), 2600: asks(address.name, "A") };
    expect((await play(script, 3090)).browsing.problems).toEqual([]);
    expect((await play(script, 3120)).browsing.problems).toMatchObject([{ code: "MALFORMED_RECORD" }]);
  });
});

describe("the contents of listings", () => {
  it.each([
    [10, 0, [], { priority: "10", weight: "0" }],
    [0, 5, [], { priority: "0", weight: "5" }],
    [5, 5, ["weight=9"], { priority: "5", weight: "9" }],
  ])("the priority %i and the weight %i with the TXT record %j give %j", async (priority, weight, texts, metadata) => {
    const weighted = { ...srv, data: { ...srv.data, priority, weight } };
    const { browsing } = await play(
      { 200: says(ptr, weighted, recordsOf("node-1", { txt: texts }).txt, address) },
      500,
    );
    expect(browsing.last).toEqual([{ host: "10.0.0.7", port: 7337, metadata }]);
  });

  it.each([
    [["10.0.0.8", "10.0.0.7", "10.0.0.9"], "10.0.0.7"],
    [["10.0.0.9", "10.0.0.8", "10.0.0.7"], "10.0.0.7"],
    [["1.0.0.7", "10.0.0.7"], "10.0.0.7"],
    [["1::7", "192.168.0.7"], "192.168.0.7"],
  ])("of the addresses %j, every browser lists %s", async (addresses, host) => {
    const records = addresses.map((each) => recordsOf("node-1", { address: each }).address as DnsRecord);
    expect((await play({ 200: says(ptr, srv, txt, ...records) }, 500)).browsing.last).toMatchObject([{ host }]);
  });

  it.each([
    ["10.0.0.7:7337:worker-12", "10.0.0.7:7337:worker-13", true],
    ["10.0.0.7:7337:worker-1-old", "10.0.0.7:7337:worker-1-new", false],
    ["a:worker-1", "a:worker-2", false],
  ])("whether a ready %s stays listed beside a later %s that is not ready is %s", async (older, later, stays) => {
    const records = [
      ...answersOf("a", { txt: [`id=${older}`] }),
      ...answersOf("b", { txt: [`id=${later}`, "ready=false"] }),
    ];
    expect((await play({ 200: says(...records) }, 500)).browsing.ids).toEqual([stays ? older : later]);
  });

  it("a goodbye of one of two addresses makes the other one the listed address", async () => {
    const second = { ...address, data: "10.0.0.8" };
    const script = { 200: says(ptr, srv, txt, address, second), 2000: says(...goodbye([address])) };
    expect((await play(script, 3100)).browsing.last).toMatchObject([{ host: "10.0.0.8" }]);
  });

  it("an overflow is reported with the limit, but not because of the goodbye of an unlisted instance", async () => {
    const script = {
      200: says(...answersOf("a")),
      300: says(...goodbye(answersOf("b"))),
      600: says(...answersOf("c")),
    };
    expect((await play(script, 500, { maxInstances: 1 })).browsing.problems).toEqual([]);
    const message = expect.stringMatching(/more than 1 instances.*Raise maxInstances/);
    expect((await play(script, 700, { maxInstances: 1 })).browsing.problems).toMatchObject([
      { code: "INVALID_RESPONSE", adapter: "mdns(orders)", message },
    ]);
  });
});

describe("an interface that comes back", () => {
  async function unplugged() {
    const world = new World();
    const station = new Station([world.medium, "10.0.0.1"], [new Medium({ clock: world.clock }), "172.17.0.1"]);
    const browsing = world.browse(station);
    await world.clock.advance(200);
    world.medium.say(says(...answersOf("node-1")));
    await world.clock.advance(2000);
    station.unplug();
    return { world, station, browsing };
  }

  it("the instances of an interface have firstListingMs to respond after its last return", async () => {
    const { world, station, browsing } = await unplugged();
    station.plug();
    await world.clock.advance(1000);
    station.unplug();
    station.plug();
    await world.clock.advance(1519);
    expect(browsing.ids).toEqual(["node-1"]);
    await world.clock.advance(1);
    expect(browsing.ids).toEqual([]);
  });

  it("the instances stay listed if their interface goes again after they have responded", async () => {
    const { world, station, browsing } = await unplugged();
    station.plug();
    world.medium.say(says(...answersOf("node-1")));
    await world.clock.advance(1000);
    station.unplug();
    await world.clock.advance(60_000);
    expect(browsing.ids).toEqual(["node-1"]);
  });

  it("a subscription that ends while it waits for those responses leaves no timer", async () => {
    const { world, station, browsing } = await unplugged();
    station.plug();
    await browsing.stop();
    expect(world.clock.pending).toBe(0);
  });
});
