import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { cancel, TimerQueue } from "../src/timing/timer-queue.js";

describe("timer queue", () => {
  it("due timers run in order, and the others stay", () => {
    const timerQueue = new TimerQueue();
    const done: number[] = [];
    for (const at of [5, 1, 4, 2, 3]) timerQueue.add(at, () => done.push(at));
    timerQueue.runDue(3);
    expect(done).toEqual([1, 2, 3]);
    expect(timerQueue.nextAt).toBe(4);
  });

  it("a cancelled timer does not run and does not affect `nextAt`", () => {
    const timerQueue = new TimerQueue();
    const done: string[] = [];
    const first = timerQueue.add(1, () => done.push("first"));
    timerQueue.add(2, () => done.push("second"));
    cancel(first);
    cancel(first);
    expect(timerQueue.nextAt).toBe(2);
    timerQueue.runDue(9);
    expect(done).toEqual(["second"]);
    expect(timerQueue.nextAt).toBe(Number.POSITIVE_INFINITY);
  });

  it("a due timer that another timer adds runs in the same call", () => {
    const timerQueue = new TimerQueue();
    const done: string[] = [];
    timerQueue.add(1, () => {
      done.push("outer");
      timerQueue.add(1, () => done.push("inner"));
      timerQueue.add(3, () => done.push("later"));
    });
    timerQueue.runDue(2);
    expect(done).toEqual(["outer", "inner"]);
  });

  it("a timer has no callback once it has run or was cancelled", () => {
    const timerQueue = new TimerQueue();
    const kept = timerQueue.add(1, () => {});
    const dropped = timerQueue.add(1, () => {});
    cancel(dropped);
    timerQueue.runDue(1);
    expect([kept.run, dropped.run]).toEqual([undefined, undefined]);
  });

  it("the queue agrees with a sorted list for any sequence of additions and cancellations", async () => {
    const timer = fc.record({ at: fc.integer({ min: 0, max: 50 }), kept: fc.boolean() });
    const property = fc.property(fc.array(timer), fc.integer({ min: 0, max: 60 }), (appointments, now) => {
      const timerQueue = new TimerQueue();
      const done: number[] = [];
      const made = appointments.map(({ at }) => timerQueue.add(at, () => done.push(at)));
      appointments.forEach(({ kept }, index) => {
        if (!kept) cancel(made[index]);
      });
      const wanted = appointments
        .filter(({ kept }) => kept)
        .map(({ at }) => at)
        .sort((a, b) => a - b);
      timerQueue.runDue(now);
      expect(done).toEqual(wanted.filter((at) => at <= now));
      expect(timerQueue.nextAt).toBe(wanted.find((at) => at > now) ?? Number.POSITIVE_INFINITY);
    });
    await fc.assert(property);
  });
});
