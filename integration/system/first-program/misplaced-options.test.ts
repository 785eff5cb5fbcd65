import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { postgresBackend } from "@rollcall/postgres";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";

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

it("a simulated cluster warns of a misspelt option", async () => {
  using write = vi.spyOn(console, "error");
  await using _world = new SimulatedCluster({ backnd: true } as never);
  expect(String(write.mock.calls)).toContain("has no option backnd");
});

it("a host warns if the option store has become an argument of the constructor", async () => {
  class Cart extends DistributedActor.with("add") {
    add(): void {}
  }
  const warn = vi.fn();
  await using world = new SimulatedCluster({
    configure: (settings) => {
      settings.logger = { ...quietLogger, warn };
    },
  });
  const system = await world.start();
  const options = [{ store: true }] as unknown as [];
  entities(system).host("cart", Cart, ...options);
  system.singleton.host("till", Cart, ...options);
  expect(warn.mock.calls).toEqual(
    ["cart", "till"].map((type) => [expect.objectContaining({ type }), expect.stringContaining("nothing is stored")]),
  );
});
