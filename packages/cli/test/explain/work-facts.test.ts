import { lease } from "@rollcall/cluster";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster } from "@rollcall/testkit";
import { topic } from "@rollcall/topics";
import { expect, it } from "vitest";
import { formatExplanation } from "../../src/explain/format-explanation.js";

it("an explanation shows jobs, lost leases and dropped messages, without the control characters of their names", async () => {
  await using world = new SimulatedCluster({ discovery: true, leases: true, startsAt: new Date("2027-06-01T07:59Z") });
  const [node] = [await world.start(), await world.start()];
  schedule(node, "backup", "0 8 * * *", () => Promise.reject(new Error("the disk\n\u001bis full")));
  const held = await world.clock.settle(lease(node, "請求"));
  world.leases.store.lose(held.key);
  await world.clock.settle(topic(node, "bids").subscribe({ capacity: 1 }).ready);
  await world.clock.settle(Promise.all([1, 2, 3].map((bid) => topic(node, "bids").publish(bid))));
  await world.clock.advance(90_000);

  const text = formatExplanation(node.cluster.explain());
  expect(text).toMatch(
    /backup {2}last run 2027-06-01T08:00\S+ {2}next run 2027-06-02T08:00\S+ {2}failed; the disk is full\n/,
  );
  expect(text).toMatch(/0 held, 0 waiting, 1 lost; check: passed\n +simulated\/請求 {2}lost .* ago/);
  expect(text).toMatch(/1 subscriber here, 1 message waiting\n +bids {2}2 messages dropped \(overflow\)/);
});
