import { createServer } from "node:http";
import { CLUSTER_TOKENS, ClusterSystem, type Configure, quietLogger } from "@rollcall/cluster";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { inMemoryDiscovery } from "@rollcall/core";
import { defineBackend } from "@rollcall/core/backend";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { listen } from "../shutdown/support.ts";

async function start(development: boolean | undefined, configure: Configure = () => {}, name = "shop") {
  const system = await ClusterSystem.start(name, (settings) => {
    settings.node.port = 0;
    settings.logger = quietLogger;
    settings.development = development;
    return configure(settings);
  });
  onTestFinished(() => system.shutdown());
  return system;
}

const hasEnded = (system: ClusterSystem) => Promise.race([system.terminated, false]).then(Boolean);

it("in development, only the last node of each name runs, also if the starts overlap", async () => {
  const others = [await start(true, undefined, "other"), await start(undefined)];
  const reloaded = await Promise.all([start(true), start(true), start(true)]);
  expect(await Promise.all(reloaded.map(hasEnded))).toEqual([true, true, false]);
  expect(await Promise.all(others.map(hasEnded))).toEqual([false, false]);
});

it("a start that fails does not keep the next reload from starting", async () => {
  const failing = start(true, (settings) => {
    settings.register = () => expect.unreachable("a typo");
  });
  await expect(failing).rejects.toThrow("a typo");
  expect(await hasEnded(await start(true))).toBe(false);
});

it("a reload closes the named servers without a drain, and leaves the process and its other servers alone", async () => {
  const [named, other] = [createServer(), createServer((_, response) => response.end())];
  const listeners = () => ["SIGTERM", "SIGUSR2", "exit"].map((event) => process.listenerCount(event));
  const before = listeners();
  const close = vi.fn();
  gracefulShutdown(await start(true), { servers: [named], close, graceMs: 1_200_000, drainMs: 600_000 });
  await listen(named);
  await fetch(`http://${await listen(other)}`);
  await start(true);
  expect([named.listening, other.listening]).toEqual([false, true]);
  expect(close).toHaveBeenCalledOnce();
  expect(listeners()).toEqual(before);
});

it.for([
  { environment: "development", development: undefined, port: 0, warnings: 1 },
  { environment: "development", development: false, port: 0, warnings: 0 },
  { environment: "test", development: undefined, port: 0, warnings: 0 },
  { environment: "test", development: undefined, port: undefined, warnings: 1 },
])(
  "two nodes log $warnings warnings about old code with NODE_ENV $environment, development $development and port $port",
  async ({ development, environment, port, warnings }) => {
    vi.stubEnv("NODE_ENV", environment);
    onTestFinished(() => void vi.unstubAllEnvs());
    const logged: string[] = [];
    const open = () => ({ discovery: inMemoryDiscovery(), defaults: { isLocal: true } });
    // The default port of the real machine is not for tests.
    const transport = { listen: async () => ({ port: 7337, close: async () => {} }) };
    const configure: Configure = (settings) => {
      if (port !== undefined) settings.node.port = port;
      settings.backend = defineBackend({ name: "memory", open });
      settings.development = development;
      settings.logger = { ...quietLogger, warn: (_, message) => void logged.push(message) };
      settings.register = (container) => void container.registerInstance<object>(CLUSTER_TOKENS.transport, transport);
    };
    await (await ClusterSystem.start("shop", configure)).shutdown();
    await using _first = await ClusterSystem.start("shop", configure);
    await using _second = await ClusterSystem.start("shop", configure);
    expect(logged.filter((message) => message.includes("old code"))).toHaveLength(warnings);
  },
);

it("simulated nodes with the settings for development do not replace each other", async () => {
  await using world = new SimulatedCluster({
    configure: (settings) => void Object.assign(settings, { development: true }),
  });
  await world.start();
  await world.start();
  expect(world.running).toHaveLength(2);
});
