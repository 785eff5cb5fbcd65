import { Readable } from "node:stream";
import { DistributedActor } from "@rollcall/cluster/actors";
import { expect, it } from "vitest";
import { ManagedCluster } from "../support/world.js";

class Feed extends DistributedActor.with("items") {
  async *items() {
    yield 1;
    throw new Error("the feed is broken");
  }
}

it("findings and metrics charge a failing stream to the method of the program", async () => {
  await using world = new ManagedCluster();
  const [a, b] = await world.form(2);
  world.manage([a, b]);
  const items = a.resolve(Feed, String(b.spawn(Feed))).items();
  await expect(world.clock.settle(Readable.from(items).toArray())).rejects.toThrow("the feed is broken");
  expect((await world.findings(a)).find(({ code }) => code === "CALLS_FAILING")).toMatchObject({
    what: "Calls to Feed.items fail with REMOTE_ERROR.",
    more: expect.stringContaining(`has failed on ${b.cluster.self.address}`),
  });
  expect((await world.ask(b, "/metrics")).text).not.toContain('method="read"');
});
