import { sleep } from "@rollcall/core";
import { expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { type ScheduledRun, schedule } from "../src/index.js";

it("a run that is aborted because two clusters meet is not repeated", async () => {
  await using world = new Simulation({
    configure: ({ leadership }) => void Object.assign(leadership, { minimumMembers: 1 }),
  });
  const [one, other] = [await world.start(), await world.start()];
  const signals: AbortSignal[] = [];
  const run = async ({ signal }: ScheduledRun) => {
    signals.push(signal);
    await sleep(world.clock, 20_000, signal);
    signal.throwIfAborted();
  };
  // The later node claims the time in the store.
  schedule(other, "billing", "1 0 * * *", run, { store: world.storeOf(other), timezone: "UTC" });
  await world.clock.until(() => signals.length === 1, 120_000);
  schedule(one, "billing", "1 0 * * *", run, { store: world.storeOf(one), timezone: "UTC" });
  await world.clock.advance(2_000);
  await world.join([other], one);
  await world.clock.advance(60_000);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
});
