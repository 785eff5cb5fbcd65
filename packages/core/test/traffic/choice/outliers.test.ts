/** The thresholds at which a balancer finds an outlier. `fleets.test.ts` shows what they achieve together. */
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { FailureRate } from "../../../src/traffic/choice/failure-rate.js";
import { Health, UsualFailures } from "../../../src/traffic/choice/health.js";
import { PeerErrors } from "../../../src/traffic/choice/peer-errors.js";
import { KeyTable } from "../../../src/traffic/choice/rendezvous.js";
import { Rotation } from "../../../src/traffic/choice/rotation.js";
import { ZonePreference } from "../../../src/traffic/choice/zone-preference.js";
import { Candidate, highest, Level, type Outcome } from "../../../src/traffic/internal.js";

const repeat = (times: number, step: (at: number) => unknown) => {
  for (let at = 0; at < times; at++) step(at);
};

/** How often `step` has to run until it returns true. Infinity if a thousand times are not enough. */
function stepsUntil(step: (at: number) => boolean): number {
  for (let steps = 1; steps <= 1_000; steps++) if (step(steps)) return steps;
  return Infinity;
}

describe("the failures of an instance", () => {
  it.each([
    [0, 4],
    [1, 8],
    [4, 16],
    [25, 64],
  ])("stand out from %i %% of the others if they are %i in 100 calls", (percent, failures) => {
    const others = new FailureRate("others");
    others.add(100, percent);
    const isOutlier = (count: number) => {
      const own = new FailureRate("own");
      own.add(100, count);
      return own.isOutlier(others);
    };
    expect(stepsUntil(isOutlier)).toBe(failures);
  });

  it.each([
    ["own", 500],
    ["others", 2_000],
  ] as const)("fade from the rate of kind %s within about %i calls", (whose, calls) => {
    const rate = new FailureRate(whose);
    expect(rate.value).toBe(0);
    rate.add(calls, calls);
    repeat(calls, () => rate.add(1, 0));
    expect(rate.value).toBeCloseTo(1 / Math.E);
  });

  it.each([
    [Infinity, 3],
    [20, 4],
    [5, 8],
    [2, 10],
  ])("eject it, if usually one of %d calls fails, when they are %i in a row", (oneIn, run) => {
    const usual = new UsualFailures();
    repeat(1_000, (at) => usual.responded(Number(at % (oneIn - 1) === 0 && oneIn < Infinity)));
    const health = new Health();
    expect(stepsUntil(() => health.failed(usual))).toBe(run);
  });

  it("limit it to its share until 20 calls have succeeded", () => {
    const [health, usual] = [new Health(), new UsualFailures()];
    expect(health.maxShare).toBe(Infinity);
    health.failed(usual);
    const respond = () => {
      expect(health.maxShare).toBe(1);
      health.responded(true, usual);
      return health.maxShare === Infinity;
    };
    expect(stepsUntil(respond)).toBe(20);
  });

  it.each([
    [Infinity, 1 / (1 + 2 * 0.2)],
    [20, 1 / (1 + 2 * 0.15)],
  ])("in 20 %% of its calls lower its share, if one of %d calls fails elsewhere, until it restarts", (oneIn, share) => {
    const [own, other, usual] = [new Health(), new Health(), new UsualFailures()];
    const call = (health: Health, fails: boolean) => (fails ? health.failed(usual) : health.responded(true, usual));
    repeat(2_000, (at) => [call(own, at % 5 === 0), call(other, at % oneIn === 1)]);
    expect(own.maxShare).toBeCloseTo(share);
    own.reset();
    expect(own.maxShare).toBe(1);
  });

  it.each([
    [0, 3],
    [1_000, Infinity],
  ])("of the kind rejection limit it to its share, after %i elsewhere, when they are %d", (elsewhere, count) => {
    const [own, other, usual] = [new Health(), new Health(), new UsualFailures()];
    repeat(elsewhere, () => other.responded(false, usual));
    const reject = () => {
      own.responded(false, usual);
      return own.maxShare === 1;
    };
    expect(stepsUntil(reject)).toBe(count);
  });
});

describe("the errors of the peers of a throttled instance", () => {
  function afterUsualCalls(failsOneIn: number) {
    const errors = new PeerErrors();
    repeat(2_000, (at) => errors.add({}, at % failsOneIn === 1, false, 0));
    const fail = (peer = {}, isAnyThrottled = true) => {
      errors.add(peer, true, isAnyThrottled, 1_000);
      return errors.isOverloaded(1_000);
    };
    return { errors, fail };
  }

  it.each([
    [Infinity, 4],
    [10, 17],
    [2, 29],
  ])("show an overload, if usually one of %d calls fails, when they are %i in a row", (oneIn, run) => {
    const { errors, fail } = afterUsualCalls(oneIn);
    expect(stepsUntil(() => fail())).toBe(run);
    expect([errors.isOverloaded(60_999), errors.isOverloaded(61_000)]).toEqual([true, false]);
  });

  it("show none if they come from one peer, or without a throttle", () => {
    const peer = {};
    const [alone, unthrottled] = [afterUsualCalls(Infinity), afterUsualCalls(Infinity)];
    expect([stepsUntil(() => alone.fail(peer)), stepsUntil(() => unthrottled.fail({}, false))]).toEqual([
      Infinity,
      Infinity,
    ]);
  });

  it.each([
    ["many successes", 1_000, true, 5],
    ["one success", 1, true, 1],
    ["the end of the throttle", 1, false, 5],
  ])("count again after %s", (_, successes, isAnyThrottled, run) => {
    const { errors, fail } = afterUsualCalls(Infinity);
    repeat(3, () => fail());
    repeat(successes, () => errors.add({}, false, isAnyThrottled, 0));
    expect(stepsUntil(() => fail())).toBe(run);
  });
});

describe("the preference for a zone", () => {
  function preferring() {
    const clock = new VirtualClock();
    const preference = new ZonePreference();
    const fail = () => {
      preference.ended(true, true, clock);
      return preference.isPaused(clock);
    };
    /** @returns the rest of the pause, in seconds */
    const awaitEnd = async () => {
      let seconds = 0;
      for (; preference.isPaused(clock); seconds += 5) await clock.advance(5_000);
      return seconds;
    };
    return { awaitEnd, clock, fail, preference };
  }

  it("pauses for 10 s, and four times as long, up to 5 minutes, while the trouble returns within 10 s", async () => {
    const { awaitEnd, clock, fail } = preferring();
    const pauses = [];
    for (const calmMs of [0, 0, 9_999, 0, 0, 10_000]) {
      await clock.advance(calmMs);
      stepsUntil(fail);
      pauses.push(await awaitEnd());
    }
    expect(pauses).toEqual([10, 40, 160, 300, 300, 10]);
  });

  it("stays paused for 10 s after each failure during a pause, but not after a success or a failure elsewhere", async () => {
    const { awaitEnd, clock, fail, preference } = preferring();
    repeat(10, fail);
    await clock.advance(5_000);
    fail();
    await clock.advance(5_000);
    preference.ended(true, false, clock);
    repeat(1_000, () => preference.ended(false, false, clock));
    preference.ended(false, true, clock);
    expect(await awaitEnd()).toBe(5);
  });

  it("excuses failures with those of other zones for 5 minutes after their last call", async () => {
    const { clock, fail, preference } = preferring();
    await clock.advance(1_000);
    preference.ended(false, true, clock);
    await clock.advance(299_999);
    expect(stepsUntil(fail)).toBe(Infinity);
    await clock.advance(1);
    expect(fail()).toBe(true);
  });

  it.each<[number[], number]>([
    [[], 100],
    [[200], 300],
    [[180, 220], 420],
    [[0, 400], 500],
  ])("tolerates, if calls elsewhere take %j ms, about %i ms", (elsewhere, toleratedMs) => {
    const pausesAt = (ms: number) => {
      const { clock, preference } = preferring();
      repeat(50, () => elsewhere.map((each) => preference.took(false, each, clock)));
      repeat(100, () => preference.took(true, ms, clock));
      return preference.isPaused(clock);
    };
    expect([pausesAt(0.95 * toleratedMs), pausesAt(1.1 * toleratedMs)]).toEqual([false, true]);
  });

  it.each<[string, near: number[], far: number[], zones: number | undefined, percent: number]>([
    ["keeps all calls in a zone of the usual size", [0, 0], [0, 0], 2, 100],
    ["keeps half of them in a zone of half that size", [0], [0, 0, 0], 2, 50],
    ["keeps all calls if the zones are unknown", [0], [0, 0, 0], undefined, 100],
    ["keeps calls below twice the load elsewhere and 8 more", [18, 17], [5, 5, 5, 5], 3, 100],
    ["keeps no call at that load", [18, 18], [5, 5, 5, 5], 3, 0],
    ["keeps all calls in a small zone if the others are overloaded", [0], [8, 8, 8], 2, 100],
    ["keeps all calls if there is no other zone", [50], [], 1, 100],
    ["keeps no call in a zone without instances", [], [50], 1, 0],
  ])("%s", (_, near, far, zones, percent) => {
    const level = Object.assign(new Level(false, 0), { zones });
    for (const load of near) level.near.add(Object.assign(new Candidate(), { load, weight: 2 }), () => 0);
    for (const load of far) level.far.add(Object.assign(new Candidate(), { load, weight: 2 }), () => 0);
    const chosen = Array.from({ length: 100 }, () => level.nextLocality());
    expect(chosen.filter((each) => each === level.near)).toHaveLength(percent);
    expect(level.hasOtherZones).toBe(near.length > 0 && far.length > 0);
  });
});

describe("the throttle of an instance", () => {
  /** Instances whose recent calls have all taken 40 ms. So a slow call takes more than 80 ms. */
  function fleet(size: number, usualCalls = 32) {
    const rotation = new Rotation();
    const confirmed: string[] = [];
    const members = Array.from({ length: size }, () =>
      Object.assign(new Candidate(), { throttled: (cause: string) => confirmed.push(`${cause} ${time.now}`) }),
    );
    for (const member of members) rotation.add(member, () => 0);
    const time = { now: 0 };
    const throttleOf = (index: number) => (members[index] ?? expect.fail()).throttle;
    /** Makes one call. @returns the divisor of that instance */
    const call = (index: number, ms: number, outcome: Outcome | "none" = "ok") => {
      const begunAt = time.now;
      throttleOf(index).began(begunAt);
      time.now += ms;
      throttleOf(index).ended(outcome === "none" ? undefined : outcome, begunAt, time.now);
      return throttleOf(index).divisor;
    };
    repeat(usualCalls, () => call(size - 1, 40));
    return { call, confirmed, members, rotation, throttleOf, time };
  }

  it.each([
    [32, 80, 1],
    [32, 81, 2],
    [32, 240, 6],
    [32, 10_000, 8],
    [2, 160, 1],
    [2, 161, 2],
    [0, 10_000, 1],
  ])("after %i calls of 40 ms elsewhere, and one of %i ms, gives it one of %i turns", (usualCalls, ms, turns) => {
    const { call, throttleOf, time } = fleet(5, usualCalls);
    call(0, ms);
    expect(stepsUntil(() => !throttleOf(0).skipsTurn(time.now))).toBe(turns);
  });

  it("grows with each slow call up to 256, and halves with each usual success", () => {
    const { call } = fleet(5);
    const divisors = [1_000, 1_000, 1_000, 1_000, 40, 40].map((ms) => call(0, ms));
    expect([...divisors, call(0, 40, "failed")]).toEqual([8, 64, 256, 256, 128, 64, 64]);
  });

  it("grows only to 16 with calls that were slow together", () => {
    const { throttleOf } = fleet(5);
    repeat(5, () => throttleOf(0).ended("ok", 2_000, 3_000));
    expect(throttleOf(0).divisor).toBe(16);
  });

  it("ends 20 s and four times its last slow call after that call", () => {
    const { call, throttleOf, time } = fleet(5);
    call(0, 1_000);
    expect([23_999, 24_000].map((ms) => throttleOf(0).isActive(time.now + ms))).toEqual([true, false]);
  });

  it("is confirmed once, by a call that begins 5 s after it, and again after a recovery", () => {
    const { call, confirmed, time } = fleet(5);
    for (const start of [10_000, 50_000]) {
      time.now = start;
      repeat(10, () => call(0, 1_000));
      repeat(10, () => call(0, 40));
    }
    expect(confirmed).toEqual(["slow 17000", "slow 57000"]);
  });

  it.each<[Outcome, ms: number, size: number, throttled: number]>([
    ["ok", 1_000, 10, 3],
    ["ok", 1_000, 3, 0],
    ["failed", 1_000, 3, 1],
    ["rejected", 1, 10, 5],
  ])("for calls that end as %s after %i ms holds, among %i instances, at most %i", (outcome, ms, size, most) => {
    const { call } = fleet(size);
    const isSpared = (index: number) => {
      repeat(32, () => call(size - 1, 40));
      repeat(outcome === "rejected" ? 2 : 0, () => call(index - 1, ms, outcome));
      return call(index - 1, ms, outcome) === 1;
    };
    expect(stepsUntil(isSpared) - 1).toBe(most);
  });

  it.each([
    [0, 2],
    [8, 6],
    [32, Infinity],
  ])("begins, if the others have rejected %i of 32 calls, with %d rejections in a row", (rejections, run) => {
    const { call } = fleet(5);
    const respondElsewhere = () =>
      repeat(32, (at) => call(4, 40, at % (32 / rejections) === 0 && rejections > 0 ? "rejected" : "ok"));
    call(0, 40, "rejected");
    call(0, 40);
    const reject = () => {
      respondElsewhere();
      return call(0, 40, "rejected") > 1;
    };
    expect(stepsUntil(reject)).toBe(run);
  });

  it("begins while a call hangs, and counts that call once", () => {
    const { throttleOf, time } = fleet(5);
    const throttle = throttleOf(0);
    throttle.began(time.now);
    throttle.began(time.now + 70);
    expect([80, 1_000, 2_000].map((ms) => [throttle.skipsTurn(time.now + ms), throttle.divisor])).toEqual([
      [false, 1],
      [true, 8],
      [true, 8],
    ]);
  });

  it.each<[string, Outcome, laterMs: number, isThrottled: boolean]>([
    ["its failure", "failed", 0, false],
    ["the failure of a later call", "failed", 1, true],
    ["the success of a later call", "ok", 1, false],
    ["the rejection of a later call", "rejected", 1, false],
  ])("takes a call for hanging, or not, after %s", (_, outcome, laterMs, isThrottled) => {
    const { throttleOf, time } = fleet(5);
    throttleOf(0).began(time.now);
    throttleOf(0).ended(outcome, time.now + laterMs, time.now + 10);
    expect(throttleOf(0).skipsTurn(time.now + 1_000)).toBe(isThrottled);
  });

  it("takes silence for usual for 20 s after too many instances were silent, which one alone cannot prolong", () => {
    const { call, time } = fleet(3);
    expect([call(0, 1_000, "none"), call(1, 1_000, "none"), call(0, 1_000, "none")]).toEqual([8, 1, 1]);
    const lastShownAt = time.now;
    stepsUntil(() => call(0, 1_000, "none") > 1);
    expect(time.now - lastShownAt).toBe(20_000);
  });

  it.each<[Outcome, number]>([
    ["ok", 8],
    ["failed", 1],
  ])("that began with a call that ended as %s is %i when silence turns out to be usual", (outcome, divisor) => {
    const { call } = fleet(4);
    call(0, 1_000, outcome);
    repeat(32, () => call(3, 40));
    call(1, 1_000, "none");
    expect(call(0, 1_000, "none")).toBe(divisor);
  });

  it.each<[Outcome, Outcome | "none", isLifted: boolean]>([
    ["ok", "failed", true],
    ["ok", "rejected", true],
    ["ok", "none", false],
    ["failed", "failed", false],
  ])("for a call that ended as %s, if the calls of all peers then end as %s, is lifted: %s", (own, peers, isLifted) => {
    const { call, throttleOf, time } = fleet(40, 1_000);
    call(0, 1_000, own);
    repeat(10, (at) => call(1 + at, 40, peers));
    expect(throttleOf(0).skipsTurn(time.now)).toBe(!isLifted);
    repeat(32, () => call(39, 40));
    expect(call(20, 1_000) > 1).toBe(peers === "none");
  });

  it("does not begin if the latest response shows that the whole service has slowed down", () => {
    const { call } = fleet(10);
    expect([call(0, 1_000), call(1, 1_000)]).toEqual([8, 1]);
  });

  it("compares a call with the last 32 responses, but not with the time of a rejection", () => {
    const divisorAfter = (outcome: Outcome, laterCalls: number) => {
      const { call } = fleet(5, 0);
      call(1, 1_000, outcome);
      repeat(laterCalls, () => call(1, 40));
      return call(0, 1_000, "rejected");
    };
    expect([divisorAfter("ok", 31), divisorAfter("ok", 32), divisorAfter("rejected", 31)]).toEqual([1, 8, 8]);
  });

  it("counts against the limit only while its instance takes turns", () => {
    const { call, members, rotation } = fleet(5);
    const member = members[0] ?? expect.fail();
    call(0, 1_000);
    const weights = [rotation.throttledWeight];
    rotation.remove(member);
    weights.push(rotation.throttledWeight);
    expect(call(0, 1_000, "rejected")).toBe(8);
    rotation.add(member, () => 0);
    weights.push(rotation.throttledWeight);
    member.throttle.reset();
    expect([...weights, rotation.throttledWeight]).toEqual([1, 0, 1, 0]);
  });

  it("forgets a hanging call and earlier rejections at a restart", () => {
    const { call, throttleOf, time } = fleet(5);
    call(0, 40, "rejected");
    throttleOf(0).began(time.now);
    throttleOf(0).reset();
    expect([throttleOf(0).skipsTurn(time.now + 1_000), call(0, 40, "rejected")]).toEqual([false, 1]);
  });

  it.each([
    [0, false],
    [500, true],
  ])("excuses a time that was usual, after %i fast calls of its own, no longer: %s", (fastCalls, isThrottled) => {
    const { call } = fleet(5);
    call(0, 40);
    repeat(fastCalls, () => call(0, 1));
    repeat(32, () => call(4, 1));
    expect(call(0, 79) > 1).toBe(isThrottled);
  });
});

it("of members with the same hash, the one with the lowest id gets the keys, in any order", () => {
  const members = ["b", "a", "c"].map((id) => ({ id, hash: 7, weight: 1 }));
  for (const order of [members, members.toReversed()]) {
    expect([highest(order, 1)?.id, new KeyTable(order).highest(1)?.id]).toEqual(["a", "a"]);
  }
});
