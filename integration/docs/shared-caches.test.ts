import type { ClusterSystem } from "@rollcall/cluster";
import type { Cacheable } from "cacheable";
import { expect, it, onTestFinished, vi } from "vitest";
import { exampleModule } from "./support/example-module.ts";
import { MESSAGE_BYTES, simulatedNodes } from "./support/simulated-nodes.ts";

const { sharedCache } = (await import(exampleModule("recipes/patterns", "class ClusterMessages"))) as {
  readonly sharedCache: (system: ClusterSystem, onError: (error: unknown) => void) => Promise<Cacheable>;
};

async function deploy() {
  const nodes = simulatedNodes(onTestFinished);
  const errors: unknown[] = [];
  const start = async () => {
    const system = await nodes.start();
    return { system, cache: await sharedCache(system, (error) => errors.push(error)) };
  };
  const servers = await Promise.all([start(), start(), start()]);
  await nodes.pass(2_000);
  return { ...nodes, start, servers, errors };
}

const prices = (servers: readonly { cache: Cacheable }[]) => () =>
  Promise.all(servers.map(({ cache }) => cache.get("price")));

it("the caches of all nodes get a new value, and lose one that is deleted on any of them", async () => {
  const { servers } = await deploy();
  await servers[0].cache.set("price", 90);
  await expect.poll(prices(servers)).toEqual([90, 90, 90]);
  await servers[2].cache.primary.clear(); // a node can delete what its own cache does not have
  await servers[2].cache.delete("price");
  await expect.poll(prices(servers)).toEqual([undefined, undefined, undefined]);
  await Promise.all(servers.map(({ cache }) => cache.disconnect()));
});

it.each([
  ["TOO_LARGE", "x".repeat(MESSAGE_BYTES + 1)],
  ["NOT_SENDABLE", { format: () => "90 cents" }],
])("a value that fails with %s is reported, and no other cache keeps the old one", async (code, value) => {
  const { servers, errors } = await deploy();
  const [writer, ...others] = servers;
  const large = "x".repeat(MESSAGE_BYTES / 2);
  await writer.cache.set("price", large);
  await expect.poll(prices(others)).toEqual([large, large]);
  await writer.cache.set("price", value);
  expect(errors).toMatchObject([{ cause: { code } }]);
  await expect.poll(prices(others)).toEqual([undefined, undefined]);
});

it("a cache that fails to take one change reports that, and takes the next", async () => {
  const { servers, errors } = await deploy();
  const failure = new Error("The cache is full");
  vi.spyOn(servers[1].cache.primary, "set").mockRejectedValueOnce(failure);
  await servers[0].cache.set("price", 90);
  await servers[0].cache.set("price", 95);
  await expect.poll(prices(servers)).toEqual([95, 95, 95]);
  expect(errors).toEqual([failure]);
});

it("a process that joins gets later changes, and the last change of one that leaves arrives", async () => {
  const { servers, start, errors } = await deploy();
  const [leaving, ...others] = servers;
  const staying = [...others, await start()];
  await leaving.cache.set("price", 90);
  await leaving.system.shutdown();
  await expect.poll(prices(staying)).toEqual([90, 90, 90]);
  expect(errors).toEqual([]);
});

it("no cache keeps a value that a process replaced just before it crashed", async () => {
  const { servers, world } = await deploy();
  const [crashing, ...others] = servers;
  await others[0].cache.set("price", 90);
  await expect.poll(prices(servers)).toEqual([90, 90, 90]);
  const hostOf = ({ system }: { system: ClusterSystem }) => system.cluster.self.host;
  world.network.partition([hostOf(crashing)], others.map(hostOf));
  await crashing.cache.set("price", 95);
  world.kill(crashing.system);
  await expect.poll(prices(others)).toEqual([undefined, undefined]);
});

it("a cache forgets its oldest key when it has 10,000 keys", async () => {
  const nodes = simulatedNodes(onTestFinished);
  const [system] = await Promise.all([nodes.start(), nodes.start()]);
  const cache = await sharedCache(system, () => {});
  for (let key = 0; key <= 10_000; key++) await cache.set(`price:${key}`, key);
  expect([await cache.get("price:0"), await cache.get("price:1")]).toEqual([undefined, 1]);
});
