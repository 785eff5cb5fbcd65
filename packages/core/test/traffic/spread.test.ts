/** The limits are those of Envoy's pages on outlier detection, priority levels and zone aware routing, and of gRFC A50. */
import { describe, expect, it, vi } from "vitest";
import { type ServiceInstance, systemClock } from "../../src/index.js";
import type { Outcome } from "../../src/traffic/choice/health.js";
import { Upstreams } from "../../src/traffic/upstreams.js";

/** @param zones a letter for each instance. The ports count from 0 */
function service(zones: string, zone?: string) {
  let now = 0;
  const report = vi.fn();
  const upstreams = new Upstreams({ name: "orders", clock: { ...systemClock, now: () => now }, report, zone });
  const listing = [...zones].map((each, port) => ({ host: "server", port, metadata: { zone: each } }));
  upstreams.set(listing);
  const ends = new Map<number, (() => void)[]>();
  /** Makes a call each millisecond. @returns the calls of each instance */
  const run = (calls: number, respond: (port: number, nth: number) => [Outcome, ms: number] = () => ["ok", 1]) => {
    const counts = listing.map(() => 0);
    for (let call = 0; call < calls; call++) {
      const upstream = upstreams.pick() ?? expect.unreachable();
      const { port } = upstream.instance;
      counts[port] = (counts[port] ?? 0) + 1;
      const [outcome, ms] = respond(port, counts[port]);
      const end = upstreams.begin(upstream);
      ends.set(now + ms, [...(ends.get(now + ms) ?? []), () => end(outcome)]);
      for (const due of ends.get(++now) ?? []) due();
    }
    return counts;
  };
  return { upstreams, listing, report, run };
}

describe("the choice of an instance", () => {
  it("gives a new instance at most twice its share beside open streams, and its share after 2 s", () => {
    const { upstreams, listing, run } = service("aaaa");
    upstreams.set(listing.slice(0, 3));
    run(30, () => ["ok", Infinity]);
    upstreams.set(listing);
    expect(run(2_000)[3]).toBeLessThan(1_010);
    expect(run(400)).toEqual([100, 100, 100, 100]);
  });

  it.each(["failed", "rejected"] as const)("gives no more than its share to a fast instance with %s calls", (error) => {
    const [fast] = service("aaa").run(900, (port, nth) => (port > 0 ? ["ok", 50] : [nth % 2 ? error : "ok", 1]));
    expect(fast).toBeLessThan(310);
  });

  it("ejects no instance for a run of failures that is usual in its service", () => {
    const { report, run } = service("aaa");
    run(300, (_, nth) => [nth % 5 === 1 ? "failed" : "ok", 1]);
    run(900, (_, nth) => [nth % 20 < 4 ? "failed" : "ok", 1]);
    expect(report).not.toHaveBeenCalled();
  });

  it("gives the last working instance twice its share, not all calls", () => {
    const [working] = service("aaaaaaaaaa").run(2_000, (port) => [port === 0 ? "ok" : "failed", 1]);
    expect(working).toBeCloseTo(400, -2);
  });

  it("reports an ejected instance once, and explains it", () => {
    const { upstreams, report, run } = service("aa");
    run(5_000, (port) => [port === 0 ? "ok" : "failed", 1]);
    expect(report.mock.calls).toMatchObject([[{ message: expect.stringContaining("server:1 is ejected") }]]);
    expect(upstreams.explain().filter(({ ejectedForMs }) => ejectedForMs > 0)).toMatchObject([
      { address: "server:1", failures: 5 },
    ]);
  });

  it("stops preferring a zone while a part of its calls fails", () => {
    const { run } = service("ab", "a");
    expect(run(4_000, (port, nth) => [port === 0 && nth % 3 === 0 ? "failed" : "ok", 1])[0]).toBeLessThan(2_050);
    run(11_000);
    expect(run(100)).toEqual([100, 0]);
  });

  it("keeps preferring a zone if calls fail as often in the others", () => {
    const { run } = service("ab", "a");
    const failSome = (calls: number) => run(calls, (_, nth) => [nth % 5 === 0 ? "failed" : "ok", 1]);
    failSome(12_000);
    expect(failSome(1_000)).toEqual([1_000, 0]);
  });

  it("tries an ejected instance early if the working ones begin to fail", () => {
    const { run } = service("aa");
    run(35_000, (port) => [port === 0 ? "failed" : "ok", 1]);
    expect(run(1_000, (port, nth) => [port === 1 && nth % 3 === 0 ? "failed" : "ok", 1])[0]).toBeGreaterThan(450);
  });

  it.each([
    [20, 5],
    [600, 10],
  ])("if calls take 600 ms in its zone and %i ms elsewhere, keeps %i of 10 rare calls there", (farMs, kept) => {
    let now = 0;
    const upstreams = new Upstreams({
      name: "orders",
      clock: { ...systemClock, now: () => now },
      report() {},
      zone: "a",
    });
    upstreams.set(service("ab").listing);
    const areNear = Array.from({ length: 60 }, () => {
      const upstream = upstreams.pick() ?? expect.unreachable();
      const end = upstreams.begin(upstream);
      now += upstream.instance.port === 0 ? 600 : farMs;
      end("ok");
      return upstream.instance.port === 0;
    });
    expect(areNear.slice(-10).filter(Boolean)).toHaveLength(kept);
  });

  it("ejects no instance for a short burst of requests that fail on all of them", () => {
    const { report, run } = service("aa");
    run(100);
    run(5, () => ["failed", 1]);
    expect([run(100), report.mock.calls]).toEqual([[50, 50], []]);
  });

  it("stays in its zone beside long polls", () => {
    const { run } = service("aabb", "a");
    const counts = run(30_000, (_, nth) => ["ok", nth % 200 === 0 ? 5_000 : 1]);
    expect(counts.slice(2)).toEqual([0, 0]);
  });

  it("ejects only briefly while all instances shed some calls", () => {
    const { run, upstreams } = service("aaaa");
    const shedding = (nth: number): Outcome => (nth % 50 === 0 ? "failed" : "ok");
    run(2_000, (_, nth) => [shedding(nth), 1]);
    run(30, (port) => [port === 0 ? "failed" : "ok", 1]);
    expect(upstreams.explain()[0]).toMatchObject({
      totals: { ejections: 1 },
      ejectedForMs: expect.toSatisfy((ms) => ms <= 125),
    });
  });

  it("gives healthy instances their share beside streams that stay open on all of them", () => {
    const { report, run } = service("aaaaaa");
    run(60);
    run(3_000, () => ["ok", Infinity]);
    for (const count of run(30_000, () => ["ok", Infinity])) expect(count / 5_000).toBeCloseTo(1, 1);
    expect(report).not.toHaveBeenCalled();
  });

  it("keeps as many calls in a small zone as it has instances for", () => {
    expect(service("abbbbcccc", "a").run(900)[0]).toBeCloseTo(300, -1);
  });

  it("leaves a zone of the usual size only while calls pile up there", () => {
    const { run } = service("abc", "a");
    expect(run(300, () => ["ok", 5])).toEqual([300, 0, 0]);
    expect(run(900, (port) => ["ok", port === 0 ? 100 : 5])[0]).toBeLessThan(300);
  });

  it("looks at one of 10,000 instances for a pick, and reads no unchanged instance again", () => {
    const { upstreams, listing } = service("a".repeat(10_000));
    const isAllowed = vi.fn(() => true);
    upstreams.pick(isAllowed);
    expect(isAllowed).toHaveBeenCalledOnce();
    const get = vi.fn(Reflect.get);
    const watched = new Proxy<ServiceInstance>({ host: "watched", port: 1 }, { get });
    upstreams.set([watched, ...listing]);
    get.mockClear();
    upstreams.set([watched, ...listing.slice(1)]);
    expect(get).not.toHaveBeenCalled();
  });
});
