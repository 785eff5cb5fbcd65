/** The rules follow Envoy's page on outlier detection (success rate, growing ejection times) and gRFC A58 (error penalty). */

import { describe, expect, it } from "vitest";
import { seededRandom } from "../../../testkit/src/seeded-random.js";
import { systemClock } from "../../src/index.js";
import { Upstreams } from "../../src/traffic/upstreams.js";

/** Creates a server. Those with even ports are in zone `a`. */
type Model = (port: number) => (now: number, nth: number) => [ms: number, hasFailed?: boolean];

/** Ten minutes of calls in virtual time. @returns the results of the balancer, and of round robin */
function compare(model: Model, { servers = 2, gapMs = 10, zone = "" }) {
  const play = (isBalanced: boolean) => {
    let now = 0;
    const upstreams = new Upstreams({ clock: { ...systemClock, now: () => now }, random: seededRandom("turns"), zone });
    const all = Array.from({ length: servers }, (_, port) => ({ respond: model(port), calls: 0 }));
    upstreams.set(all.map((_, port) => ({ host: "server", port, metadata: { zone: "ab".charAt(port % 2) } })));
    const ends = new Map<number, (() => void)[]>();
    const times: number[] = [];
    let failed = 0;
    for (; now < 600_000; now += 10) {
      for (const end of ends.get(now) ?? []) end();
      ends.delete(now);
      if (now % gapMs !== 0) continue;
      const upstream = isBalanced ? upstreams.pick() : undefined;
      const server = all[upstream?.instance.port ?? times.length % servers] ?? expect.unreachable();
      const [ms, hasFailed] = server.respond(now, ++server.calls);
      const end = upstream && upstreams.begin(upstream);
      ends.set(now + ms, [...(ends.get(now + ms) ?? []), () => end?.(hasFailed ? "failed" : "ok")]);
      times.push(ms);
      if (hasFailed) failed++;
    }
    times.sort((a, b) => a - b);
    return { failed, p95: times[times.length * 0.95], longest: times.at(-1), first: all[0]?.calls };
  };
  return [play(true), play(false)] as const;
}

describe("compared with round robin, the balancer", () => {
  it("fails no more calls if 3 % fail in its zone", () => {
    const [ours, plain] = compare((port) => (_, nth) => [10, port === 0 && nth % 33 === 0], { zone: "a" });
    expect(ours.failed).toBeLessThanOrEqual(plain.failed);
  });

  it("fails no more calls if a fast instance has rare errors", () => {
    const [ours, plain] = compare((port) => (_, nth) => (port === 0 ? [10, nth % 50 === 0] : [500]), {});
    expect(ours.failed).toBeLessThanOrEqual(plain.failed);
  });

  it("gives a fast instance more calls if all instances have rare errors", () => {
    const [ours, plain] = compare((port) => (_, nth) => [port === 0 ? 10 : 500, nth % 200 === 0], {});
    expect(ours.first).toBeGreaterThan(1.5 * Number(plain.first));
  });

  it.each([0.002, 0.01, 0.05])("stays in its zone if calls fail at random everywhere, at a rate of %f", (rate) => {
    const random = seededRandom("failures");
    const [ours] = compare(() => () => [10, random() < rate], { zone: "a" });
    expect(ours.first).toBeGreaterThan(0.95 * 60_000);
  });

  it.each([2, 20])("loses under 100 of 60,000 calls to find the rate limit of a zone (%i servers)", (servers) => {
    const limited: Model = () => {
      const counts: number[] = [];
      return (now) => {
        const second = Math.floor(now / 1_000);
        counts[second] = (counts[second] ?? 0) + 1;
        return [10, counts[second] > 140 / servers];
      };
    };
    const [ours, plain] = compare(limited, { servers, zone: "a" });
    expect(plain.failed).toBe(0);
    expect(ours.failed).toBeLessThan(100);
  });

  it("has the same 95th percentile if its zone cannot keep up, and keeps the queue short", () => {
    const queueing: Model = () => {
      let freeAt = 0;
      return (now) => {
        freeAt = Math.max(freeAt, now) + 600;
        return [freeAt - now];
      };
    };
    const [ours, plain] = compare(queueing, { gapMs: 400, zone: "a" });
    expect(ours.p95).toBe(plain.p95);
    expect(ours.longest).toBeLessThanOrEqual(2_000);
  });

  it("fails as many calls in its zone long after an incident in all zones", () => {
    const fails = (port: number, now: number) => now < 15_000 || (port === 0 && now > 400_000);
    const [ours, plain] = compare((port) => (now, nth) => [10, fails(port, now) && nth % 5 === 0], { zone: "a" });
    expect(ours.failed).toBeLessThanOrEqual(plain.failed);
  });
});
