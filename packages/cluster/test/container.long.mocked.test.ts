import { createRequire } from "node:module";
import { CLUSTER_TOKENS, type ClusterSettings, ClusterSystem, JOIN_TOKENS } from "@rollcall/cluster";
import { inMemoryDiscovery, merge, type ServiceDiscovery } from "@rollcall/core";
import { registerJoinDefaults } from "@rollcall/join";
import { SimulatedCluster, SimulatedRegistry } from "@rollcall/testkit";
import { type DependencyContainer, container as global, type InjectionToken } from "tsyringe";
import { describe, expect, it, vi } from "vitest";

/** The root container of a second copy of tsyringe. */
function foreignContainer(): DependencyContainer {
  const require = createRequire(import.meta.url);
  for (const file of Object.keys(require.cache)) if (file.includes("tsyringe")) delete require.cache[file];
  return require("tsyringe").container;
}

async function formPair(world: SimulatedCluster, more: Partial<ClusterSettings>): Promise<void> {
  const start = () => world.start({ configure: (settings) => Object.assign(settings, more) });
  const nodes = [await start(), await start()];
  await world.clock.settle(Promise.all(nodes.map(({ cluster }) => cluster.waitFor({ atLeast: 2, timeoutMs: 9_000 }))));
}

describe("the container of a system", () => {
  it("takes a discovery from the application's copy of tsyringe, announces there, and leaves that container alone", async () => {
    await using world = new SimulatedCluster();
    const container = foreignContainer();
    container.registerInstance(SimulatedRegistry, world.registry);
    container.register(JOIN_TOKENS.discovery, { useFactory: (own) => own.resolve(SimulatedRegistry).discovery() });
    await formPair(world, { container });
    expect([world.registry.listing.length, container.isRegistered(CLUSTER_TOKENS.clock)]).toEqual([2, false]);
  });

  it("leaves a singleton that the application has resolved first to the application's dispose", async () => {
    await using world = new SimulatedCluster();
    const dispose = vi.fn();
    class Database {
      readonly dispose = dispose;
      readonly discovery = world.registry.discovery();
    }
    const container = foreignContainer().registerSingleton(Database);
    container.register(JOIN_TOKENS.discovery, { useFactory: (own) => own.resolve(Database).discovery });
    container.resolve(Database);
    const system = await world.start({ configure: (settings) => Object.assign(settings, { container }) });
    await world.clock.settle(system.shutdown());
    expect(dispose).not.toHaveBeenCalled();
    await container.dispose();
    expect(dispose).toHaveBeenCalledOnce();
  });

  it("announces in settings.discovery too, if another discovery is registered", async () => {
    await using world = new SimulatedCluster({ discovery: true });
    const other = new SimulatedRegistry({ clock: world.clock, random: world.random });
    await formPair(world, {
      register: (container) => container.registerInstance(JOIN_TOKENS.discovery, other.discovery()),
    });
    await world.clock.advance(1_000);
    expect([world.registry.listing.length, other.listing.length]).toEqual([2, 2]);
  });

  type Register = (container: DependencyContainer, other: ServiceDiscovery, own: ServiceDiscovery) => unknown;
  const use = (container: DependencyContainer, discovery: ServiceDiscovery) =>
    container.registerInstance(JOIN_TOKENS.discovery, discovery);

  it.each<[string, number, Register]>([
    ["replaces", 1, (container, other) => use(container, other)],
    [
      "resolves and wraps",
      0,
      (container, other) => use(container, merge([container.resolve(JOIN_TOKENS.discovery), other])),
    ],
    ["merges", 0, (container, other, own) => use(container, merge([own, other]))],
    ["repeats", 0, (container, _, own) => use(container, own)],
  ])("that %s settings.discovery logs %i warnings", async (_, count, register) => {
    await using world = new SimulatedCluster();
    const warn = vi.fn();
    const [own, other] = [inMemoryDiscovery([]), inMemoryDiscovery([])];
    await world.start({
      configure: (settings) => {
        Object.assign(settings, { discovery: own, logger: { ...settings.logger, warn } });
        settings.register = (container) => void register(container as DependencyContainer, other, own);
      },
    });
    expect(warn.mock.calls.filter(([, message]) => message.includes("settings.discovery"))).toHaveLength(count);
  });

  it("ignores the global container unless the program asks for a container", async ({ onTestFinished }) => {
    global.registerInstance(CLUSTER_TOKENS.nodeId, () => "0123456789abcdef");
    onTestFinished(() => global.reset());
    await using system = await ClusterSystem.start("orders", ({ node }) => void Object.assign(node, { port: 0 }));
    expect(system.cluster.self.id).not.toBe("0123456789abcdef");
  });

  it("lets a program wrap each default", async () => {
    await using world = new SimulatedCluster({ discovery: true });
    const used = new Set<string>();
    const register = (container: DependencyContainer) => {
      for (const [name, token] of Object.entries<InjectionToken>(JOIN_TOKENS)) {
        const usual = container.resolve(token);
        const get = (_: object, member: string) => {
          used.add(name);
          return usual[member]?.bind?.(usual) ?? usual[member];
        };
        if (typeof usual === "object" && name !== "limits") container.registerInstance(token, new Proxy({}, { get }));
      }
    };
    await formPair(world, { register });
    expect([...used]).toEqual(expect.arrayContaining(["discovery", "joiner", "membership", "policy", "clock"]));
  });

  it("gives the parts of registerJoinDefaults precedence over its own defaults", async () => {
    await using world = new SimulatedCluster({ discovery: true });
    const choose = vi.fn((candidates) => candidates);
    await formPair(world, { register: (container) => registerJoinDefaults(container, { policy: { choose } }) });
    expect(choose).toHaveBeenCalled();
  });

  it("refuses an open port if the default transport is wrapped", async () => {
    const starting = ClusterSystem.start("orders", (settings) => {
      settings.node.host = "192.0.2.1";
      settings.register = (container) =>
        container.registerInstance(CLUSTER_TOKENS.transport, container.resolve(CLUSTER_TOKENS.transport));
    });
    await expect(starting).rejects.toMatchObject({ code: "INSECURE" });
  });

  it.for([
    ["settings.container", { container: {} }],
    [
      "JOIN_TOKENS.discovery",
      { register: (own: DependencyContainer) => own.registerInstance<unknown>(JOIN_TOKENS.discovery, "consul") },
    ],
  ] as const)("names %s if it is invalid", async ([name, more]) => {
    await expect(ClusterSystem.start("orders", (settings) => void Object.assign(settings, more))).rejects.toThrow(name);
  });
});
