import { expect, it } from "vitest";
import { LAST_RELEASE } from "./releases.ts";
import { CounterWorld } from "./support/counter-world.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

const release = await findRelease(LAST_RELEASE);

it(`nodes of release ${LAST_RELEASE} and of today list each other's keys, also those that are not stored`, async () => {
  await using world = new CounterWorld(1);
  const { clock } = world.simulated;
  const nodes = [await world.add(release, "10.0.0.1"), await world.add(TODAY, "10.0.0.2")];
  await clock.advance(10_000);
  const keys = Array.from({ length: 40 }, (_, at) => `key ${at}`).sort();
  await clock.settle(Promise.all(keys.map((key, at) => nodes[0]?.counter(key).add(at % 2))));
  for (const node of nodes) expect((await clock.settle(Array.fromAsync(node.keys()))).sort()).toEqual(keys);
});
