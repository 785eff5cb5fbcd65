import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { expect, it } from "vitest";
import { JobWorld } from "./support/job-world.js";

const WEEK_MS = 7 * 86_400_000;

it.each([1, 3])("a weekly job and an alarm run on time after skipped weeks, on %i nodes", async (count) => {
  await using world = new JobWorld("0 8 * * TUE", { store: true }, { backend: true });
  const lateMs: number[] = [];
  class Trial extends DistributedActor.with("start") {
    start(): void {
      this.context.storage.setAlarm("end", endsAt);
    }

    onAlarm(): void {
      lateMs.push(this.context.now() - endsAt);
    }
  }
  const endsAt = world.clock.wallTime() + 2 * WEEK_MS;
  const systems = await world.startHosts(count);
  const trials = systems.map((system) => entities(system).host("trial", { actor: Trial, store: true }));
  await world.clock.settle(Promise.all(trials.map((each) => each.get("ada").start())));

  await world.clock.skip(WEEK_MS + 1_000);
  expect([world.times, lateMs]).toEqual([["08:00:00"], []]);
  await world.clock.skip(WEEK_MS);

  expect(world.times).toEqual(["08:00:00", "08:00:00"]);
  expect(lateMs.map((ms) => ms >= 0 && ms < 100)).toEqual([true]);
  expect(world.running).toEqual(systems);
  expect(world.clock.now()).toBeLessThan(180_000);
});
