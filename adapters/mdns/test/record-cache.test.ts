import { seededRandom } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { RecordCache } from "../src/browse/record-cache.js";
import type { DnsRecord } from "../src/dns/message.js";
import { recordsOf, TYPE } from "./support/records.js";

const HOST = "node-1-host.local";

function cacheOf(...records: DnsRecord[]) {
  const removed: DnsRecord[] = [];
  const cache = new RecordCache(seededRandom(1), { added: () => {}, removed: (record) => removed.push(record) });
  for (const record of records) cache.take(record, 0);
  return { cache, removed };
}

function address(data: string, ttl = 120): DnsRecord {
  return { type: "A", name: HOST, ttl, flush: true, data };
}

/** Times of all refresh queries if none is answered. */
function questionTimes(cache: RecordCache, untilMs: number): number[] {
  const times: number[] = [];
  for (let now = cache.nextAt; now <= untilMs; now = cache.nextAt) {
    cache.expire(now);
    if (cache.refresh(now).length > 0) times.push(now);
  }
  return times;
}

describe("record cache", () => {
  it.each([1, 2, 3, 4, 5])("the cache refreshes a record after 80, 85, 90 and 95 % of its TTL (seed %i)", (seed) => {
    const cache = new RecordCache(seededRandom(seed), { added: () => {}, removed: () => {} });
    cache.take(address("10.0.0.7", 100), 0);
    const times = questionTimes(cache, 100_000);
    expect(times).toHaveLength(4);
    for (const [index, from] of [80_000, 85_000, 90_000, 95_000].entries()) {
      expect(times[index]).toBeGreaterThanOrEqual(from);
      expect(times[index]).toBeLessThan(from + 2000);
    }
  });

  it("the cache removes a record after its TTL, whether or not it was refreshed", () => {
    const { cache, removed } = cacheOf(address("10.0.0.7", 100));
    questionTimes(cache, 99_999);
    expect(cache.get(HOST, "A")).toHaveLength(1);
    expect(cache.expire(100_000)).toBe(true);
    expect(cache.get(HOST, "A")).toEqual([]);
    expect(removed).toHaveLength(1);
    cache.refresh(100_000);
    expect(cache.nextAt).toBe(Number.POSITIVE_INFINITY);
  });

  it("the cache does not refresh a record that was answered in time", () => {
    const { cache } = cacheOf(address("10.0.0.7", 100));
    cache.take(address("10.0.0.7", 100), 79_000);
    expect(questionTimes(cache, 150_000)).toEqual([]);
  });

  it("the cache keeps a record for one second after its goodbye and does not refresh it", () => {
    const { cache } = cacheOf(address("10.0.0.7", 100));
    expect(cache.take(address("10.0.0.7", 0), 50_000)).toBe(true);
    expect(cache.nextAt).toBe(51_000);
    cache.expire(50_999);
    expect(cache.get(HOST, "A")).toHaveLength(1);
    cache.expire(51_000);
    expect(cache.get(HOST, "A")).toEqual([]);
  });

  it("the cache ignores a goodbye if the record is announced again within a second", () => {
    const { cache } = cacheOf(address("10.0.0.7", 100));
    cache.take(address("10.0.0.7", 0), 50_000);
    expect(cache.take(address("10.0.0.7", 100), 50_500)).toBe(true);
    cache.expire(60_000);
    expect(cache.get(HOST, "A")).toHaveLength(1);
  });

  it("a repeated goodbye is no change, and does not prolong the record", () => {
    const { cache } = cacheOf(address("10.0.0.7"));
    cache.take(address("10.0.0.7", 0), 50_000);
    expect(cache.take(address("10.0.0.7", 0), 50_500)).toBe(false);
    expect([cache.expire(50_999), cache.expire(51_000)]).toEqual([false, true]);
  });

  it("a record comes last after its goodbye, and is not refreshed with others", () => {
    const { cache } = cacheOf(address("10.0.0.7", 4500), address("10.0.0.8"), recordsOf("node-1").srv);
    cache.take(address("10.0.0.8", 0), 99_000);
    expect(cache.get(HOST, "A").map(({ data }) => data)).toEqual(["10.0.0.7", "10.0.0.8"]);
    expect(cache.refresh(99_000).map(({ type }) => type)).toEqual(["SRV"]);
  });

  it("a known record is a change if its owner sends it without the rest of its set", () => {
    const { cache } = cacheOf(address("10.0.0.7"), address("10.0.0.8"));
    expect([5000, 5100].map((now) => cache.take(address("10.0.0.7"), now))).toEqual([true, false]);
  });

  it("only the instances whose pointers have had a goodbye are leaving", () => {
    const { cache } = cacheOf(recordsOf("a").ptr, recordsOf("b").ptr);
    cache.take({ ...recordsOf("b").ptr, ttl: 0 }, 10);
    expect([cache.leaving(TYPE), cache.leaving("other")]).toEqual([new Set([`b.${TYPE}`]), new Set()]);
  });

  it("a record is not refreshed before the random time within its window", () => {
    const cache = new RecordCache(() => 0.5, { added: () => {}, removed: () => {} });
    cache.take(address("10.0.0.7", 100), 0);
    expect([cache.refresh(80_999), cache.refresh(81_000)]).toEqual([[], [{ name: HOST, type: "A" }]]);
  });

  it("a query of another host before the window of a refresh does not replace that refresh", () => {
    const { cache } = cacheOf(address("10.0.0.7", 100));
    const { nextAt } = cache;
    cache.asked({ name: HOST, type: "A" }, 79_999);
    expect(questionTimes(cache, 100_000)[0]).toBe(nextAt);
  });

  it("a record that is sent again becomes the latest of its set", () => {
    const { cache } = cacheOf(address("10.0.0.7"), address("10.0.0.8"), address("10.0.0.7"));
    expect(cache.get(HOST, "A").map(({ data }) => data)).toEqual(["10.0.0.7", "10.0.0.8"]);
  });

  it("a known answer has no cache-flush bit", () => {
    const { cache } = cacheOf(address("10.0.0.7"));
    expect(cache.knownAnswers({ name: HOST, type: "A" }, 0)).toEqual([{ ...address("10.0.0.7"), flush: false }]);
  });

  it("the cache ignores the goodbye of an unknown record", () => {
    const { cache } = cacheOf();
    expect(cache.take(address("10.0.0.7", 0), 0)).toBe(false);
    expect(cache.nextAt).toBe(Number.POSITIVE_INFINITY);
  });

  it("the cache removes the rest of a set within a second if its owner sends another one", () => {
    const { cache } = cacheOf(address("10.0.0.7"));
    cache.take(address("10.0.0.8"), 5000);
    expect(cache.get(HOST, "A").map(({ data }) => data)).toEqual(["10.0.0.8", "10.0.0.7"]);
    cache.expire(6000);
    expect(cache.get(HOST, "A").map(({ data }) => data)).toEqual(["10.0.0.8"]);
  });

  it("the cache keeps both records of a set that arrive within a second", () => {
    const { cache } = cacheOf(address("10.0.0.7"));
    cache.take(address("10.0.0.8"), 1000);
    cache.expire(10_000);
    expect(cache.get(HOST, "A")).toHaveLength(2);
  });

  it("the cache keeps the rest of a set without the cache-flush bit", () => {
    const { cache } = cacheOf(address("10.0.0.7"));
    cache.take({ ...address("10.0.0.8"), flush: false } as DnsRecord, 50_000);
    cache.expire(60_000);
    expect(cache.get(HOST, "A")).toHaveLength(2);
  });

  it.each([
    { afterMs: 0, known: [4500] },
    { afterMs: 1_000_000, known: [3500] },
    { afterMs: 2_250_000, known: [2250] },
    { afterMs: 2_251_000, known: [] },
  ])("a record is a known answer only with half of its TTL left: after $afterMs ms $known", ({ afterMs, known }) => {
    const { cache } = cacheOf(recordsOf("node-1").ptr);
    const answers = cache.knownAnswers({ name: TYPE, type: "PTR" }, afterMs);
    expect(answers.map(({ ttl }) => ttl)).toEqual(known);
  });

  it("a record is no known answer after its goodbye", () => {
    const { cache } = cacheOf(recordsOf("node-1").ptr);
    cache.take({ ...recordsOf("node-1").ptr, ttl: 0 }, 10);
    expect(cache.knownAnswers({ name: TYPE, type: "PTR" }, 20)).toEqual([]);
  });

  it("the cache ignores the case of names and host names", () => {
    const { cache } = cacheOf(recordsOf("node-1").ptr);
    expect(cache.take({ ...recordsOf("NODE-1").ptr, name: TYPE.toUpperCase() }, 10)).toBe(false);
    expect(cache.count(TYPE, "PTR")).toBe(1);
  });

  it("the cache refreshes a set with one query, together with all others that are nearly due", () => {
    const { cache } = cacheOf(address("10.0.0.7"), address("10.0.0.8"), recordsOf("node-1").srv);
    const [first] = questionTimes(cache, 120_000);
    expect(first).toBeLessThan(98_400);
    const again = cacheOf(address("10.0.0.7"), address("10.0.0.8"), recordsOf("node-1").srv).cache;
    expect(again.refresh(first as number).map(({ type }) => type)).toEqual(["A", "SRV"]);
  });

  it("the cache omits a query that another host has just sent", () => {
    const { cache } = cacheOf(address("10.0.0.7", 100));
    cache.asked({ name: HOST, type: "A" }, 80_000);
    const [next] = questionTimes(cache, 100_000);
    expect(next).toBeGreaterThanOrEqual(85_000);
  });

  it("the cache refreshes a record once after a pause with several missed refreshes", () => {
    const { cache } = cacheOf(address("10.0.0.7", 100));
    expect(cache.refresh(93_000)).toHaveLength(1);
    expect(cache.refresh(93_000)).toHaveLength(0);
    expect(cache.nextAt).toBeGreaterThanOrEqual(95_000);
  });

  it("the cache has at most the sixteen latest records of a name and type", () => {
    const { cache } = cacheOf();
    for (let n = 0; n < 40; n++) cache.take({ ...address(`10.0.0.${n}`), flush: false } as DnsRecord, n);
    expect(cache.get(HOST, "A").map(({ data }) => data)).toEqual(
      Array.from({ length: 16 }, (_, index) => `10.0.0.${39 - index}`),
    );
  });
});
