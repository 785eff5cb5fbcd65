import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { DeadlineTimer } from "../src/adapter/index.js";

function ringing(clock = new VirtualClock()) {
  const rings: { now: number; dueAt: number }[] = [];
  const timer = new DeadlineTimer(clock, (now, dueAt) => rings.push({ now, dueAt }));
  return { clock, timer, rings };
}

describe("Alarm", () => {
  it("an alarm rings once, at the time that was set last", async () => {
    const { clock, timer, rings } = ringing();
    timer.ringAt(10);
    timer.ringAt(30);
    expect([timer.at, clock.pending]).toEqual([30, 1]);
    await clock.advance(100);
    expect(rings).toEqual([{ now: 30, dueAt: 30 }]);
    expect([timer.at, clock.pending]).toEqual([Infinity, 0]);
  });

  it("ringBy() only moves an alarm to an earlier time", async () => {
    const { clock, timer, rings } = ringing();
    for (const at of [20, 50, 10, Infinity]) timer.ringBy(at);
    await clock.advance(100);
    expect(rings).toEqual([{ now: 10, dueAt: 10 }]);
  });

  it("an alarm for a time in the past rings at once, and is due from when it was set", async () => {
    const { clock, timer, rings } = ringing();
    await clock.advance(100);
    timer.ringBy(5);
    timer.ringAt(7);
    expect(rings).toEqual([]);
    await clock.advance(0);
    expect(rings).toEqual([{ now: 100, dueAt: 100 }]);
  });

  it("an infinite time clears an alarm, and after stop() it cannot be set again", async () => {
    const { clock, timer, rings } = ringing();
    timer.ringAt(10);
    timer.ringAt(Infinity);
    expect(clock.pending).toBe(0);
    timer.ringAt(10);
    timer.stop();
    timer.ringAt(20);
    timer.ringBy(20);
    expect(clock.pending).toBe(0);
    await clock.advance(100);
    expect(rings).toEqual([]);
  });

  it("an alarm can be set again while it rings", async () => {
    const clock = new VirtualClock();
    const rings: number[] = [];
    const timer = new DeadlineTimer(clock, (now) => {
      rings.push(now);
      if (now < 30) timer.ringBy(now + 10);
    });
    timer.ringBy(10);
    await clock.advance(100);
    expect(rings).toEqual([10, 20, 30]);
  });

  it("an alarm does not ring early if the timer fires early, or if it is due after months", async () => {
    const clock = new VirtualClock();
    const schedule = clock.schedule.bind(clock);
    const delays: number[] = [];
    clock.schedule = (delayMs, callback) => {
      delays.push(delayMs);
      return schedule(delayMs > 1 ? delayMs - 1 : delayMs, callback);
    };
    const { timer, rings } = ringing(clock);
    timer.ringAt(2 ** 32);
    await clock.advance(2 ** 32 - 1);
    expect(rings).toEqual([]);
    await clock.advance(2);
    expect(rings).toEqual([{ now: 2 ** 32, dueAt: 2 ** 32 }]);
    expect(Math.max(...delays)).toBeLessThan(2 ** 31);
  });
});
