import { type ClusterSettings, type ClusterSystem, quietLogger } from "@rollcall/cluster";
import {
  defineDiscovery,
  filter,
  inMemoryDiscovery,
  merge,
  type ServiceDiscovery,
  type ServiceInstance,
  unreadable,
} from "@rollcall/core";
import { describe, expect, it, vi } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";

const HTTP = "10.0.0.1:8080";
const LONG_MS = 400_000;

async function start(world: Simulation, n: number, own: Partial<ClusterSettings>) {
  const warnings: object[] = [];
  const warn = (details: object, message: string) =>
    void (message.startsWith("other programs") && warnings.push(details));
  const system = await world.start({
    host: `10.0.0.${n}`,
    configure(settings) {
      Object.assign(settings, own, { logger: { ...quietLogger, warn } });
      settings.node.port = 7000 + n;
    },
  });
  return Object.assign(system, { warnings });
}

const othersOf = ({ cluster }: ClusterSystem) =>
  cluster.explain().announcement.sharedServices?.flatMap(({ others }) => others);

function fixed(...addresses: string[]): ServiceDiscovery {
  const { lookup, subscribe } = inMemoryDiscovery(addresses);
  return { name: "fixed", lookup, subscribe };
}

function withoutMetadata(...addresses: string[]) {
  const registry = inMemoryDiscovery(addresses);
  return { ...registry, announce: ({ host, port }: ServiceInstance) => registry.announce({ host, port }) };
}

describe("a node that announces itself", () => {
  it.each<[string, (registry: ServiceDiscovery, world: Simulation) => ServiceDiscovery]>([
    ["its discovery", (registry) => registry],
    ["one of its discoveries", (registry, { clock }) => merge([fixed("10.0.0.9:7009"), registry], { clock })],
    ["a service that it filters", (registry) => filter(registry, ({ port }) => port !== 8080)],
  ])("warns once of another program in %s, and explains it while it is there", async (_, wrap) => {
    await using world = new Simulation();
    const registry = inMemoryDiscovery();
    const node = await start(world, 1, { discovery: wrap(registry, world) });
    for (let round = 0; round < 2; round++) {
      await world.clock.advance(40_000);
      expect(othersOf(node)).toBeUndefined();
      await using _other = await registry.announce({ host: "10.0.0.1", port: 8080 });
      await world.clock.advance(LONG_MS);
      expect(othersOf(node)).toEqual([HTTP]);
    }
    expect(node.warnings).toMatchObject([{ code: "SERVICE_SHARED", discovery: registry.name, others: [HTTP] }]);
  });

  it("warns of records that its discovery cannot read", async () => {
    await using world = new Simulation();
    const registry = inMemoryDiscovery();
    const lookup = async () => [...(await registry.lookup()), unreadable("web-1 is not JSON.")];
    const discovery = { ...defineDiscovery({ name: "keys", clock: world.clock, lookup }), announce: registry.announce };
    const node = await start(world, 1, { discovery });
    await world.clock.advance(15_000);
    expect(othersOf(node)).toEqual(["records in another format"]);
  });

  it.each<[string, (world: Simulation) => Partial<ClusterSettings>]>([
    [
      "a list beside the registry",
      ({ clock }) => ({ discovery: merge([fixed(HTTP), inMemoryDiscovery()], { clock }) }),
    ],
    ["a crashed node of a plugin that drops metadata", () => ({ discovery: withoutMetadata("10.0.0.9:7009") })],
    ["a service that it only reads", () => ({ discovery: inMemoryDiscovery([HTTP]), announce: false })],
    ["an instance with the port of a member", () => ({ discovery: inMemoryDiscovery(["10.0.0.9:7001"]) })],
    [
      "a crashed node of another system",
      () => ({ discovery: inMemoryDiscovery([{ host: "10.0.0.9", port: 7009, metadata: { system: "other" } }]) }),
    ],
  ])("does not warn of %s", async (_, settingsFor) => {
    await using world = new Simulation();
    const node = await start(world, 1, settingsFor(world));
    await world.clock.advance(LONG_MS);
    expect([node.warnings, othersOf(node)]).toEqual([[], undefined]);
  });

  it("does not warn of a node that a platform lists before its start and after its end", async () => {
    await using world = new Simulation();
    const discovery = inMemoryDiscovery(["10.0.0.2:7002"]);
    const node = await start(world, 1, { discovery });
    await world.clock.advance(40_000);
    const late = await start(world, 2, { discovery, announce: false });
    await world.clock.advance(60_000);
    await world.clock.settle(late.shutdown(), 60_000);
    await world.clock.advance(LONG_MS);
    expect(node.warnings).toEqual([]);
  });

  it("makes no request for the check if its listing is the whole service", async () => {
    await using world = new Simulation();
    const discovery = { ...inMemoryDiscovery([HTTP]), lookup: vi.fn() };
    await start(world, 1, { discovery });
    await world.clock.advance(LONG_MS);
    expect(discovery.lookup).not.toHaveBeenCalled();
  });

  it("repeats the check after a lookup has failed", async () => {
    await using world = new Simulation();
    const registry = inMemoryDiscovery([HTTP]);
    const lookupUnfiltered = vi.fn(registry.lookup).mockRejectedValueOnce(new Error("down"));
    const node = await start(world, 1, { discovery: { ...registry, lookupUnfiltered } });
    await world.clock.advance(120_000);
    expect(othersOf(node)).toEqual([HTTP]);
  });

  it("stays in one cluster while two rolling restarts change the service", async () => {
    await using world = new Simulation();
    const [shared, own] = [inMemoryDiscovery([HTTP]), inMemoryDiscovery()];
    const nodes = await Promise.all([1, 2, 3].map((n) => start(world, n, { discovery: shared })));
    await world.united(nodes);
    for (const next of [() => merge([shared, own], { clock: world.clock }), () => own]) {
      for (const [at, node] of nodes.entries()) {
        await world.clock.settle(node.shutdown(), 60_000);
        nodes[at] = await start(world, at + 1, { discovery: next() });
        await world.united(nodes);
      }
    }
    expect(await shared.lookup()).toHaveLength(1);
  });
});
