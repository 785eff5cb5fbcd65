import { describe, expect, it, onTestFinished, vi } from "vitest";
import { removed } from "../../src/adapter/index.js";
import { type Clock, DiscoveryError, type InstanceLike, map, merge, type ServiceDiscovery } from "../../src/index.js";
import { type BalancerOptions, balancer } from "../../src/traffic/index.js";
import { scriptedSource } from "../support/scripted-source.js";
import { world } from "../support/world.js";

type Wrap = (source: ServiceDiscovery, clock: Clock) => ServiceDiscovery;

const instance = (host: string, metadata: Record<string, string>) => ({ host, port: 1, metadata });

/** A balancer whose first call has begun, and whose source has not listed yet. */
async function following(options: BalancerOptions = {}, wrap: Wrap = (source) => source) {
  const { clock } = world();
  const source = scriptedSource({ clock });
  const reports: DiscoveryError[] = [];
  const report = (problem: DiscoveryError) => void reports.push(problem);
  const orders = balancer(wrap(source.discovery, clock), { clock, report, ...options });
  onTestFinished(() => orders[Symbol.dispose]());
  const call = () => orders.call(({ address }) => address).catch((error: DiscoveryError) => error);
  const first = call();
  await clock.advance(0);
  const list = (...entries: InstanceLike[]) => {
    source.current.push(entries);
    return clock.advance(0);
  };
  return { call, clock, first, list, orders, reports, source };
}

function warnings() {
  const emitWarning = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => emitWarning.mockRestore());
  return () => emitWarning.mock.calls.map(([warning]) => String(warning));
}

describe("a balancer without an instance", () => {
  it.each<[InstanceLike[], RegExp]>([
    [[], /^scripted lists no instance\. Check the name/],
    [[instance("a", { ready: "no" }), instance("b", { ready: " OFF " })], /that is ready, and 2 not ready/],
    [[removed("a:1"), removed("b:1")], /has taken out 2 because of a failed check/],
  ])("explains the listing %j with %s", async (entries, message) => {
    const { first, list } = await following();
    await list(...entries);
    expect(await first).toMatchObject({
      code: "UNAVAILABLE",
      adapter: "scripted",
      message: expect.stringMatching(message),
    });
  });

  it("gives the latest reason, and forgets its instances", async () => {
    const { call, list, orders } = await following({ graceMs: 0 });
    await list("a:1");
    await list();
    expect(orders.explain()).toEqual([]);
    await list(instance("a", { ready: "0" }));
    expect(await call()).toMatchObject({ message: expect.stringContaining("1 not ready") });
  });

  it.each([
    [{}, 5_000],
    [{ timeoutMs: 70 }, 70],
  ])("with %j fails calls after %i ms of silence, and still takes a late listing", async (options, ms) => {
    const { call, clock, first, list } = await following(options);
    expect(await clock.settle(first)).toMatchObject({
      code: "TIMED_OUT",
      message: expect.stringContaining(`${ms} ms`),
    });
    expect(clock.now()).toBe(ms);
    await list("a:1");
    expect(await call()).toBe("a:1");
  });

  it("keeps the error of its discovery beyond its timeout, and reports it once", async () => {
    const { call, clock, first, reports, source } = await following({ timeoutMs: 70 });
    const refusal = new DiscoveryError("FORBIDDEN", "no access");
    source.current.fail(refusal);
    await clock.advance(100);
    expect([await first, await call()]).toEqual([refusal, refusal]);
    await clock.until(() => source.sessions.length === 2);
    source.current.fail(refusal);
    await clock.advance(0);
    expect(reports).toEqual([refusal]);
  });
});

describe("a balancer that is disposed", () => {
  it("leaves no session and no timer, also while it waits or doubts", async () => {
    const [waiting, doubting] = [await following(), await following()];
    await doubting.list("a:1");
    await doubting.list();
    for (const { call, clock, orders, source } of [waiting, doubting]) {
      await orders[Symbol.asyncDispose]();
      expect(await call()).toMatchObject({ code: "DISPOSED", message: expect.stringContaining("balancer") });
      await clock.advance(0);
      expect([source.open, clock.pending]).toEqual([0, 0]);
    }
  });

  it("before its first call never subscribes", async () => {
    const { a } = world();
    const orders = balancer(a);
    orders[Symbol.dispose]();
    await expect(orders.pick()).rejects.toMatchObject({ code: "DISPOSED" });
    expect(a.subscribers).toBe(0);
  });
});

describe("the reports of a balancer", () => {
  it.each([
    ["ready", ["true", " YES ", "on", "1", "False", "no", "off", "0", ""], ["truely", "not", "10"], "true or false"],
    ["weight", ["0", " 2.5 ", "1e12", ""], ["-1", "2e12", " ", "heavy"], "a number from 0 to 1000000000000"],
    ["priority", ["0", "10"], ["-1", "high"], "a number from 0 to 1000000000000"],
  ])("accept a %s of %j, and name each of %j once", async (key, clear, unclear, advice) => {
    const { list, reports } = await following();
    const entries = [...unclear, ...clear].map((value, at) => instance(`h${at}`, { [key]: value }));
    await list(...entries);
    await list(...entries, "new:1");
    expect(reports).toMatchObject(
      unclear.map((value, at) => ({
        code: "MALFORMED_RECORD",
        message: expect.stringMatching(`${key} of h${at}:1 is "${value}".*${advice}`),
      })),
    );
  });

  it("name a mistake again that has returned after it was mended", async () => {
    const { list, reports } = await following();
    for (const weight of ["x", "1", "x"]) await list(instance("a", { weight }));
    expect(reports).toHaveLength(2);
  });

  it.each([
    ["UNAVAILABLE", 1],
    ["TIMED_OUT", 1],
    ["FORBIDDEN", 2],
  ] as const)("pass on two problems of a session with the code %s as %i", async (code, count) => {
    const { list, reports, source } = await following();
    await list("a:1");
    for (const message of ["first", "second"]) source.current.request.report(new DiscoveryError(code, message));
    expect(reports).toHaveLength(count);
  });

  it.each([
    [30_000, ["lost"]],
    [30_001, ["lost", "failed"]],
  ])("of a session that fails %i ms after a lost connection are %j", async (ms, messages) => {
    const { clock, list, reports, source } = await following();
    await list("a:1");
    await clock.advance(100_000);
    source.current.request.report(new DiscoveryError("UNAVAILABLE", "lost"));
    await clock.advance(ms);
    source.current.fail(new DiscoveryError("UNAVAILABLE", "failed"));
    await clock.advance(0);
    expect(reports.map(({ message }) => message)).toEqual(messages);
  });

  it.each<[string, Wrap]>([
    ["alone", (source) => source],
    ["below two combinators", (source, clock) => map(merge([source], { clock }), (each) => each)],
  ])("have one refusal for each outage of a source %s", async (_, wrap) => {
    const { clock, list, reports, source } = await following({}, wrap);
    for (const outage of ["first", "second"]) {
      await list("a:1");
      for (const attempt of [1, 2]) {
        source.current.fail(new DiscoveryError("FORBIDDEN", `${outage} ${attempt}`));
        await clock.advance(0);
        await clock.until(() => source.open === 1);
      }
    }
    expect(reports.map(({ message }) => message)).toEqual(["first 1", "second 1"]);
  });

  it("name an instance that stays ejected once a minute", async () => {
    const { clock, list, orders, reports } = await following();
    await list("a:1");
    const times: number[] = [];
    for (; clock.now() < 130_000; await clock.advance(1_000)) {
      for (let call = 0; call < 3; call++) (await orders.pick()).failed();
      if (reports.length > times.length) times.push(clock.now());
    }
    expect(times).toEqual([0, 61_000, 121_000]);
    expect(reports[0]).toMatchObject({
      code: "UNAVAILABLE",
      adapter: "scripted",
      message: expect.stringMatching(/a:1 is ejected, because 3 calls in a row have failed\. .* 1000 ms/),
    });
  });

  it.each<[string, InstanceLike[]]>([
    ["is doubted", [instance("a", { doubted: "true" })]],
    ["has left the listing", ["b:1"]],
  ])("leave out the ejection of an instance that %s", async (_, entries) => {
    const { list, orders, reports } = await following();
    await list("a:1");
    const picked = await Promise.all([1, 2, 3].map(() => orders.pick()));
    await list(...entries);
    expect(orders.explain()).toHaveLength(1);
    for (const each of picked) each.failed();
    expect(reports).toEqual([]);
  });

  it.each([
    ["succeeded", 1_000, "much slower than the others"],
    ["rejected", 10, "rejects calls that the others accept"],
  ] as const)("name an instance whose calls have %s after %i ms as throttled", async (end, ms, why) => {
    const { clock, list, orders, reports } = await following();
    await list("a:1", "b:1", "c:1", "d:1", "e:1");
    while (reports.length === 0 && clock.now() < 100_000) {
      const picked = await orders.pick();
      await clock.skip(picked.host === "a" ? ms : 10);
      picked[picked.host === "a" ? end : "succeeded"]();
    }
    const message = expect.stringMatching(`a:1 is throttled, because it .*${why}.*few calls`);
    expect(reports).toMatchObject([{ code: "UNAVAILABLE", message }]);
  });

  it("are process warnings by default", async () => {
    const emitted = warnings();
    const { list } = await following({ report: undefined });
    await list(instance("a", { weight: "x" }));
    expect(emitted()).toEqual([expect.stringContaining("balancer: MALFORMED_RECORD: scripted: the weight")]);
  });

  it("stop no call if the function report throws, which is a warning", async () => {
    const emitted = warnings();
    const { first, list } = await following({ report: () => Promise.reject(new Error("no logger")) });
    await list(instance("a", { weight: "x" }));
    expect(await first).toBe("a:1");
    expect(emitted()).toEqual([expect.stringMatching(/balancer: report failed: .*no logger/)]);
  });
});
