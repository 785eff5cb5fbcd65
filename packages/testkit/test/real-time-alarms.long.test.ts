import { DistributedActor } from "@rollcall/cluster/actors";
import { expect, it, onTestFinished, vi } from "vitest";
import { SimulatedCluster } from "../src/index.js";

class Seat extends DistributedActor.with("reserve") {
  reserve(isRealTime: boolean, forMs: number): void {
    this.context.storage.setAlarm("release", (isRealTime ? Date.now() : this.context.now()) + forMs);
  }
  onAlarm(): void {}
}

const YEAR_MS = 365 * 86_400_000;

it.each([
  ["from Date.now()", true, undefined, 1],
  ["from Date.now() in a simulation of the future", true, new Date(Date.now() + 10 * YEAR_MS), 1],
  ["from Date.now() in a simulation that starts now", true, new Date(), 0],
  ["from the simulated time", false, undefined, 0],
] as const)("alarms %s print their warning as often as it helps", async (_, isRealTime, startsAt, warnings) => {
  const printed = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => printed.mockRestore());
  await using world = new SimulatedCluster({ backend: true, ...(startsAt && { startsAt }) });
  for (const name of ["left", "right"]) {
    const seat = (await world.start()).singleton.host(name, { actor: Seat, store: true });
    for (const forMs of [600_000, YEAR_MS]) await world.clock.settle(seat.reserve(isRealTime, forMs));
  }
  expect(printed.mock.calls.map(String)).toEqual(Array(warnings).fill(expect.stringContaining("this.context.now()")));
});
