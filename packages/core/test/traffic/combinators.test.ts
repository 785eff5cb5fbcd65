import { describe, expect, it, onTestFinished } from "vitest";
import { entriesOf } from "../../src/adapter/index.js";
import { type Listing, merge, type ServiceDiscovery, type ServiceInstance } from "../../src/index.js";
import { type DoubtOptions, doubtLosses, prefer } from "../../src/traffic/index.js";
import { world } from "../support/world.js";

const at = (host: string, metadata: Record<string, string> = {}): ServiceInstance => ({ host, port: 9, metadata });
const hostsOf = (listing: Listing) => listing.map(({ host, metadata }) => host + (metadata?.doubted ? "?" : "")).sort();

/** Doubted hosts end in a question mark. */
function followed(discovery: ServiceDiscovery) {
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const seen = { hosts: "", reports: [] as string[], error: undefined as unknown };
  const report = ({ message }: Error) => void seen.reports.push(message);
  (async () => {
    for await (const listing of discovery.subscribe({ signal: abort.signal, report }))
      seen.hosts = hostsOf(listing).join("");
  })().catch((error) => {
    seen.error = error;
  });
  return seen;
}

describe("doubtLosses", () => {
  async function doubting(first: string, more: DoubtOptions = {}) {
    const { a: source, clock, options } = world();
    const seen = followed(doubtLosses(source, { ...options, ...more }));
    const list = async (hosts: string, thenMs = 0) => {
      source.set([...hosts].map((host) => at(host)));
      await clock.advance(thenMs);
      return seen.hosts;
    };
    await list(first, 60_000);
    return { clock, list, seen, source };
  }

  it("keeps an emptied listing for the grace time, and reports that once", async () => {
    const { clock, list, seen } = await doubting("abc");
    expect(await list("", 29_000)).toBe("a?b?c?");
    await clock.advance(1_001);
    expect([seen.hosts, seen.reports]).toEqual(["", [expect.stringContaining("3 of 3 instances have vanished")]]);
  });

  it.each<[string, DoubtOptions, [hosts: string, thenMs: number][], string, reports: number]>([
    ["lets exactly half go at once", {}, [["ab", 0]], "ab", 0],
    ["keeps nothing with a graceMs of 0", { graceMs: 0 }, [["", 0]], "", 0],
    ["keeps instances until just before graceMs", { graceMs: 70 }, [["a", 69]], "ab?c?d?", 1],
    ["keeps no instance at graceMs", { graceMs: 70 }, [["a", 70]], "a", 1],
    [
      "adds up losses within 5 s",
      {},
      [
        ["abc", 2_500],
        ["ab", 2_500],
        ["a", 0],
      ],
      "ab?c?d?",
      1,
    ],
    [
      "does not add up losses that are further apart",
      {},
      [
        ["ab", 5_001],
        ["a", 0],
      ],
      "a",
      0,
    ],
    [
      "doubts a further loss after 5 s",
      {},
      [
        ["a", 0],
        ["abc", 5_000],
        ["ab", 0],
      ],
      "abc?d?",
      1,
    ],
    [
      "doubts no small loss after more than 5 s",
      {},
      [
        ["a", 3_000],
        ["abc", 2_001],
        ["ab", 0],
      ],
      "abd?",
      1,
    ],
    [
      "waits for the size before the first loss",
      {},
      [
        ["a", 10_000],
        ["", 0],
        ["xyz", 0],
      ],
      "a?b?c?d?xyz",
      1,
    ],
    [
      "forgets the size before an earlier doubt",
      {},
      [
        ["a", 40_000],
        ["", 0],
        ["x", 0],
      ],
      "x",
      2,
    ],
    [
      "does not doubt a loss twice",
      { graceMs: 70 },
      [
        ["a", 70],
        ["x", 0],
      ],
      "x",
      1,
    ],
  ])("%s", async (_, options, steps, hosts, reports) => {
    const { list, seen } = await doubting("abcd", options);
    for (const step of steps) await list(...step);
    expect([seen.hosts, seen.reports.length]).toEqual([hosts, reports]);
  });

  it("keeps the id and the metadata of a doubted instance, and leaves no timer after its subscriber", async () => {
    const { a: source, clock, options } = world();
    source.set([{ ...at("a", { zone: "z" }), id: "one" }]);
    const listings = doubtLosses(source, options).subscribe()[Symbol.asyncIterator]();
    await listings.next();
    source.set([]);
    expect((await listings.next()).value).toEqual([{ ...at("a", { zone: "z", doubted: "true" }), id: "one" }]);
    await listings.return?.();
    await clock.advance(0);
    expect(clock.pending).toBe(0);
  });

  it("keeps those that have not returned while others do", async () => {
    const { list } = await doubting("abcd");
    expect([await list(""), await list("a"), await list("abc"), await list("abcd")]).toEqual([
      "a?b?c?d?",
      "ab?c?d?",
      "abcd?",
      "abcd",
    ]);
  });

  it("counts records that expire one after the other as one loss", async () => {
    const { list } = await doubting("abcd");
    expect([await list("abc", 1_000), await list("ab", 1_000), await list("a")]).toEqual(["abc", "ab", "ab?c?d?"]);
  });

  it("doubts the rest of a loss, too, but no later withdrawal", async () => {
    const { list } = await doubting("abcdefg");
    expect([await list("abc", 100), await list("ab", 6_000), await list("a")]).toEqual([
      "abcd?e?f?g?",
      "abc?d?e?f?g?",
      "ac?d?e?f?g?",
    ]);
  });

  it("does not doubt instances that were drained before they went", async () => {
    const { clock, list, seen, source } = await doubting("abc");
    source.set([at("a"), at("b", { ready: "false" }), at("c", { ready: "false" })]);
    await clock.advance(100);
    expect([await list("a"), seen.reports]).toEqual(["a", []]);
  });

  it("lets instances go at once in a slow scale-down, a rolling restart and a replacement", async () => {
    const { list, seen } = await doubting("abcd");
    for (const hosts of ["abc", "ab", "a", "abc"]) expect(await list(hosts, 6_000)).toBe(hosts);
    for (const hosts of ["bc", "bcx", "cx", "cxy", "xy", "xyz", "klm"]) expect(await list(hosts, 100)).toBe(hosts);
    expect(seen.reports).toEqual([]);
  });

  it("drops the doubted instances when as many others have come", async () => {
    const { list } = await doubting("ab");
    expect([await list(""), await list("x"), await list("xy")]).toEqual(["a?b?", "a?b?x", "xy"]);
  });

  it("keeps the doubted instances while those that have come are not ready", async () => {
    const { clock, list, seen, source } = await doubting("a");
    await list("");
    source.set([at("x", { ready: "false" })]);
    await clock.advance(0);
    expect(seen.hosts).toBe("a?x");
  });

  it("compares with the listing from before an outage, and lets no grace time end during one", async () => {
    const { clock, list, seen, source } = await doubting("ab");
    for (let round = 0; round < 2; round++) {
      source.outage = new Error("refused");
      await list("", 300_000);
      source.outage = undefined;
      // The longest backoff is 30 s.
      await clock.advance(29_000);
    }
    expect([seen.hosts, seen.error]).toEqual(["a?b?", undefined]);
    await clock.advance(60_000);
    expect(seen.hosts).toBe("");
  });

  it("throws if its source fails before the first listing", async () => {
    const { a, clock, options } = world();
    a.outage = new Error("refused");
    const seen = followed(doubtLosses(a, options));
    await clock.advance(0);
    expect(seen.error).toMatchObject({ code: "UNAVAILABLE" });
  });
});

describe("prefer", () => {
  const [here, there, down] = [{ zone: "a" }, { zone: "b" }, { ready: "False" }];
  it.each<[string, ServiceInstance[], number, string]>([
    ["the zone", [at("a", here), at("b", there), at("c")], 1, "a"],
    ["all zones if the own one is not ready", [at("a", { ...here, ...down }), at("b", there)], 1, "ab"],
    ["all zones if the own one has too few", [at("a", here), at("b", there), at("c", { priority: "1" })], 2, "ab"],
    ["a lower priority before the zone", [at("a", { ...here, priority: "10" }), at("b", { priority: "9" })], 1, "b"],
    ["no instance with the weight 0 beside others", [at("a", { ...here, weight: "0" }), at("b", there)], 2, "b"],
    ["a priority whose weights are all 0", [at("a", { weight: "0" }), at("b", { priority: "1" })], 1, "a"],
  ])("lists %s", async (_, instances, minReady, hosts) => {
    const { a, clock } = world();
    a.set(instances);
    const preferring = prefer(a, { zone: "a", minReady });
    const seen = followed(preferring);
    await clock.advance(0);
    expect([seen.hosts, hostsOf(await preferring.lookup()).join("")]).toEqual([hosts, hosts]);
  });
});

it("of two entries with one address, the ready one is listed, even without an id", async () => {
  const { a, b } = world();
  a.set([{ ...at("x", { ready: "false" }), id: "old" }]);
  b.set([at("x", { zone: "b" })]);
  expect(await merge(a, b).lookup()).toEqual([at("x", { zone: "b" })]);
});

it("of two target groups with one address, the ready one counts", async () => {
  const { a } = world();
  a.set(entriesOf([false, true].map((ready) => ({ targets: ["x:9"], labels: { ready } }))));
  expect(await a.lookup()).toEqual([at("x", { ready: "true" })]);
});
