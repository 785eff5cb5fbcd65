import { wallTime } from "@rollcall/core/adapter";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { AlarmTimers } from "../../../src/storage/alarms/alarm-timers.js";
import { keysUpTo } from "../../support/stored-world.js";

it("failing alarms have a limited number of timers, and the rest pause until a listing finds them", async () => {
  const clock = new VirtualClock();
  const at = wallTime(clock) - 10_000;
  const woken: string[] = [];
  const timers = new AlarmTimers({
    clock,
    quietMs: () => 0,
    isCrowded: () => false,
    runs: () => false,
    dropped() {},
    limit: (_, task) => task(() => {}),
    wake(name, done) {
      woken.push(name);
      done(name === "failing" ? { retryWithinMs: 60_000 } : { next: undefined });
    },
  });
  const list = async (hasNewShards = false) => {
    timers.beginListing(hasNewShards);
    timers.list("failing", at);
    timers.list("healthy", wallTime(clock));
    await clock.advance(30_000);
    return woken.splice(0);
  };
  for (const key of keysUpTo(20_100)) timers.set(key, { at, nextAt: at + 3_600_000 });
  expect(timers.overdue().overdue).toBe(20_000);
  const both = ["failing", "healthy"];
  expect([await list(), await list(true), await list(), await list()]).toEqual([["healthy"], both, ["healthy"], both]);

  timers.set("k1", undefined);
  await list(true);
  expect(timers.hasFailed("failing")).toBe(true);
  timers.stop();
});
