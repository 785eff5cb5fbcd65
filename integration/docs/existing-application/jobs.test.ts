import { once } from "node:events";
import { DistributedActor } from "@rollcall/cluster/actors";
import { workers } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { loadPrograms, savePrograms } from "./guide.ts";

const { keepInStep } = await loadPrograms(savePrograms());
const DAY_MS = 86_400_000;

it.for([
  { expression: "0 9 * * MON#1", days: "01-03 02-07" },
  { expression: "0 9 14 * +MON", days: "02-14" },
])(
  "the expression $expression of the guide begins with the days $days of the year 2000",
  async ({ days, expression }) => {
    await using world = new SimulatedCluster({ backend: true });
    const runs: string[] = [];
    schedule(
      await world.start(),
      "report",
      expression,
      ({ scheduledAt }) => void runs.push(scheduledAt.toISOString()),
      { timezone: "UTC" },
    );
    const expected = days.split(" ").map((day) => `2000-${day}T09:00:00.000Z`);
    await world.clock.advance(10_000);
    // Each skip ends just after 9:00, because a job misses the occurrences before the last minute of a skip.
    const lastAt = Date.parse(expected.at(-1) as string);
    for (let at = Date.parse("2000-01-01T09:00Z"); at <= lastAt; at += DAY_MS)
      await world.clock.skip(at + 5_000 - world.clock.wallTime());
    expect(runs).toEqual(expected);
  },
);

it.for(["0 9 1-7 * 1", "0 9 * * Sunday", "0 9 1 January *"])(
  "the expression %s of node-cron is refused",
  async (expression) => {
    await using world = new SimulatedCluster({ backend: true });
    const system = await world.start();
    expect(() => schedule(system, "report", expression, () => {})).toThrow(expression);
  },
);

it("the job of the guide starts a worker for each row, and stops the worker of a deleted row", async () => {
  const running = new Set<string>();
  class Monitor extends DistributedActor {
    async run(signal: AbortSignal): Promise<void> {
      running.add(this.context.key);
      await once(signal, "abort");
      running.delete(this.context.key);
    }
  }
  await using world = new SimulatedCluster({ backend: true });
  let rows = ["shop.example", "店.example"];
  for (const system of [await world.start(), await world.start()])
    keepInStep(system, workers(system).host("monitor", { actor: Monitor, store: true }), async () => rows);
  await world.clock.advance(30_000);
  expect(running).toEqual(new Set(rows));
  const errors = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => errors.mockRestore());
  rows = ["店.example", "too long".repeat(200), "blog.example"];
  await world.clock.advance(15_000);
  expect(running).toEqual(new Set(["店.example", "blog.example"]));
  expect(errors).toHaveBeenCalledWith(expect.objectContaining({ code: "INVALID_OPTION" }));
});
