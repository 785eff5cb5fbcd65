import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { type ScheduleOptions, schedule } from "../src/index.js";

const HOUR = 3_600_000;

function cluster(startsAt: string) {
  const world = new SimulatedCluster({ discovery: true, startsAt: new Date(startsAt) });
  const runs: string[] = [];
  const start = async (expression: string, options: ScheduleOptions, takesMs = 0) => {
    const system = await world.start();
    const job = ({ scheduledAt }: { scheduledAt: Date }) => {
      runs.push(scheduledAt.toISOString().slice(8, 19));
      return new Promise<void>((done) => world.clock.schedule(takesMs, done));
    };
    schedule(system, "report", expression, job, { timezone: "UTC", ...options });
    return system;
  };
  return { world, runs, start, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() };
}

describe("after an outage", () => {
  it.each([
    ["0 8 * * *", {}, ["07T08:00:00"]],
    ["0 8 * * *", { missed: "run-once" }, ["07T08:00:00"]],
    ["0 7 * * *", { missed: "run-once" }, ["07T07:00:00"]],
    ["0 * * * *", { lateMs: 3 * HOUR }, ["07T06:00:00", "07T07:00:00", "07T08:00:00"]],
  ] as const)("%s with %j runs at %j", async (expression, options, expected) => {
    await using site = cluster("2027-06-07T08:00:20Z");
    for (const _ of [1, 2]) await site.start(expression, { ...options, lastRun: new Date("2027-06-04T08:00Z") }, 1_000);
    await site.world.clock.advance(30_000);
    expect(site.runs).toEqual(expected);
  });

  it("a job that is slower than its times does not stay late", async () => {
    await using site = cluster("2027-06-07T08:00:00Z");
    for (const _ of [1, 2]) await site.start("* * * * * *", { lastRun: new Date("2027-06-07T07:00Z") }, 2_500);
    await site.world.clock.advance(120_000);
    expect(site.runs.at(-1)).toMatch(/^07T08:0(1:5|2:0)/);
  });
});

describe.each(["leaves", "crashes"])("when the old node %s during a deployment", (end) => {
  it.each([
    ["10 8 * * *", "UTC", "08T08:10:00"],
    ["0 8 * * *", "-00:10", "08T08:10:00"],
  ])("the change to %s in %s starts no run before its next time", async (expression, timezone, next) => {
    await using site = cluster("2027-06-07T07:59:30Z");
    const { world, runs, start } = site;
    const old = await start("0 8 * * *", { missed: "run-once" });
    await start("0 8 * * *", { missed: "run-once" }).then(async (second) => {
      await world.clock.advance(20 * 60_000);
      for (const _ of [1, 2])
        await world.clock.settle((await start(expression, { missed: "run-once", timezone })).cluster.joined());
      await world.clock.settle(second.shutdown());
    });
    if (end === "leaves") await world.clock.settle(old.shutdown());
    else world.kill(old);
    await world.clock.advance(60_000);
    expect(runs).toEqual(["07T08:00:00"]);
    expect(JSON.stringify(world.systems.at(-1)?.cluster.explain().actors?.extensions)).toContain(next);
  });
});

it.each([
  ["0 12 * * ? *", "UTC", /AWS/],
  ["0 12 ? * MON *", "UTC", /AWS/],
  ["0 8 * * *", "BST", /timezone is "BST".*ambiguous/],
  ["0 8 * * *", "est", /timezone is "est".*ambiguous/],
])("%s in %s is refused, because it would be misread", async (expression, timezone, message) => {
  await using site = cluster("2027-06-07T00:00Z");
  await expect(site.start(expression, { timezone })).rejects.toThrow(message);
  await site.start("0 0 12 ? * MON", { timezone: "CET" });
});
