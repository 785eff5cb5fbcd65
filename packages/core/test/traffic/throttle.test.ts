import { describe, expect, it, onTestFinished } from "vitest";
import { sleep } from "../../src/index.js";
import { type Attempt, balancer } from "../../src/traffic/index.js";
import { world } from "../support/world.js";

type Respond = (host: string, attempt: Attempt) => number;

/** A client that makes one call at a time, so that calls in flight tell it nothing. */
function client(hosts: string, weights: Record<string, string> = {}) {
  const { a: source, clock } = world();
  const list = (id: string) =>
    source.set(
      [...hosts].map((host) => ({ host, port: 9, id: host + id, metadata: { weight: weights[host] ?? "1" } })),
    );
  list("");
  const reports: string[] = [];
  const orders = balancer(source, { clock, report: ({ message }) => reports.push(message) });
  onTestFinished(() => orders[Symbol.dispose]());
  /** @returns the part of the calls that the instance `a` has got */
  const share = async (calls: number, respond: Respond, keyOf?: (call: number) => number) => {
    let count = 0;
    const all = async () => {
      for (let call = 0; call < calls; call++) {
        const work = ({ host }: { host: string }, attempt: Attempt) => {
          if (host === "a") count++;
          return sleep(clock, respond(host, attempt));
        };
        await orders.call(work, { key: keyOf?.(call) });
      }
    };
    await clock.settle(all(), 3_600_000);
    return count / calls;
  };
  const status = () => orders.explain().find(({ address }) => address === "a:9");
  return { clock, list, orders, reports, share, status };
}

const healthy: Respond = () => 10;
const slowA: Respond = (host) => (host === "a" ? 300 : 10);
const rejectingA: Respond = (host, attempt) => {
  if (host === "a") attempt.rejected();
  return 10;
};

/** The instance `a` is slow, and the others together reject one of so many calls. */
function refusingOneIn(calls: number): Respond {
  let count = 0;
  return (host, attempt) => {
    if (host !== "a" && ++count % calls === 0) attempt.rejected();
    return slowA(host, attempt);
  };
}

describe("a slow instance among five", () => {
  it("gets few calls, is reported once, and shows in explain", async () => {
    const { reports, share, status } = client("abcde");
    expect(await share(2_000, slowA)).toBeLessThan(0.01);
    expect(reports).toEqual([expect.stringContaining("a:9 is throttled, because it is much slower")]);
    expect(status()).toMatchObject({ isThrottled: true, ejectedForMs: 0, totals: { throttles: 1, failures: 0 } });
  });

  it("gets its share again when it has recovered", async () => {
    const { clock, share, status } = client("abcde");
    await share(500, slowA);
    await clock.advance(30_000);
    expect(await share(500, healthy)).toBeCloseTo(0.2, 1);
    expect(status()?.isThrottled).toBe(false);
  });

  it("gets its share at once when it has restarted", async () => {
    const { clock, list, share } = client("abcde");
    await share(500, slowA);
    list("-again");
    await clock.advance(0);
    expect(await share(50, healthy)).toBeCloseTo(0.2, 1);
  });

  it("keeps its share if it has a weight of its own, as a canary has", async () => {
    expect(await client("abcde", { a: "0.5" }).share(900, slowA)).toBeCloseTo(1 / 9, 2);
  });

  it("gets its share for a minute when the others begin to refuse the calls that they get in its place", async () => {
    const { clock, share } = client("abcde");
    await share(500, healthy);
    expect(await share(500, slowA)).toBeLessThan(0.02);
    await share(60, refusingOneIn(3));
    expect(await share(200, slowA)).toBeCloseTo(0.2, 1);
    await clock.advance(60_000);
    expect(await share(1_000, slowA)).toBeLessThan(0.02);
  });

  it("stays throttled if the others reject as many calls as before", async () => {
    const { share } = client("abcde");
    const refusing = refusingOneIn(3);
    await share(500, (_, attempt) => refusing("b", attempt));
    expect(await share(2_000, refusing)).toBeLessThan(0.02);
  });

  it("stays throttled if only one of the others begins to reject calls", async () => {
    const { share } = client("abcdefghij");
    await share(500, healthy);
    await share(500, slowA);
    const rejectingB: Respond = (host, attempt) => (host === "b" ? rejectingA("a", attempt) : slowA(host, attempt));
    expect(await share(1_000, rejectingB)).toBeLessThan(0.02);
  });

  it("is not throttled by calls with a key", async () => {
    const { share } = client("abcde");
    await share(200, slowA, (call) => call);
    expect(await share(50, healthy)).toBeCloseTo(0.2, 1);
  });
});

it("a single slow call is not reported", async () => {
  const { reports, share, status } = client("abcde");
  let calls = 0;
  await share(500, (host) => (host === "a" && ++calls === 20 ? 3_000 : 10));
  expect([reports, status()?.totals.throttles]).toEqual([[], 0]);
});

it.for(["ab", "abc"])("instances that respond at once take no calls from the one other of %s", async (hosts) => {
  expect(await client(hosts).share(300, (host) => (host === "a" ? 200 : 1))).toBeCloseTo(1 / hosts.length, 1);
});

it("the one of three instances that begins to do real work keeps its share", async () => {
  const { share } = client("abc");
  await share(300, () => 1);
  expect(await share(300, (host) => (host === "a" ? 200 : 1))).toBeCloseTo(1 / 3, 1);
});

it("an instance does not become slow because the others become fast", async () => {
  const { share } = client("abcde");
  await share(100, () => 200);
  expect(await share(500, (host) => (host === "a" ? 200 : 1))).toBeCloseTo(0.2, 1);
});

it("one of two instances that rejects all calls gets few, and is not ejected", async () => {
  const { reports, share, status } = client("ab");
  expect(await share(1_500, rejectingA)).toBeLessThan(0.05);
  expect([reports, status()?.totals.ejections]).toEqual([[expect.stringContaining("it rejects calls")], 0]);
});

it("calls that all instances reject throttle none", async () => {
  const { reports, share } = client("ab");
  expect(await share(500, (_, attempt) => rejectingA("a", attempt))).toBe(0.5);
  expect(reports).toEqual([]);
});
