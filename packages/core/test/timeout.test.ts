import { scheduleTimeout } from "@rollcall/core/adapter";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it } from "vitest";

function start(timeoutMs: number) {
  const clock = new VirtualClock();
  const process = clock.process();
  const firedAt: number[] = [];
  const timer = scheduleTimeout(process, timeoutMs, () => void firedAt.push(clock.now()));
  return { clock, firedAt, process, timer };
}

it.for([0, 1, 333, 2_000])("a timeout of %i ms passes on time, once", async (timeoutMs) => {
  const { clock, firedAt } = start(timeoutMs);
  await clock.advance(10_000);
  expect(firedAt).toEqual([timeoutMs]);
});

it("a timeout does not count the time for which the process is blocked", async () => {
  const { clock, firedAt, process } = start(2_000);
  process.freeze();
  await clock.advance(5_000);
  process.thaw();
  await clock.advance(1_500);
  expect(firedAt).toEqual([]);
  await clock.advance(500);
  expect(firedAt).toHaveLength(1);
});

it("a timeout can be cancelled after some of its time", async () => {
  const { clock, firedAt, timer } = start(2_000);
  await clock.advance(1_900);
  timer.cancel();
  await clock.advance(10_000);
  expect(firedAt).toEqual([]);
});

it("a response that arrives during a block at the end of a timeout is read first", async () => {
  const { clock, firedAt, process, timer } = start(2_000);
  await clock.advance(1_900);
  process.freeze();
  process.schedule(200, () => timer.cancel());
  await clock.advance(5_000);
  process.thaw();
  await clock.advance(1_000);
  expect(firedAt).toEqual([]);
});
