import { isReady } from "@rollcall/core/traffic";
import { describe, expect, it, onTestFinished } from "vitest";
import { query } from "../src/dns/message.js";
import { announced, NAME, SERVICE_TYPES, typesOf } from "./support/announced.js";
import { Medium, Station } from "./support/medium.js";
import { TYPE } from "./support/records.js";
import { World } from "./support/world.js";

describe("announcements", () => {
  it("an announcement begins within 250 ms with three probes 250 ms apart that have the records", async () => {
    const world = new World();
    await world.announce(world.station("10.0.0.7"));
    const probes = world.sent("query");
    expect(probes).toHaveLength(3);
    expect(probes[0]?.at).toBeLessThan(250);
    const intervals = probes.slice(1).map(({ at }, index) => Math.round(at - (probes[index]?.at as number)));
    expect(intervals).toEqual([250, 250]);
    for (const { message } of probes) {
      expect(message.questions.map(({ type }) => type)).toEqual(["ANY", "ANY"]);
      expect(message.questions[0]?.name).toBe(NAME);
      expect(typesOf(message.authorities)).toEqual(["A", "SRV", "TXT"]);
      expect(message.authorities.every(({ flush }) => !flush)).toBe(true);
    }
  });

  it("an announcement is sent 250 ms after the third probe, and once more after a second", async () => {
    const world = new World();
    await world.announce(world.station("10.0.0.7"));
    const lastProbe = world.sent("query").at(-1)?.at as number;
    await world.clock.advance(3_600_000);
    const announcements = world.sent("response");
    expect(announcements.map(({ at }) => Math.round(at - lastProbe))).toEqual([250, 1250]);
    for (const { message, to } of announcements) {
      expect(to).toBeUndefined();
      expect(typesOf(message.answers)).toEqual(["A", "PTR", "PTR", "SRV", "TXT"]);
    }
  });

  it("an announcement has the cache-flush bit on unique records, and the TTLs of RFC 6762", async () => {
    const { world } = await announced();
    const answers = world.sent("response")[0]?.message.answers ?? [];
    const seen = answers.map(({ type, flush, ttl }) => ({ type, flush, ttl }));
    expect(seen).toEqual([
      { type: "PTR", flush: false, ttl: 4500 },
      { type: "PTR", flush: false, ttl: 4500 },
      { type: "SRV", flush: true, ttl: 120 },
      { type: "TXT", flush: true, ttl: 4500 },
      { type: "A", flush: true, ttl: 120 },
    ]);
  });

  it("an announcement has the TTLs of the options", async () => {
    const { world } = await announced({ hostTtlMs: 5000, serviceTtlMs: 9000 });
    const answers = world.sent("response")[0]?.message.answers ?? [];
    expect(new Set(answers.map(({ type, ttl }) => `${type} ${ttl}`))).toEqual(
      new Set(["PTR 9", "SRV 5", "TXT 9", "A 5"]),
    );
  });
});

describe("announced addresses", () => {
  async function addressesOf(host: string, resolve?: () => Promise<string[]>, addresses = ["10.0.0.7", "fd00::7"]) {
    const world = new World();
    const station = new Station([world.medium, ...(addresses as [string])]);
    const discovery = world.discovery(station, {}, resolve);
    const announcement = await world.clock.settle(discovery.announce({ host, port: 7337, id: "n" }));
    const records = world.sent("response").flatMap(({ message }) => message.answers);
    const txt = records.find(({ type }) => type === "TXT")?.data as Buffer[];
    await announcement[Symbol.asyncDispose]();
    return {
      addresses: records.filter(({ type }) => type.startsWith("A")).map(({ data }) => data),
      txt: txt.map((text) => text.toString()),
      instance: announcement.instance,
    };
  }

  it.each([
    { host: "192.168.3.4", addresses: ["192.168.3.4"] },
    { host: "fd00::99", addresses: ["fd00::99"] },
    { host: "fe80::99%eth0", addresses: ["fe80::99"] },
    { host: "0.0.0.0", addresses: ["10.0.0.7"], listed: "10.0.0.7" },
    { host: "::", addresses: ["10.0.0.7", "fd00::7"], listed: "10.0.0.7" },
  ])("the host $host is announced with the addresses $addresses", async ({ host, addresses, listed = host }) => {
    const seen = await addressesOf(host);
    expect(seen.addresses).toEqual(addresses);
    expect(seen.txt).toEqual(["id=n"]);
    expect(seen.instance.host).toBe(listed);
  });

  it("a host name is announced with the addresses to which it resolves, except loopback", async () => {
    const seen = await addressesOf("db.example.org", async () => ["127.0.1.1", "10.9.9.9"]);
    expect(seen).toMatchObject({ addresses: ["10.9.9.9"], txt: ["id=n"] });
  });

  it.each([
    ["does not resolve", () => Promise.reject(new Error("ENOTFOUND"))],
    ["is not resolved in time", () => new Promise<string[]>(() => {})],
    ["resolves only to loopback", async () => ["127.0.1.1", "::1"]],
  ])("a host name that %s is announced as a name", async (_, resolve) => {
    const seen = await addressesOf("db.example.org", resolve);
    expect(seen.txt).toEqual(["id=n", "host=db.example.org"]);
    expect(seen.addresses).toEqual(["10.0.0.7", "fd00::7"]);
  });

  it("an announcement follows a change of the interface's address", async () => {
    const { world, station } = await announced({}, { host: "0.0.0.0" });
    const browsing = world.browse(world.station("10.0.0.1"));
    await world.clock.advance(2000);
    expect(browsing.last).toMatchObject([{ host: "10.0.0.7" }]);
    station.renumber(["10.0.0.77"]);
    await world.clock.advance(3000);
    expect(browsing.last).toMatchObject([{ host: "10.0.0.77" }]);
  });

  it("an announcement is probed and sent again after the machine has slept", async () => {
    const { world, station } = await announced();
    const since = world.clock.now();
    station.renumber(["10.0.0.7"]); // what the network tells then: the link may not be what it was
    await world.clock.advance(5000);
    expect(world.sent("query", since)).toHaveLength(3);
    expect(world.sent("response", since)).toHaveLength(2);
  });

  it("an announcement is sent again on an interface that comes back", async () => {
    const { world, station } = await announced();
    station.unplug();
    await world.clock.advance(5000);
    expect(world.problems).toMatchObject([{ code: "UNAVAILABLE" }]);
    const since = world.clock.now();
    station.plug();
    await world.clock.advance(5000);
    expect(world.sent("query", since)).toHaveLength(3);
    expect(world.sent("response", since)).toHaveLength(2);
  });

  it("a loopback address on a chosen network interface is reported as unreachable for other machines", async () => {
    const { world } = await announced({ interfaces: ["eth0"] }, { host: "127.0.0.1" });
    expect(world.problems).toMatchObject([{ code: "MISCONFIGURED", message: expect.stringContaining("127.0.0.1") }]);
  });

  it("an address that is on no interface in use is rejected", async () => {
    const world = new World();
    const announcing = world.discovery(world.station("10.0.0.7")).announce({ host: "fe80::1%wlan9", port: 1 });
    await expect(world.clock.settle(announcing)).rejects.toMatchObject({ code: "MISCONFIGURED" });
    expect(world.clock.pending).toBe(0);
  });

  it("an announcement fails without an interface", async () => {
    const world = new World();
    const station = world.station("10.0.0.7");
    station.unplug();
    const announcing = world.discovery(station).announce({ host: "10.0.0.7", port: 1 });
    await expect(world.clock.settle(announcing)).rejects.toMatchObject({ code: "UNAVAILABLE" });
    expect(station.openCount).toBe(0);
  });

  it.each([
    [{ "k=v": "x" }, "printable"],
    [{ "": "x" }, "printable"],
    [{ id: "x" }, "reserved"],
    [{ Host: "x" }, "reserved"],
    [{ zone: "a", ZONE: "b" }, "twice"],
    [{ long: "x".repeat(255) }, "255"],
    [Object.fromEntries(Array.from({ length: 8 }, (_, n) => [`k${n}`, "x".repeat(200)])), "1300"],
  ])("an announcement rejects metadata such as %j", async (metadata, why) => {
    const world = new World();
    const announcing = world.discovery(world.station("10.0.0.7")).announce({ host: "10.0.0.7", port: 1, metadata });
    await expect(world.clock.settle(announcing)).rejects.toMatchObject({
      code: "INVALID_OPTION",
      message: expect.stringContaining(why),
    });
  });
});

describe("withdrawals", () => {
  it("a withdrawal sends a goodbye for all records except the shared service type", async () => {
    const { world, announcement, station } = await announced();
    const since = world.clock.now();
    await announcement[Symbol.asyncDispose]();
    const [goodbye, ...more] = world.sent("response", since);
    expect(more).toEqual([]);
    expect(goodbye?.message.answers.map(({ type, name, ttl }) => [type, name === SERVICE_TYPES, ttl])).toEqual([
      ["PTR", false, 0],
      ["SRV", false, 0],
      ["TXT", false, 0],
      ["A", false, 0],
    ]);
    expect(station.openCount).toBe(0);
    await world.clock.advance(10);
    expect(world.clock.pending).toBe(0);
  });

  it.each([
    ["while it probes", 300],
    ["between the two announcements", 1100],
    ["long after", 60_000],
  ])("a withdrawal %s leaves nothing that could restore the instance", async (_, atMs) => {
    const world = new World();
    const station = world.station("10.0.0.7");
    const browsing = world.browse(world.station("10.0.0.1"));
    const abort = new AbortController();
    const announcing = world.discovery(station).announce({ host: "10.0.0.7", port: 1 }, { signal: abort.signal });
    announcing.catch(() => {});
    await world.clock.advance(atMs);
    abort.abort();
    await world.clock.advance(10);
    expect(station.openCount).toBe(0);
    const since = world.clock.now();
    world.medium.say(query({ questions: [{ name: TYPE, type: "PTR" }] }));
    await world.clock.advance(10_000);
    expect(world.sent("response", since)).toEqual([]);
    expect(browsing.last).toEqual([]);
  });
});

describe("a machine in two networks", () => {
  async function twoNetworks() {
    const world = new World();
    const second = new Medium({ clock: world.clock });
    const machine = new Station([world.medium, "10.0.0.6", "10.0.0.7"], [second, "10.2.0.7"]);
    const clients = [world.station("10.0.0.1"), new Station([second, "10.2.0.1"])].map((each) => world.browse(each));
    return {
      async announce(id: string, wildcard?: string) {
        const announcing = world.discovery(machine).announce({ host: "10.0.0.7", port: 8080, id }, { wildcard });
        const announcement = await world.clock.settle(announcing);
        onTestFinished(() => announcement[Symbol.asyncDispose]());
        return announcement;
      },
      async readyHosts() {
        await world.clock.advance(3000);
        return clients.map(({ last = [] }) => last.filter(isReady).map(({ host }) => host));
      },
    };
  }

  it.each([
    ["all addresses", "0.0.0.0", "10.2.0.7"],
    ["one address", undefined, "10.0.0.7"],
  ])("gives each network an address on which a server on %s listens", async (_, wildcard, inSecond) => {
    const { announce, readyHosts } = await twoNetworks();
    expect((await announce("server", wildcard)).instance.host).toBe("10.0.0.7");
    expect(await readyHosts()).toEqual([["10.0.0.7"], [inSecond]]);
  });

  it("keeps its address ready in both while either of two workers pauses", async () => {
    const { announce, readyHosts } = await twoNetworks();
    const workers = [await announce("10.0.0.7:8080:worker-1", "::"), await announce("10.0.0.7:8080:worker-2", "::")];
    for (const worker of workers) {
      await worker.setReady?.(false);
      expect(await readyHosts()).toEqual([["10.0.0.7"], ["10.2.0.7"]]);
      await worker.setReady?.(true);
    }
  });
});
