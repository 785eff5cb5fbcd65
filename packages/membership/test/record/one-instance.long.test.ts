import { SWIM_PRESETS } from "@rollcall/swim";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { HELD_PART } from "../../../core/src/lease/renewed-lease.js";
import {
  confirmedUntil,
  removableAt,
  replaceableAt,
  selfFencesAt,
  stoppedWithinMs,
} from "../../src/record/one-instance.js";
import { recordTimes } from "../../src/record/record-times.js";

/** Faults of these rules lie at the ends of a range, so those are tried often. */
const share = fc.oneof(fc.constantFrom(0, 1), fc.double({ min: 0, max: 1, noNaN: true }));

/** The times depend on these settings alone. The range of `probesAtOnce` is that of `resolveSwimOptions`. */
const allTimes = fc
  .record({
    probeIntervalMs: fc.oneof(fc.integer({ min: 1, max: 2_000 }), fc.integer({ min: 1, max: 2 ** 31 - 1 })),
    probesAtOnce: fc.integer({ min: 1, max: 16 }),
    leastPatienceMs: fc.oneof(fc.constant(0), fc.nat()),
  })
  .map(({ leastPatienceMs, ...probes }) => recordTimes({ ...SWIM_PRESETS.lan, ...probes }, leastPatienceMs));

/** What happens after a partition at the time 0. Each number is a share of the range that the test gives it. */
const histories = fc.record({
  accuserNotices: share,
  accusedNotices: share,
  outage: share,
  calmBegins: share,
  /** Whether the accuser has seen the record without an accusation, just before its own. */
  knowsCalm: fc.boolean(),
  isMajority: fc.boolean(),
  /** When enough members return to the accuser that the accused side is no majority any more. */
  majorityEnds: share,
  disputedRead: share,
  undisputedRead: share,
});

it("a node that is cut off has stopped its instances before the other side may remove it, with any settings", async () => {
  const holds = fc.property(allTimes, histories, (times, history) => {
    const { confirmedMs, holdMs, noticeMs, stopMs } = times;
    const between = (first: number, last: number, share: number) => first + share * (last - first);
    const longAgo = -10 * noticeMs;
    const missingSince = history.accuserNotices * noticeMs;
    const accusedAt = missingSince + history.outage * 10 * noticeMs;
    // Until then, the record has accused other nodes.
    const calmAt = between(longAgo, accusedAt, history.calmBegins);

    const view = {
      missingSince: history.accusedNotices * noticeMs,
      hasEnded: false,
      disputedUntil: between(longAgo, calmAt, history.disputedRead) + confirmedMs,
      undisputedUntil: between(longAgo, accusedAt, history.undisputedRead) + confirmedMs,
    };
    const missedMostAt = history.isMajority ? between(missingSince, 20 * noticeMs, history.majorityEnds) : -Infinity;
    const asMajority = Math.min(confirmedUntil(times, { ...view, isMajority: true }), missedMostAt + noticeMs);
    const suspendedAt = Math.max(confirmedUntil(times, { ...view, isMajority: false }), asMajority);
    const calmSince = history.knowsCalm ? calmAt : accusedAt;
    const removedAt = removableAt(times, { missingSince, accusedAt, calmSince, missedMostAt });
    expect(suspendedAt + holdMs + stopMs).toBeLessThan(removedAt);
  });
  await fc.assert(holds, { seed: 1, numRuns: 5_000 });
});

it("a cluster that is cut off has stopped its instances before a new process may replace it, with any settings", async () => {
  const ttls = fc.oneof(fc.constant(15_000), fc.integer({ min: 1_000, max: 600_000 }));
  // The times of the new process do not matter, because the record has the promise.
  const holds = fc.property(allTimes, ttls, share, (times, ttlMs, share) => {
    const stopMs = times.holdMs + times.stopMs;
    const withinMs = stoppedWithinMs(times);
    // The last read is sent at the time 0, just before the accusation.
    expect(selfFencesAt(0) + stopMs).toBeLessThan(replaceableAt(0, withinMs));
    // The only node has last renewed its lease at the time 0, and may have read the record at any time since.
    const suspendedAt = Math.min(selfFencesAt(share * ttlMs), HELD_PART * ttlMs);
    expect(suspendedAt + stopMs).toBeLessThan(replaceableAt(ttlMs, withinMs, ttlMs));
  });
  await fc.assert(holds, { seed: 1, numRuns: 5_000 });
});
