import { wireType } from "@rollcall/cluster/actors";
import { expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { presence } from "../src/index.js";
import { NodePresence } from "../src/node-presence.js";
import { topicsOf } from "../src/node-topics.js";

class Badge {}

const BADGE = wireType({ name: "badge", class: Badge, encode: () => 0, decode: () => new Badge() });

it.for(["before", "after"])(
  "an entry of presence that a node cannot decode is reported and hides no other, if it is tracked %s the first read",
  async (when) => {
    await using world = new Simulation();
    const newer = await world.start({
      configure: ({ actors }) => {
        actors.types = [BADGE];
      },
    });
    const older = await world.start();
    await world.join([older], newer);
    const list = () => world.clock.settle(presence(older, "room").list());
    const room = presence(newer, "room");
    room.track("alice");
    if (when === "after") await list();
    room.track("bob", new Badge());
    room.track("carol", { device: "web" });
    await world.clock.advance(100);
    expect(await list()).toMatchObject([{ key: "alice" }, { key: "carol", meta: { device: "web" } }]);
    const recentDrops = [{ topic: "$presence:room", reason: "invalid", messages: 1 }];
    expect(older.cluster.explain().actors?.extensions).toMatchObject({ topics: { recentDrops } });
  },
);

it("a node exchanges plain entries with a node that reads no batches of them", async () => {
  await using world = new Simulation();
  const [a, b] = await world.form(2);
  const room = presence(a, "room");
  room.track("alice", "web");
  await world.clock.settle(room.list());
  const state = NodePresence.of(topicsOf(a), "room");
  expect([...state.snapshot({ node: b.cluster.self, version: 1 })]).toEqual([[true, true, [[1, "alice", "web"]]]]);
  state.restore(b.cluster.self.id, [true, true, [[1, "bob", "phone"]]]);
  expect(await room.list()).toMatchObject([{ key: "alice" }, { key: "bob", meta: "phone" }]);
});
