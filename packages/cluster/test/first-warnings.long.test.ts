import { DiscoveryError, defineDiscovery, inMemoryDiscovery, merge } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { type ClusterSettings, type ClusterSystem, quietLogger } from "../src/index.js";
import { formatLogLine } from "../src/stderr-logger.js";

const ABSENT = { host: "10.9.9.9", port: 7337 };

function worldWith(given: object, minimumMembers = 2) {
  const warnings: string[] = [];
  const configure = (settings: ClusterSettings) => {
    Object.assign(settings, given);
    settings.leadership.minimumMembers = minimumMembers;
    settings.logger = { ...quietLogger, warn: (details, message) => warnings.push(formatLogLine(details, message)) };
  };
  return Object.assign(new Simulation({ configure }), { warnings });
}

const refused = new AggregateError([new Error("ECONNREFUSED at http://ada:hunter2@inventory")]);
const failed = new Error("cannot ask", { cause: new TypeError("fetch failed", { cause: refused }) });
const fail = () => Promise.reject(failed);
const failWithCode = () => Promise.reject(new DiscoveryError("UNAVAILABLE", "no inventory", { cause: failed }));
const plugin = (methods: object) => defineDiscovery({ name: "inventory", lookup: async () => [], ...methods });

it.each([
  ["lookup", { discovery: plugin({ lookup: fail }) }],
  ["lookup with a DiscoveryError", { discovery: plugin({ lookup: failWithCode }) }],
  ["subscribe", { discovery: plugin({ subscribe: () => ({ [Symbol.asyncIterator]: () => ({ next: fail }) }) }) }],
  ["changes", { discovery: plugin({ changes: () => ({ [Symbol.asyncIterator]: () => ({ next: fail }) }) }) }],
  ["announce", { discovery: Object.assign(plugin({}), { announce: fail }) }],
  ["acquire", { formation: { minimumMembers: 1, stableMs: 0, lease: { name: "mine", ttlMs: 1_000, acquire: fail } } }],
])("if a plugin fails in %s, the log and explain() show the causes without secrets", async (_, settings) => {
  await using world = worldWith(settings, 1);
  const { cluster } = await world.start();
  await world.clock.advance(10_000);
  for (const shown of [world.warnings[0], JSON.stringify(cluster.explain())]) {
    expect(shown).toContain("cannot ask, caused by fetch failed, caused by ECONNREFUSED");
    expect(shown).not.toContain("hunter2");
  }
});

it("a node whose discovery fails gets no advice beside the error", async () => {
  await using world = worldWith({ discovery: plugin({ lookup: fail }) });
  await world.start();
  await world.clock.advance(60_000);
  expect(world.warnings.at(-1)).toContain("this node is not up yet");
  expect(world.warnings.join()).not.toContain("advice");
});

it("a node that is alone warns once more when a node is listed that does not respond", async () => {
  const discovery = inMemoryDiscovery();
  await using world = worldWith({ discovery });
  const { cluster } = await world.start();
  await world.clock.advance(60_000);
  await using _ = await discovery.announce(ABSENT);
  await world.clock.advance(60_000);
  expect(world.warnings).toEqual([expect.stringContaining("start another node"), expect.stringContaining("TCP ports")]);
  expect(cluster.explain().joinAdvice).toContain("TCP ports");
});

it("a node that may run alone warns if it reaches none of the listed nodes", async () => {
  await using world = worldWith({ discovery: plugin({ lookup: async () => [ABSENT] }) }, 1);
  await world.start();
  await world.clock.advance(60_000);
  expect(world.warnings).toEqual([expect.stringMatching(/^this node has formed a cluster without .*TCP ports/)]);
});

it.each([
  ["the listed nodes have another family of addresses", { lookup: async () => ["[fdaa::2]:7337"] }, /{ family: 6 }/],
  [
    "a name has the node's own address, and one of the other family",
    { lookup: async () => ["10.0.0.1:7337", "[fdaa::2]:7337"] },
    /^the other listed addresses are IPv6.*bindHost = "::"/,
  ],
  ["a listed node is silent", { lookup: async () => [ABSENT] }, /bindPort/],
  [
    "mDNS lists no node",
    { name: "mdns(orders)", announce: async () => ({ withdraw() {} }) },
    /use another adapter.*same address .* same port/,
  ],
])("the advice covers the case that %s", async (_, methods, advice) => {
  await using world = worldWith({ discovery: plugin(methods) });
  const { cluster } = await world.start();
  await world.clock.advance(60_000);
  expect(cluster.explain().joinAdvice).toMatch(advice);
});

it("a node that hears another one by mDNS and cannot connect to it is told to name the interface", async () => {
  await using world = worldWith({ discovery: plugin({ name: "mdns(orders)", lookup: async () => [ABSENT] }) });
  world.network.partition(["10.0.0.1"], [ABSENT.host]);
  const { cluster } = await world.start({ host: "10.0.0.1" });
  await world.clock.advance(60_000);
  expect(cluster.explain().joinAdvice).toContain("{ interface: ");
});

it.each([2, 1])(
  "with minimumMembers %i, a lone node warns of a listing that comes two minutes late",
  async (minimum) => {
    let isUp = false;
    await using world = worldWith({ discovery: plugin({ lookup: async () => (isUp ? [ABSENT] : fail()) }) }, minimum);
    await world.start();
    await world.clock.advance(120_000);
    world.warnings.length = 0;
    isUp = true;
    await world.clock.advance(45_000);
    expect(world.warnings).toEqual([expect.stringContaining("TCP ports")]);
    await world.clock.advance(600_000);
    expect(world.warnings).toHaveLength(1);
  },
);

it("the warning of a lone node gives its address, each query without secrets, and what is listed", async () => {
  const describeQuery = () => "http://ada:hunter2@inventory for orders";
  const sources = [plugin({ lookup: async () => [ABSENT], describeQuery }), plugin({ name: "plain(orders)" })];
  await using world = worldWith({ discovery: merge(...sources) });
  const { cluster } = await world.start();
  await world.clock.advance(30_000);
  expect(world.warnings.at(-1)).toMatch(
    `This node is ${cluster.self.address}. It asks http://…@inventory for orders, and plain(orders). Listed: 10.9.9.9:7337 (CONNECT_`,
  );
  expect(world.warnings.at(-1)).toContain("No listed address has led to this node.");
});

describe("a member", () => {
  const hosts = (count: number) => Array.from({ length: count }, (_, at) => `10.0.0.${at + 1}`);
  const listing = (addresses: string[]) => ({ discovery: plugin({ lookup: async () => addresses }) });
  const startAt = (world: Simulation, all: string[]) =>
    world.clock.settle(Promise.all(all.map((host) => world.start({ host }))));
  const unreached = ({ warnings }: { warnings: string[] }) =>
    warnings.filter((line) => line.includes("have not joined"));

  it.each([
    ["mdns(orders)", true],
    ["inventory", false],
  ])("that cannot connect to an address of %s is told to name the interface: %s", async (name, isTold) => {
    const addresses = [...hosts(2), ABSENT.host].map((host) => `${host}:7337`);
    await using world = worldWith({ discovery: plugin({ name, lookup: async () => addresses }) });
    world.network.partition(hosts(2), [ABSENT.host]);
    const [first] = await startAt(world, hosts(2));
    await world.clock.advance(120_000);
    expect(first?.cluster.explain().unreached?.advice.includes("{ interface: ")).toBe(isTold);
  });

  it("warns once after a minute if the ports between two machines are closed, until they open", async () => {
    await using world = worldWith(listing(hosts(4).map((host) => `${host}:7337`)));
    world.network.partition(hosts(2), hosts(4).slice(2));
    const [first] = await startAt(world, hosts(4));
    await world.clock.advance(55_000);
    expect([world.warnings, first?.cluster.explain().unreached]).toEqual([[], undefined]);
    await world.clock.advance(600_000);
    expect(world.warnings).toHaveLength(4);
    expect(
      unreached(world).filter((line) => line.includes("join 10.0.0.3:7337, 10.0.0.4:7337 has failed")),
    ).toHaveLength(2);
    expect(first?.cluster.explain().unreached?.addresses).toEqual(["10.0.0.3:7337", "10.0.0.4:7337"]);
    world.network.heal();
    await world.clock.advance(60_000);
    expect([first?.cluster.membership.size, first?.cluster.explain().unreached]).toEqual([4, undefined]);
  });

  it("gives hundreds of silent addresses one short warning", async () => {
    const silent = Array.from({ length: 200 }, (_, at) => `10.9.9.${at + 1}`);
    await using world = worldWith(listing([...hosts(2), ...silent].map((host) => `${host}:7337`)));
    world.network.partition(hosts(2), silent);
    const [first, second] = await startAt(world, hosts(2));
    await world.clock.settle(Promise.resolve(first?.cluster.join(second?.cluster.self ?? "")));
    await world.clock.advance(900_000);
    expect(unreached(world).map((line) => line.length < 1_000)).toEqual([true, true]);
  });

  it("warns once on each side if a firewall splits a running cluster for good", async () => {
    await using world = worldWith(listing(hosts(4).map((host) => `${host}:7337`)), 1);
    const [first] = await startAt(world, hosts(4));
    await world.clock.advance(20_000);
    world.network.partition(hosts(2), hosts(4).slice(2));
    await world.clock.advance(3_600_000);
    expect(unreached(world)).toEqual(Array(4).fill(expect.stringContaining("firewall")));
    expect(first?.cluster.explain().unreached?.addresses).toEqual(["10.0.0.3:7337", "10.0.0.4:7337"]);
  });

  it("does not warn in a rolling restart, and warns once of a node that stays in the list", async () => {
    await using world = worldWith(listing(hosts(4).map((host) => `${host}:7337`)));
    for (const system of await startAt(world, hosts(4))) {
      await world.clock.advance(20_000);
      await world.clock.settle(system.shutdown());
      await world.clock.advance(55_000);
      await startAt(world, [system.cluster.self.host]);
    }
    await world.clock.advance(120_000);
    expect(world.warnings).toEqual([]);
    const [gone] = world.running;
    await world.clock.settle(Promise.resolve(gone?.shutdown()));
    await world.clock.advance(600_000);
    expect(world.warnings).toEqual(
      Array(3).fill(expect.stringContaining(`join ${gone?.cluster.self.address} has failed`)),
    );
  });

  it.each([
    [3, 0],
    [4, 3],
  ])("beside three IPv4 members and %i silent IPv6 addresses, there are %i warnings", async (twins, warnings) => {
    const v6 = Array.from({ length: twins }, (_, at) => `[fd00::${at + 1}]`);
    await using world = worldWith(listing([...hosts(3), ...v6].map((host) => `${host}:7337`)));
    await startAt(world, hosts(3));
    await world.clock.advance(600_000);
    expect(unreached(world)).toHaveLength(warnings);
  });

  it.each([
    ["alone", 1],
    ["with a peer", 2],
  ])("%s, a node blames the proxy and not a firewall for an address that closes each connection", async (_, count) => {
    await using world = worldWith(listing([...hosts(count), "10.9.9.9"].map((host) => `${host}:7337`)));
    const proxy = await world.network.transport("10.9.9.9").listen(ABSENT, (connection) => connection.close());
    await startAt(world, hosts(count));
    await world.clock.advance(120_000);
    await proxy.close();
    expect(world.warnings.at(-1)).toMatch(/proxy.*settings\.node\.bindHost/);
    expect(world.warnings.join()).not.toContain("firewall");
  });

  it("names a process that is not running, and no firewall, for an address that refuses connections", async () => {
    await using world = worldWith(listing(hosts(3).map((host) => `${host}:7337`)));
    const [, , crashing] = await startAt(world, hosts(3));
    await world.clock.advance(20_000);
    world.kill(crashing as ClusterSystem);
    await world.clock.advance(120_000);
    expect(unreached(world)).toEqual(Array(2).fill(expect.stringContaining("the process is not running")));
    expect(unreached(world).join()).not.toMatch(/firewall|paused/);
  });

  it("makes no guess beside the reason of a node that refuses it", async () => {
    await using world = worldWith(listing(hosts(3).map((host) => `${host}:7337`)));
    const [first] = await startAt(world, hosts(2));
    await world.start({
      host: "10.0.0.3",
      configure: (settings) => void Object.assign(settings, { secret: "the secret of another environment" }),
    });
    await world.clock.advance(120_000);
    expect(first?.cluster.explain().unreached?.advice).toMatch(
      /second cluster\. Correct what the reason says\. If they are unused, or further addresses of members/,
    );
  });

  it("blames neither a proxy nor a firewall for a process that is paused", async () => {
    await using world = worldWith(listing([...hosts(2), "10.9.9.9"].map((host) => `${host}:7337`)));
    await world.network.transport("10.9.9.9").listen(ABSENT, () => {});
    await startAt(world, hosts(2));
    await world.clock.advance(120_000);
    expect(world.warnings.at(-1)).toContain("paused");
    expect(world.warnings.join()).not.toMatch(/proxy|open the TCP port/);
  });
});
