import { entities } from "@rollcall/entities";
import { expect, test } from "vitest";
import { Box, StoredWorld } from "../support/stored-world.js";

const STATE = JSON.stringify({ format: 1, migrations: 0, values: { count: 1 } });
const RENAMED = [expect.objectContaining({ withoutData: "crate", withoutHost: "box" })];

const warnings = ({ logged }: StoredWorld) => logged.filter(({ message }) => /store rename/.test(String(message)));

/** Starts a node that hosts the types, and writes a key of the first one. */
async function release(world: StoredWorld, ...types: string[]) {
  const [first] = world.running;
  const system = await world.start();
  // Until it has joined, the node is a cluster of its own, in which the old name has no host.
  if (first !== undefined) await world.join([system], first);
  const store = world.storeOf(system);
  const [written] = types.map((type) =>
    entities(system).host(type, { actor: Box, handsOverCache: true, store }, world),
  );
  await world.clock.advance(2_000);
  await world.clock.settle(Promise.resolve(written?.get("ada").add(1)));
  return system;
}

test("the first node of a renamed type warns that the old name has data, and later nodes do not", async () => {
  await using world = new StoredWorld();
  await world.plant("ada", STATE);
  const system = await release(world, "crate");
  expect(warnings(world)).toEqual(RENAMED);
  await world.clock.settle(system.shutdown());
  await release(world, "crate");
  expect(warnings(world)).toHaveLength(1);
});

test("a rolling restart that renames a type warns when the last host of the old name has left", async () => {
  await using world = new StoredWorld();
  const old = await release(world, "box");
  await release(world, "crate");
  expect(warnings(world)).toEqual([]);
  await world.clock.settle(old.shutdown());
  await world.clock.advance(2_000);
  expect(warnings(world)).toEqual(RENAMED);
});

test.each([
  ["is added beside the old type", STATE, ["crate", "box"]],
  ["replaces a type that has only empty records", null, ["crate"]],
])("a type that %s is not reported as renamed", async (_, state, types) => {
  await using world = new StoredWorld();
  await world.plant("ada", state);
  await release(world, ...types);
  expect(warnings(world)).toEqual([]);
});
