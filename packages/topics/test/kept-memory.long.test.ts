import { expect, it } from "vitest";
import { keptKilobytesOfEach } from "../../core/test/support/collect-garbage.js";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { presence, topic } from "../src/index.js";

it("the last string of a topic does not keep the other strings of its batch alive", async () => {
  await using world = new Simulation();
  const [a, b] = await world.form(2);
  const topics = Array.from({ length: 200 }, (_, index) => {
    topic(b, `price:${index}`, { keepLast: true });
    return topic(a, `price:${index}`, { keepLast: true });
  });
  await world.clock.advance(1_000);
  const kept = await keptKilobytesOfEach(topics.length, async (index) => {
    for (const text of ["x".repeat(50_000), `the last price of ${index}`]) void topics[index]?.publish(text);
    await world.clock.advance(100);
    // A weak reference keeps its target until the turn of the event loop ends.
    await new Promise(setImmediate);
  });
  expect(kept).toBeLessThan(30);
});

it("a buffer in the presence of another node keeps no shared block alive", async () => {
  await using world = new Simulation();
  const [a, b] = await world.form(2);
  const [here, there] = [presence(a, "room"), presence(b, "room")];
  await world.clock.settle(there.list());
  const kept = await keptKilobytesOfEach(200, async (index) => {
    here.track(`user-${index}`, { key: Buffer.alloc(32) });
    await world.clock.advance(100);
  });
  expect(kept).toBeLessThan(32);
  expect(await world.clock.settle(there.list())).toHaveLength(200);
});
