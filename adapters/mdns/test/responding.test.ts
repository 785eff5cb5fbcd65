import { describe, expect, it } from "vitest";
import { type DnsRecord, type Message, query, response } from "../src/dns/message.js";
import { hostNameFor } from "../src/dns/names.js";
import { ASKER, announced, NAME, SERVICE_TYPES, typesOf } from "./support/announced.js";
import { Medium, Station } from "./support/medium.js";
import { recordsOf, TYPE } from "./support/records.js";
import { World } from "./support/world.js";

const SELF = { host: "10.0.0.7", port: 7337, id: "node-1" };
const HOST = hostNameFor(NAME);
const { ptr, srv, txt, address } = recordsOf("node-1", { host: HOST });
const typePointer: DnsRecord = { ...ptr, name: SERVICE_TYPES, data: TYPE };
const PTR = { name: TYPE, type: "PTR" };
const SRV = { name: NAME, type: "SRV" };
/** Makes a short delay 45 ms, and the delay of the first probe 62.5 ms. A packet travels for 1 ms. */
const random = () => 0.25;

/** Messages of another host, by the time at which it sends them. */
type Script = Record<number, Message>;

/** Plays a script, and returns the packets of the instance as `time types`, with `+` before additional records. */
async function play(world: World, script: Script, forMs = 3000): Promise<string[]> {
  const start = world.clock.now();
  for (const [at, message] of Object.entries(script)) world.clock.schedule(Number(at), () => world.medium.say(message));
  await world.clock.advance(forMs);
  const own = world.medium.log.filter(({ at, from }) => at >= start && from.address === SELF.host);
  return own.map(({ at, to, message: { kind, answers, additionals } }) => {
    const further = additionals.length > 0 ? ` + ${typesOf(additionals)}` : "";
    const what = kind === "query" ? "probe" : `${typesOf(answers)}${further}${to ? " by unicast" : ""}`;
    return `${Math.floor(at - start)} ${what}`;
  });
}

const asks = (...questions: Message["questions"]) => query({ questions });
const says = (...answers: DnsRecord[]) => response({ answers });
const ALL = "A,PTR,PTR,SRV,TXT";

describe("the responses of an announced instance", () => {
  it.each<[string, Script, string[]]>([
    ["delays a shared record", { 0: asks(PTR) }, ["46 PTR + A,SRV,TXT"]],
    ["delays a unique record that is queried with a shared one", { 0: asks(PTR, SRV) }, ["46 PTR,SRV + A,TXT"]],
    ["adds nothing to the service type", { 0: asks({ ...PTR, name: SERVICE_TYPES }) }, ["46 PTR"]],
    ["does not add an address to itself", { 0: asks({ name: HOST, type: "A" }) }, ["1 A"]],
    ["does not delay a probe", { 0: query({ questions: [PTR], authorities: [ptr] }) }, ["1 PTR + A,SRV,TXT"]],
    ["waits for further known answers", { 0: query({ questions: [PTR], truncated: true }) }, ["426 PTR + A,SRV,TXT"]],
    ["keeps the earlier time for two queries", { 0: asks(PTR), 30: asks(PTR) }, ["46 PTR + A,SRV,TXT"]],
    ["sends each record at its own time", { 0: asks(PTR), 10: asks(SRV) }, ["11 SRV + A", "46 PTR + TXT"]],
    ["repeats an additional record after a second", { 0: asks(SRV), 1000: asks(SRV) }, ["1 SRV + A", "1001 SRV + A"]],
    ["limits the rate of additional records", { 0: asks(PTR), 100: asks(SRV) }, ["46 PTR + A,SRV,TXT", "1046 SRV + A"]],
    [
      "defends its name every 250 ms",
      { 0: asks(SRV), 10: query({ questions: [SRV], authorities: [srv] }) },
      ["1 SRV + A", "251 SRV"],
    ],
    [
      "uses unicast only for the question with the QU bit",
      { 0: asks({ ...SRV, unicast: true }, { name: NAME, type: "TXT" }) },
      ["1 SRV + A by unicast", "1 TXT + A"],
    ],
    [
      "ignores a known answer of another instance",
      { 0: query({ questions: [PTR], answers: [recordsOf("other").ptr] }) },
      ["46 PTR + A,SRV,TXT"],
    ],
    [
      "finds its record among several known answers",
      { 0: query({ questions: [PTR], answers: [recordsOf("other").ptr, ptr] }) },
      [],
    ],
    [
      "ignores a later known answer that is about to expire",
      { 0: asks(PTR), 10: query({ answers: [{ ...ptr, ttl: 2249 }] }) },
      ["46 PTR + A,SRV,TXT"],
    ],
    ["omits what another host has added", { 0: asks(PTR), 10: response({ additionals: [ptr] }) }, []],
    [
      "responds although another host has sent a shorter TTL",
      { 0: asks(PTR), 10: says({ ...ptr, ttl: 4499 }) },
      ["46 PTR + A,SRV,TXT"],
    ],
    ["accepts half of its TTL from another host", { 0: says({ ...ptr, ttl: 2250 }) }, []],
    ["corrects less than half of its TTL", { 0: says({ ...ptr, ttl: 2249 }) }, ["46 PTR + A,SRV,TXT"]],
    ["does not correct the shared service type", { 0: says({ ...typePointer, ttl: 0 }) }, []],
    [
      "corrects a goodbye whatever other hosts know",
      { 0: says({ ...ptr, ttl: 0 }), 5: asks(PTR), 10: query({ answers: [ptr] }), 15: says(ptr) },
      ["46 PTR + A,SRV,TXT"],
    ],
    ["ignores the goodbye of a rival", { 0: says({ ...recordsOf("node-1", { port: 9 }).srv, ttl: 0 }) }, []],
    ["ignores the records of other instances", { 0: says(...Object.values(recordsOf("other"))) }, []],
    [
      "probes again if an additional record claims its host",
      { 0: response({ answers: [ptr], additionals: [{ ...address, data: "10.0.0.9" }] }), 20: asks(SRV) },
      ["63 probe", "313 probe", "563 probe", `813 ${ALL}`, `1813 ${ALL}`],
    ],
  ])("an instance %s", async (_, script, expected) => {
    const { world } = await announced({ random });
    expect(await play(world, script)).toEqual(expected);
  });

  it.each([
    [29_999, "by unicast"],
    [30_000, ""],
  ])("the QU bit counts only within a quarter of the TTL after a multicast: %i ms", async (afterMs, way) => {
    const { world } = await announced({ random });
    const sent = await play(world, { 0: asks(SRV), [afterMs]: asks({ ...SRV, unicast: true }) }, 31_000);
    expect(sent).toEqual(["1 SRV + A", `${afterMs + 1} SRV + A ${way}`.trim()]);
  });

  it("a missing type is denied with a unique NSEC record that lasts as long as the host", async () => {
    const { ask } = await announced();
    const [sent] = await ask({ questions: [{ name: HOST, type: "AAAA" }] });
    const data = { nextDomain: HOST, rrtypes: ["A"] };
    expect(sent?.message.answers).toEqual([{ type: "NSEC", name: HOST, ttl: 120, flush: true, data }]);
  });

  it("a legacy client gets no empty response to a query for another name", async () => {
    const { ask } = await announced();
    expect(await ask({ questions: [{ ...SRV, name: "other.local" }] }, { ...ASKER, port: 40_000 })).toEqual([]);
  });

  it("an update is announced twice without probes, and the old TXT record is never sent again", async () => {
    const { world, announcement, since } = await announced({ random });
    world.medium.say(asks(PTR));
    await world.clock.advance(10);
    await announcement.setReady?.(false);
    expect(await play(world, {})).toEqual([`0 ${ALL}`, `1000 ${ALL}`]);
    const records = world.sent("response", since).flatMap(({ message }) => message.answers);
    const texts = records.filter(({ type }) => type === "TXT").map(({ data }) => String(data));
    expect(texts).toEqual(["id=node-1,ready=false", "id=node-1,ready=false"]);
  });

  it("an update during new probes is announced only after three probes with the new record", async () => {
    const { world, station, announcement } = await announced({ random });
    station.renumber([SELF.host]);
    await world.clock.advance(400);
    await announcement.setReady?.(false);
    expect(await play(world, {}, 1000)).toEqual(["62 probe", "312 probe", "562 probe", `812 ${ALL}`]);
    expect(String(world.sent("query").at(-1)?.message.authorities[1]?.data)).toBe("id=node-1,ready=false");
  });

  it("an instance sends nothing on an interface that has gone, and leaves no timer for it", async () => {
    const { world, station } = await announced();
    station.renumber([SELF.host]);
    station.unplug();
    expect(world.clock.pending).toBe(0);
  });
});

describe("the probes of a new instance", () => {
  const UNDISTURBED = ["62 probe", "312 probe", "562 probe", `812 ${ALL}`];
  const RESTARTED = ["62 probe", "163 probe", "413 probe", "663 probe", `913 ${ALL}`];
  const DEFERRED = ["62 probe", "1101 probe", "1351 probe", "1601 probe"];
  const rival = recordsOf("node-1", { host: HOST, port: 9999, address: "10.0.0.9" });
  const probes = (...authorities: DnsRecord[]) => query({ authorities });
  const nsec: DnsRecord = { ...srv, type: "NSEC", data: { nextDomain: NAME, rrtypes: ["SRV"] } };

  it.each<[string, Message, string[]]>([
    ["a record of another name", says(recordsOf("other").srv), UNDISTURBED],
    ["its own record", says(srv), UNDISTURBED],
    ["a goodbye under its name", says({ ...rival.srv, ttl: 0 }), UNDISTURBED],
    ["an NSEC record under its name", says(nsec), UNDISTURBED],
    ["an address under the name of its host", says(ptr, rival.address), RESTARTED],
    ["an additional record under its name", response({ additionals: [rival.srv] }), RESTARTED],
    ["a probe for another name", probes(recordsOf("other", { port: 9999 }).srv), UNDISTURBED],
    ["a probe with a part of its own records", probes(srv), UNDISTURBED],
    ["a probe with an earlier address for its host", probes({ ...address, data: "10.0.0.6" }), UNDISTURBED],
    ["a probe with a later address for its host", probes(rival.address), DEFERRED],
    ["a probe with its TXT record and a later port", probes(txt, rival.srv), DEFERRED],
  ])("an instance that hears %s during its probes reacts as RFC 6762 section 8 says", async (_, message, expected) => {
    const world = new World();
    await using discovery = world.discovery(world.station(SELF.host), { random });
    discovery.announce(SELF, { report: (problem) => world.problems.push(problem) }).catch(() => {});
    expect(await play(world, { 100: message }, 1700)).toEqual(expected);
    expect(world.problems).toMatchObject(expected === RESTARTED ? [{ code: "CONFLICT", adapter: "mdns(orders)" }] : []);
  });

  it.each([
    { conflicts: 14, apartMs: 100, pauseMs: 0 },
    { conflicts: 15, apartMs: 100, pauseMs: 5000 },
    { conflicts: 15, apartMs: 714, pauseMs: 5000 },
    { conflicts: 15, apartMs: 715, pauseMs: 0 },
  ])(
    "after $conflicts conflicts that are $apartMs ms apart, the probes pause for $pauseMs ms, but only once",
    async ({ conflicts, apartMs, pauseMs }) => {
      const world = new World();
      await using discovery = world.discovery(world.station(SELF.host), { random: () => 0 });
      discovery.announce(SELF).catch(() => {});
      const conflict = () => {
        const name = world.sent("query").at(-1)?.message.questions[0]?.name as string;
        world.medium.say(says({ ...rival.srv, name }));
      };
      for (let count = 0; count < conflicts; count++) {
        await world.clock.advance(apartMs);
        conflict();
      }
      expect((await play(world, {}, 20_000))[0]).toBe(`${pauseMs + 1} probe`);
      conflict();
      expect((await play(world, {}))[0]).toBe("1 probe");
    },
  );

  it.each([
    ["when it has the name on every interface", false, 1851],
    ["when the last interface that still probes has gone", true, 900],
  ])("an announcement resolves %s", async (_, unplugs, atMs) => {
    const world = new World();
    const station = new Station([world.medium, SELF.host], [new Medium({ clock: world.clock }), "10.2.0.7"]);
    await using discovery = world.discovery(station, { random });
    world.clock.schedule(100, () => world.medium.say(probes(rival.address)));
    if (unplugs) world.clock.schedule(900, () => station.unplug(0));
    await world.clock.settle(discovery.announce(SELF));
    expect(world.clock.now()).toBe(atMs);
  });
});
