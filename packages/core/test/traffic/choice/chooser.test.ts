/** The rules that pools and gRPC channels set differently from a balancer. */
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { Candidate, Chooser, Level } from "../../../src/traffic/internal.js";

/** @param loads the calls in flight of each member, which do not change */
function choosing(loads: number[], rules: { prefersIdle?: boolean; maxShare?: number } = {}) {
  const clock = new VirtualClock();
  const defaults = { clock, random: () => 0, minReady: 1, overload: 1.25, maxShare: Infinity, prefersIdle: false };
  const chooser = new Chooser({ ...defaults, ...rules });
  const level = new Level(false, 0);
  chooser.levels = [level];
  const members = loads.map((load) => {
    const member = new Candidate();
    chooser.place(member, level.far);
    member.addLoad(load);
    return member;
  });
  /** How many of 120 picks each member gets. */
  const counts = () => {
    const picked = Array.from({ length: 120 }, () => chooser.pick(false));
    return members.map((member) => picked.filter((each) => each === member).length);
  };
  const fail = (index: number, times = 1) => {
    const member = members[index] ?? expect.fail();
    for (let call = 0; call < times; call++) chooser.ended(member, chooser.began(member), "failed");
  };
  const ejections = () => members.map((member) => chooser.ejectedForMs(member));
  return { chooser, clock, counts, ejections, fail, level, members };
}

describe("a chooser", () => {
  it.each<[number[], Parameters<typeof choosing>[1], number[]]>([
    [[3, 4], {}, [60, 60]],
    [[2, 5], {}, [120, 0]],
    [[0, 1, 1], {}, [40, 40, 40]],
    [[0, 1, 1], { prefersIdle: true }, [120, 0, 0]],
    [[1, 1, 1], { prefersIdle: true }, [40, 40, 40]],
  ])("gives members with the loads %j and the rules %j the calls %j", (loads, rules, expected) => {
    expect(choosing(loads, rules).counts()).toEqual(expected);
  });

  it("gives an idle member no more than maxShare times its share, and a burst of two calls", () => {
    const [idle = 0] = choosing([0, 9, 9, 9], { prefersIdle: true, maxShare: 2 }).counts();
    expect(idle).toBeCloseTo(60, -1);
  });

  it("prefers a member again whose calls have ended", () => {
    const { counts, members } = choosing([1, 1, 1], { prefersIdle: true });
    members[1]?.addLoad(-1);
    expect(counts()).toEqual([0, 120, 0]);
  });

  it("keeps the ejection of a member that has had no place meanwhile", () => {
    const { chooser, counts, fail, level, members } = choosing([0, 0]);
    const member = members[0] ?? expect.fail();
    fail(0, 3);
    for (const place of [undefined, level.near, level.far]) chooser.place(member, place);
    expect(counts()).toEqual([0, 120]);
    chooser.resetHealth(member);
    expect(counts()).toEqual([60, 60]);
  });

  it.each([
    [1_999, [2_001, 0]],
    [2_000, [0, 0]],
  ])("leaves, if a working member fails %i ms after an ejection for 4 s, the ejections %j", async (ms, expected) => {
    const { clock, counts, ejections, fail } = choosing([0, 0]);
    fail(0, 3);
    for (const outMs of [1_000, 2_000]) {
      await clock.advance(outMs);
      counts();
      fail(0);
    }
    await clock.advance(ms);
    fail(1);
    expect(ejections()).toEqual(expected);
  });

  it("ejects a doubted member for 30 s at its first failure, and does not try it early", async () => {
    const { clock, ejections, fail, members } = choosing([0, 0, 0]);
    fail(1, 3);
    Object.assign(members[0]?.health ?? {}, { isDoubted: true });
    fail(0);
    for (const ms of [2_000, 1_000]) {
      await clock.advance(ms);
      fail(2);
    }
    expect(ejections()).toEqual([27_000, 0, 0]);
  });
});
