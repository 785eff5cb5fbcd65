import { describe, expect, it } from "vitest";
import { CallRecorder } from "../../src/calls/call-recorder.js";

const MINUTE = 60_000;

/** A recorder whose clock stands until it is moved. It starts half a minute after a full one. */
function recorderAt(start = 30_000) {
  const clock = { time: start };
  const recorder = new CallRecorder({ now: () => clock.time, origin: 100 * MINUTE });
  const call = (method: string, ms: number, code?: "REMOTE_ERROR" | "ACTOR_STOPPED") => {
    const startedAt = clock.time;
    clock.time += ms;
    recorder.method("Greeter", method).ended(startedAt, code);
  };
  return { clock, recorder, call };
}

describe("figures of calls", () => {
  it("contain the methods of the last minutes, the busiest first", () => {
    const { call, recorder } = recorderAt();
    call("wave", 3);
    call("greet", 10);
    call("greet", 20, "REMOTE_ERROR");
    expect(recorder.handledCalls.figures()).toEqual({
      sinceMs: 33,
      methods: [
        { actorClass: "Greeter", method: "greet", calls: 2, errors: 1, meanMs: 15, maxMs: 20 },
        { actorClass: "Greeter", method: "wave", calls: 1, errors: 0, meanMs: 3, maxMs: 3 },
      ],
      minutes: [{ at: 100 * MINUTE, calls: 3, errors: 1 }],
    });
  });

  it("have no error for a call that an actor refused because it moved", () => {
    const { call, recorder } = recorderAt();
    call("greet", 1, "ACTOR_STOPPED");
    expect(recorder.handledCalls.figures().methods).toMatchObject([{ errors: 0 }]);
  });

  it("count each call in the minute in which it ended, and show minutes without calls", () => {
    const { call, clock, recorder } = recorderAt();
    call("greet", 1);
    call("greet", 40_000);
    clock.time += 2 * MINUTE;
    call("greet", 1, "REMOTE_ERROR");
    expect(recorder.handledCalls.figures().minutes).toEqual([
      { at: 100 * MINUTE, calls: 1, errors: 0 },
      { at: 101 * MINUTE, calls: 1, errors: 0 },
      { at: 102 * MINUTE, calls: 0, errors: 0 },
      { at: 103 * MINUTE, calls: 1, errors: 1 },
    ]);
  });

  it("forget what is older than ten full minutes, the longest call included", () => {
    const { call, clock, recorder } = recorderAt();
    call("greet", 500);
    clock.time += 10 * MINUTE;
    call("greet", 2);
    expect(recorder.handledCalls.figures()).toMatchObject({ methods: [{ calls: 2, maxMs: 500 }] });
    clock.time += MINUTE;
    const { methods, minutes, sinceMs } = recorder.handledCalls.figures();
    expect(methods).toMatchObject([{ calls: 1, maxMs: 2 }]);
    expect([minutes.length, minutes[0]?.at, sinceMs]).toEqual([11, 101 * MINUTE, 10 * MINUTE + 30_502]);
    clock.time += 20 * MINUTE;
    expect(recorder.handledCalls.figures().methods).toEqual([]);
  });

  it("are bounded: further methods are counted together", () => {
    const { clock, recorder } = recorderAt();
    for (let index = 0; index < 1_000; index++) recorder.method(`Class${index}`, "greet").ended(clock.time, undefined);
    recorder.method("Class0", "greet").ended(clock.time, undefined);
    const all = recorder.handledCalls.records;
    expect(all).toHaveLength(201);
    expect(all.find(({ actorClass }) => actorClass === "other")?.calls).toBe(800);
    expect(recorder.handledCalls.figures().methods.slice(0, 2)).toMatchObject([
      { calls: 800 },
      { actorClass: "Class0", calls: 2 },
    ]);
    expect(recorder.handledCalls.figures().methods).toHaveLength(100);
  });
});

describe("the record of a method", () => {
  it("has a histogram of all calls since the start", () => {
    const { call, clock, recorder } = recorderAt();
    for (const ms of [0, 1, 1.5, 100, 5_001]) call("greet", ms);
    clock.time += 30 * MINUTE;
    call("greet", 1_000_000);
    const [record] = recorder.handledCalls.records;
    expect([...(record?.buckets ?? [])]).toEqual([2, 1, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 2]);
    expect(record).toMatchObject({ calls: 6, totalMs: 1_005_103.5, errors: 0 });
  });
});
