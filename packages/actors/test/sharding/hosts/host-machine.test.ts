import { describe, expect, it } from "vitest";
import { HostMachine } from "../../../src/sharding/hosts/host-machine.js";
import type { Vitals } from "../../../src/storage/index.js";

const WELL: Vitals = {
  isCalm: true,
  isStarved: false,
  isTooSlow: false,
  lackedMs: 0,
  worksSince: -Infinity,
  inheritedAt: -Infinity,
  relief: "free",
};
const STARVED = { isCalm: false, isStarved: true, isTooSlow: true };
const CUT_OFF = { lackedMs: 1_000, worksSince: Infinity };

/** Reports the vitals once a second. @returns the changes of the state, each with its second */
function transcript(...phases: [seconds: number, Partial<Vitals>][]): string[] {
  const machine = new HostMachine();
  const reports = phases.flatMap(([length, vitals]) => Array.from({ length }, () => ({ ...WELL, ...vitals })));
  const states = reports.map((vitals, at) => {
    machine.examine(vitals, (at + 1) * 1_000);
    return Object.values(machine.state).join(": ");
  });
  return states.flatMap((state, at) => (state === (states[at - 1] ?? "ready") ? [] : `${at + 1} ${state}`));
}

describe("a starved host", () => {
  it("rests until it has been well for 5 s, and for a minute after a relapse", () => {
    expect(transcript([3, STARVED], [10, {}], [1, STARVED], [70, {}])).toEqual([
      "1 resting: starved",
      "8 ready",
      "14 resting: starved",
      "74 ready",
    ]);
  });

  it("goes on resting while its event loop is often blocked", () => {
    expect(transcript([1, STARVED], [100, { isCalm: false }], [1, {}])).toEqual(["1 resting: starved", "102 ready"]);
  });

  it.each(["strained", "replacement", "unknown", "cut off", "none"] as const)(
    "keeps its keys if the relief is %s",
    (relief) => {
      expect(transcript([60, { ...STARVED, relief }])).toEqual([]);
    },
  );

  it.each(["cut off", "none"] as const)("ends its rest when the relief becomes %s", (relief) => {
    expect(transcript([2, STARVED], [9, { ...STARVED, relief }])).toEqual(["1 resting: starved", "3 ready"]);
  });

  it("returns early from a relapse if the other hosts are strained", () => {
    expect(transcript([1, STARVED], [9, {}], [1, STARVED], [9, { relief: "strained" }]).at(-1)).toBe("16 ready");
  });

  it("keeps keys with which the batch may have come, for as long as the batch lasts", () => {
    const starved = { ...STARVED, inheritedAt: 0 };
    expect(transcript([60, starved], [20, {}], [1, starved])).toEqual(["81 resting: starved"]);
  });
});

describe("a host without its store", () => {
  it("rests after a total of 10 s, until the store has worked for 5 s", () => {
    expect(transcript([6, CUT_OFF], [10, {}], [6, CUT_OFF], [9, { worksSince: 22_000 }])).toEqual([
      "20 resting: store",
      "27 ready",
    ]);
  });

  it("forgets outages that are 30 s apart", () => {
    expect(transcript([9, CUT_OFF], [30, {}], [9, CUT_OFF])).toEqual([]);
  });

  it("is unfit from when only a new process reaches the store", () => {
    expect(transcript([10, { ...CUT_OFF, relief: "replacement" }], [10, CUT_OFF], [1, {}])).toEqual([
      "10 unfit",
      "21 ready",
    ]);
  });
});

it("an unproven host offers itself when the last proven host has been gone for its patience", () => {
  const machine = Object.assign(new HostMachine(), { checks: "failed" as const, patienceMs: 50 });
  const offers = [undefined, true, false, false].map((hasProven, now) => machine.offersFrom(hasProven, false, now));
  expect(offers).toEqual([Infinity, Infinity, 52, 52]);
});
