import { ClusterSystem } from "@rollcall/cluster";
import { faultProxy } from "@rollcall/conformance";
import { clusterMetrics, managementServer } from "@rollcall/management";
import { openTelemetry } from "@rollcall/opentelemetry";
import { postgresBackend } from "@rollcall/postgres";
import { SimulatedCluster, simulate } from "@rollcall/testkit";
import { expect, it } from "vitest";

it("settings that are passed as an object get an example of the function", async () => {
  await expect(ClusterSystem.start("shop", {} as never)).rejects.toMatchObject({
    code: "INVALID_SETTING",
    message: expect.stringContaining("(settings) => {"),
  });
});

it("postgresBackend names the option of pg that stands in for url", () => {
  expect(() => postgresBackend({ connectionString: "postgres://" } as never)).toThrow("has no option connectionString");
});

it("postgresBackend asks for the option url if it gets a string", () => {
  expect(() => postgresBackend("postgres://" as never)).toThrow("unless pool is");
});

it("managementServer offers its own options for a misspelt one", async () => {
  await using world = new SimulatedCluster();
  await expect(managementServer(await world.start(), { prot: 1 } as never)).rejects.toThrow(/\bport\b/);
});

type Use = (options: never, world: SimulatedCluster) => unknown;

it.each<[string, string, Use]>([
  ["SimulatedCluster", "backnd", (options) => new SimulatedCluster(options)],
  ["start", "configur", (options, world) => world.start(options)],
  ["simulate", "invariant", (options) => simulate(options)],
  ["join", "attempts", async (options, world) => (await world.start()).cluster.join("10.0.0.2:7337", options)],
  ["clusterMetrics", "register", async (options, world) => clusterMetrics(await world.start(), options)],
  ["openTelemetry", "provider", (options) => openTelemetry(options)],
  ["faultProxy", "proxyPort", (options) => faultProxy(options)],
])("%s refuses the unknown option %s", async (owner, name, use) => {
  await using world = new SimulatedCluster();
  const attempt = async () => await use({ [name]: 1 } as never, world);
  await expect(world.clock.settle(attempt())).rejects.toThrow(`${owner} has no option ${name}`);
});
