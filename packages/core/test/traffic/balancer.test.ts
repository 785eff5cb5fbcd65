import { describe, expect, it, onTestFinished } from "vitest";
import { removed } from "../../src/adapter/index.js";
import { type DiscoveryError, defineDiscovery, merge, type ServiceDiscovery, sleep } from "../../src/index.js";
import { type BalancerOptions, balancer, type Target } from "../../src/traffic/index.js";
import { world } from "../support/world.js";

/** As `fetch` of Node.js rejects if nothing listens. */
const REFUSED = new TypeError("fetch failed", { cause: Object.assign(new Error("refused"), { code: "ECONNREFUSED" }) });

function balancing(instances: Record<string, Record<string, string>>, options: BalancerOptions = {}) {
  const { a: source, clock } = world();
  source.set(Object.entries(instances).map(([host, metadata]) => ({ host, port: 9, metadata })));
  const reports: DiscoveryError[] = [];
  const orders = balancer(source, { clock, report: (problem) => void reports.push(problem), ...options });
  onTestFinished(() => orders[Symbol.dispose]());
  /** What the hosts throw. */
  const errors = new Map<string, Error>();
  /** Makes calls one after the other. @returns the attempts by host */
  const attempts = async (calls: number, pauseMs = 0) => {
    const counts: Record<string, number> = {};
    for (let call = 0; call < calls; call++) {
      const work = ({ host }: Target) => {
        counts[host] = (counts[host] ?? 0) + 1;
        if (errors.has(host)) throw errors.get(host);
      };
      await orders.call(work).catch(() => {});
      if (pauseMs > 0) await clock.advance(pauseMs);
    }
    return counts;
  };
  return { attempts, clock, errors, orders, reports, source };
}

describe("a balancer", () => {
  it("follows the weights, and passes over instances that are not ready", async () => {
    const { attempts } = balancing({
      a: { weight: "0.5" },
      b: { weight: "4.5" },
      c: { ready: "false" },
      d: { weight: "0" },
    });
    expect(await attempts(100)).toEqual({ a: 10, b: 90 });
  });

  it("keeps the share of a canary while calls overlap", async () => {
    const { clock, orders } = balancing({ stable: { weight: "95" }, canary: { weight: "5" } });
    let canary = 0;
    const caller = async () => {
      for (let call = 0; call < 500; call++) {
        await orders.call(({ host }) => sleep(clock, 10).then(() => host === "canary" && canary++));
      }
    };
    await clock.settle(Promise.all([caller(), caller(), caller(), caller()]));
    expect(canary).toBeCloseTo(100, -1.5);
  });

  it("sends few calls to an instance that has stopped responding", async () => {
    const { orders } = balancing({ a: {}, b: {}, stuck: {} });
    let hanging = 0;
    for (let call = 0; call < 300; call++) {
      const picked = await orders.pick();
      if (picked.host === "stuck") hanging++;
      else picked.succeeded();
    }
    expect(hanging).toBe(1);
  });

  it("remembers the calls in flight of an instance that was unlisted for a moment", async () => {
    const { attempts, clock, orders, source } = balancing({ a: {} });
    await Promise.all([1, 2, 3].map(() => orders.pick()));
    for (const listing of [["b:9"], ["a:9", "b:9"]]) {
      source.set(listing);
      await clock.advance(0);
    }
    expect(await attempts(10)).toEqual({ b: 10 });
  });

  it("leaves out an instance that fails for a growing time, and takes it back", async () => {
    const { attempts, errors } = balancing({ a: {}, b: {} });
    errors.set("b", new Error("500"));
    expect((await attempts(100)).b).toBe(3);
    // After 1, 2, 4, 8 and 16 s.
    expect((await attempts(400, 100)).b).toBe(5);
    errors.clear();
    await attempts(300, 100);
    expect(await attempts(100)).toEqual({ a: 50, b: 50 });
  });

  it("counts calls that fail together as one failure for that time", async () => {
    const { attempts, clock, orders } = balancing({ a: {}, b: {} });
    const picks = await Promise.all(Array.from({ length: 40 }, () => orders.pick()));
    for (const picked of picks) (picked.host === "b" ? picked.failed : picked.succeeded)();
    await clock.advance(1_000);
    expect((await attempts(10)).b).toBeGreaterThan(3);
  });

  it("never leaves out all instances", async () => {
    const { attempts, errors } = balancing({ a: {}, b: {} });
    for (const host of "ab") errors.set(host, new Error("500"));
    expect(await attempts(100)).toEqual({ a: 50, b: 50 });
  });

  it.each([1_000, 120_000])("uses all instances at once after all have failed for %i ms", async (outageMs) => {
    const hosts = [..."abcdefghijkl"];
    const { attempts, errors } = balancing(Object.fromEntries(hosts.map((host) => [host, {}])));
    for (const host of hosts) errors.set(host, new Error("500"));
    await attempts(500, outageMs / 500);
    errors.clear();
    expect(Object.keys(await attempts(36)).sort()).toEqual(hosts);
  });

  it("follows the weights with the first calls of many clients", async () => {
    let light = 0;
    for (let client = 0; client < 500; client++) {
      if ((await balancing({ heavy: { weight: "7" }, light: { weight: "3" } }).attempts(1)).light) light++;
    }
    // 150, with a standard deviation of 10.
    expect(Math.abs(light - 150)).toBeLessThan(70);
  });

  it("leaves its zone while that refuses connections, without a failed call", async () => {
    const { attempts, errors, orders } = balancing({ a: { zone: "a" }, b: { zone: "b" } }, { zone: "a" });
    expect(await attempts(10)).toEqual({ a: 10 });
    errors.set("a", REFUSED);
    expect(await attempts(10)).toEqual({ a: 3, b: 10 });
    await expect(orders.call(() => Promise.reject(REFUSED))).rejects.toBe(REFUSED);
  });

  it("repeats a call that may have arrived only with attempts, and on other instances", async () => {
    const { orders } = balancing({ a: {}, b: {}, c: {} });
    const tried = async (attempts?: number) => {
      const hosts: string[] = [];
      await orders.call(({ host }) => Promise.reject(hosts.push(host)), { attempts }).catch(() => {});
      return [hosts.length, new Set(hosts).size];
    };
    expect([await tried(), await tried(2), await tried(9)].flat()).toEqual([1, 1, 2, 2, 9, 3]);
  });

  it("does not blame an instance for callers that give up", async () => {
    const { attempts, orders } = balancing({ a: { zone: "a" }, b: {} }, { zone: "a" });
    for (let call = 0; call < 5; call++) {
      const abort = new AbortController();
      await orders.call(() => Promise.reject(abort.abort()), { signal: abort.signal, attempts: 2 }).catch(() => {});
    }
    expect(await attempts(4)).toEqual({ a: 4 });
  });

  it("calls doubted instances until one call fails, and again when they are listed", async () => {
    const { attempts, clock, errors, source } = balancing({ a: {}, b: {} });
    await attempts(1);
    source.set([]);
    await clock.advance(0);
    errors.set("b", REFUSED);
    expect(await attempts(100, 100)).toEqual({ a: 100, b: 1 });
    errors.clear();
    source.set(["a:9", "b:9"]);
    await clock.advance(0);
    expect((await attempts(10)).b).toBeGreaterThan(3);
  });

  it("keeps its listing during an outage, and reports that once", async () => {
    const { attempts, reports, source } = balancing({ a: {} });
    await attempts(1);
    source.outage = new Error("refused");
    expect([await attempts(10, 60_000), reports.length]).toEqual([{ a: 10 }, 1]);
  });

  it.each(["alone", "merged"])("reports each outage once if each attempt to reconnect reports it (%s)", async (how) => {
    const { a: other, clock } = world();
    let isDown = false;
    const check = () => {
      if (isDown) throw new Error(`refused at ${clock.now()}`);
    };
    const registry = defineDiscovery({
      name: "registry",
      clock,
      async lookup() {
        await sleep(clock, 1);
        check();
        return ["a:9"];
      },
      async *changes({ signal }) {
        for (; !signal.aborted; await sleep(clock, 1_000, signal)) yield check();
      },
    });
    const reports: DiscoveryError[] = [];
    const discovery = how === "alone" ? registry : merge([registry, other], { clock });
    using orders = balancer(discovery, { clock, report: (problem) => void reports.push(problem) });
    await clock.settle(orders.call(() => {}));
    for (isDown of [true, true, false, true]) {
      other.set([`b:${9 + reports.length}`]);
      await clock.advance(60_000);
    }
    expect(reports).toHaveLength(2);
  });

  it("reports a weight that is no number, and counts it as 1", async () => {
    const { attempts, reports } = balancing({ a: { weight: "50%" }, b: {} });
    expect(await attempts(10)).toEqual({ a: 5, b: 5 });
    expect(reports).toMatchObject([{ code: "MALFORMED_RECORD", message: expect.stringContaining('a:9 is "50%"') }]);
  });

  it("says why it has no instance", async () => {
    await expect(balancing({}).orders.pick()).rejects.toThrow("a lists no instance. Check the name");
    using failing = balancer(defineDiscovery({ name: "b", lookup: async () => [removed("10.0.0.7:80")] }));
    await expect(failing.pick()).rejects.toThrow("has taken out 1 because of a failed check");
    await expect(balancing({ a: { ready: "false" } }).orders.pick()).rejects.toThrow("and 1 not ready");
    const { orders, source } = balancing({ a: {} });
    source.outage = new Error("refused");
    await expect(orders.pick()).rejects.toThrow("refused");
  });

  it("ends calls that wait for the first listing when it is disposed", async () => {
    const { orders } = balancing({ a: {} });
    const waiting = orders.pick();
    orders[Symbol.dispose]();
    await expect(waiting).rejects.toMatchObject({ code: "DISPOSED" });
    await expect(orders.pick()).rejects.toMatchObject({ code: "DISPOSED" });
  });

  it("names an option that it does not have", async () => {
    expect(() => balancing({}, { zones: "a" } as never)).toThrow("Did you mean zone?");
    await expect(balancing({}).orders.call(() => {}, { attempts: 0 })).rejects.toThrow("attempts must be");
  });
});

describe("while instances refuse connections, a call", () => {
  const refusing = (size: number) => {
    const hosts = Array.from({ length: size }, (_, at) => `host-${at}`);
    const service = balancing(Object.fromEntries(hosts.map((host) => [host, {}])));
    for (const host of hosts) service.errors.set(host, REFUSED);
    const attemptsOfOne = async () => Object.values(await service.attempts(1)).reduce((sum, count) => sum + count);
    return { ...service, attemptsOfOne };
  };

  it("goes past at most 100 of them, and at most 10 that are ejected", async () => {
    const { attempts, attemptsOfOne, orders } = refusing(120);
    expect(await attemptsOfOne()).toBe(100);
    await attempts(40);
    expect(orders.explain().filter(({ ejectedForMs }) => ejectedForMs === 0)).toEqual([]);
    expect(await attemptsOfOne()).toBe(10);
  });

  it("keeps its attempts for the instance that responds", async () => {
    const { attempts, errors, orders } = refusing(31);
    errors.delete("host-0");
    await attempts(40);
    let responses = 0;
    const work = ({ host }: Target) =>
      host === "host-0" && ++responses === 2 ? host : Promise.reject(errors.get(host));
    expect(await orders.call(work, { attempts: 2 })).toBe("host-0");
  });

  it("leaves the code of its error in the report of the ejection, and not the message", async () => {
    const { attempts, reports } = refusing(1);
    await attempts(3);
    expect(reports).toMatchObject([{ message: expect.stringContaining("failed, the last with ECONNREFUSED. It is") }]);
  });
});

describe("a balancer of merged sources", () => {
  it("lets its first calls wait for a silent source while no instance is ready, up to its timeout", async () => {
    const { a: empty, clock, options } = world();
    const slow = (ms: number) =>
      defineDiscovery({
        name: "slow",
        clock,
        timeoutMs: 60_000,
        lookup: () => sleep(clock, ms).then(() => ["full:9"]),
      });
    const firstCall = async (source: ServiceDiscovery) => {
      using orders = balancer(merge([empty, source], options), { clock });
      const began = clock.now();
      const outcome = await clock.settle(orders.call(({ host }) => host).catch(({ code }) => code));
      return [outcome, Math.round((clock.now() - began) / 1_000)];
    };
    expect(await firstCall(slow(3_000))).toEqual(["full", 3]);
    expect(await firstCall(slow(30_000))).toEqual(["UNAVAILABLE", 5]);
    expect(await firstCall(empty)).toEqual(["UNAVAILABLE", 0]);
    const lookup = () => sleep(clock, 2_000).then(() => Promise.reject(new Error("forbidden")));
    expect(await firstCall(defineDiscovery({ name: "refusing", clock, lookup }))).toEqual(["UNAVAILABLE", 2]);
  });

  it("reports each outage of a source once, also while all sources fail", async () => {
    const { a, b, clock, options } = world();
    const reports: string[] = [];
    a.set(["old:9"]);
    b.outage = new Error("b refuses");
    using orders = balancer(merge([a, b], options), { clock, report: ({ message }) => reports.push(message) });
    await clock.settle(orders.pick());
    for (const outage of [b.outage, undefined, b.outage]) {
      b.outage = outage;
      await clock.advance(120_000);
    }
    a.outage = new Error("a refuses");
    await clock.advance(600_000);
    expect(reports.map((message) => /\w refuses/.exec(message)?.[0])).toEqual(["b refuses", "b refuses", "a refuses"]);
  });
});

it("a balancer parses only the changed entries of a discovery that creates them all anew", async () => {
  const listings = ["ab", "abc"].map((hosts) => [...hosts].map((host) => ({ host, port: 9, metadata: { zone: "x" } })));
  const next = Promise.withResolvers<void>();
  async function* subscribe() {
    yield listings[0] ?? [];
    yield await next.promise.then(() => listings[1] ?? []);
    await new Promise(() => {});
  }
  using orders = balancer({ name: "mine", lookup: async () => [], subscribe });
  const metadataOf = async (calls: number) =>
    await Promise.all(Array.from({ length: calls }, () => orders.call(({ metadata }) => metadata)));
  const before = await metadataOf(2);
  next.resolve();
  await expect.poll(() => orders.explain().length).toBe(3);
  expect(new Set([...before, ...(await metadataOf(3))]).size).toBe(3);
});
