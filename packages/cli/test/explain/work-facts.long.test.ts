import { lease } from "@rollcall/cluster";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster } from "@rollcall/testkit";
import { topic } from "@rollcall/topics";
import { expect, it } from "vitest";
import { formatExplanation } from "../../src/explain/format-explanation.js";

it("an explanation shows jobs, lost leases and dropped messages, without the control characters of their names", async () => {
  await using world = new SimulatedCluster({ discovery: true, leases: true, startsAt: new Date("2027-06-01T07:59Z") });
  const [node] = [await world.start(), await world.start()];
  schedule(node, "backup", "0 8 * * *", () => Promise.reject(new Error("the disk\n\u001bis full")), {
    timezone: "UTC",
  });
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

it("an explanation shows the commits and the trouble of stores, and overdue alarms", async () => {
  await using world = new SimulatedCluster();
  const node = await world.start();
  topic(node, "bids");
  const explanation = node.cluster.explain();
  const refusals = { fenced: 2, tooLarge: 1, congested: 0, unreadable: 0 };
  const figures = { loads: 9, commits: 4, writes: 8, bytes: 1_200, commitMs: 10, failures: 1, waiting: 3 };
  const stores = [
    { ...figures, name: "postgres(shop)", tenure: "held" as const, refusals, problem: "no\n\u001bconnection" },
  ];
  const alarms = [{ type: "cart", fired: 5, failed: 1, overdue: 2, overdueMs: 7_000 }];
  const actors = explanation.actors && { ...explanation.actors, storage: { stores, alarms } };

  const text = formatExplanation({ ...explanation, ...(actors && { actors }) });
  expect(text).toMatch(/postgres\(shop\); fails: no connection\n +4 commits of 2\.5 ms and 300 bytes on average\n/);
  expect(text).toMatch(/1 failure, 3 responses waiting\n +refused: 2 fenced, 1 too large\n/);
  expect(text).toMatch(/cart {2}5 fired, 1 failed {2}2 overdue, by up to 7/);
});
