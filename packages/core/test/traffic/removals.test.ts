import { describe, expect, it, onTestFinished } from "vitest";
import { entriesOf, removed, sameListing } from "../../src/adapter/index.js";
import {
  debounce,
  defineDiscovery,
  fallback,
  filter,
  type InstanceLike,
  type Listing,
  listingChannel,
  map,
  merge,
  type ServiceDiscovery,
} from "../../src/index.js";
import { prefer } from "../../src/traffic/index.js";
import { ServiceWatch } from "../../src/traffic/internal.js";
import { world } from "../support/world.js";

type Wrap = (source: ServiceDiscovery, around: ReturnType<typeof world>) => ServiceDiscovery;

function watching(wrap: Wrap = (source) => source, removesOnPurpose = false) {
  const around = world();
  const { clock } = around;
  const channel = listingChannel();
  const source = defineDiscovery({ name: "test", clock, defaultPort: 9, removesOnPurpose, subscribe: () => channel });
  const reports: string[] = [];
  const report = ({ message }: Error) => void reports.push(message);
  const watch = new ServiceWatch(wrap(source, around), { clock, graceMs: 30_000, timeoutMs: 5_000, report });
  onTestFinished(watch.follow(() => {}));
  const ready = (): Listing => (watch.resolution && "ready" in watch.resolution ? watch.resolution.ready : []);
  /** @returns the hosts that get calls */
  const list = async (...entries: InstanceLike[]) => {
    channel.push(entries);
    await clock.advance(100);
    return ready()
      .map(({ host }) => host)
      .sort()
      .join("");
  };
  return { ...around, list, ready, reports };
}

const serving = (host: string) => removed(host, { isServing: true });

describe.each<[string, Wrap]>([
  ["no combinator", (source) => source],
  ["map", (source) => map(source, ({ host }) => ({ host, port: 80 }))],
  ["prefer", (source) => prefer(source)],
  ["merge", (source, { a, options }) => merge([a, source], options)],
  ["fallback", (source, { a, options }) => fallback([source, a], options)],
  ["debounce", (source, { clock }) => debounce(source, 10, { clock })],
])("with %s", (_, wrap) => {
  it("removed instances get no calls and cause no report", async () => {
    const { list, reports } = watching(wrap);
    await list("a", "b", "c");
    expect([await list("a", "b", removed("c")), await list("a", removed("b")), reports]).toEqual(["ab", "a", []]);
  });

  it("a removed instance that still serves gets calls only while none is ready", async () => {
    const { list } = watching(wrap);
    expect([await list("a", serving("b")), await list(removed("a"), serving("b")), await list(removed("b"))]).toEqual([
      "a",
      "b",
      "",
    ]);
  });
});

it("a filter also applies to removed instances that still serve", async () => {
  const { list } = watching((source) => filter(source, ({ host }) => host === "a"));
  expect(await list(serving("a"), serving("b"))).toBe("a");
});

it("a loss beside a removal is doubted until the registry explains it", async () => {
  const { list } = watching();
  await list("a", "b", "c");
  expect([await list(removed("a")), await list(removed("b"))]).toEqual(["bc", "c"]);
});

it("a discovery that removes on purpose is doubted only when it is empty", async () => {
  const { list } = watching(undefined, true);
  await list("a", "b", "c");
  expect([await list("a"), await list()]).toEqual(["a", "a"]);
});

it("a failed source of merge neither overrides a working one, nor brings a withdrawn instance back", async () => {
  const { a, clock, list } = watching((source, { a, options }) => merge([a, source], options));
  a.set(["x:9", "y:9"]);
  await list("x");
  a.outage = new Error("refused");
  expect([await list({ host: "x", port: 9, metadata: { ready: "false" } }), await list()]).toEqual(["y", "y"]);
  a.outage = undefined;
  await clock.advance(5_000);
  expect(await list()).toBe("xy");
});

it("a failed source of merge keeps its removals, except those that a working source knows better", async () => {
  const { a, list } = watching((source, { a, options }) => merge([a, source], options));
  a.set(["w:9", serving("x:9"), serving("y:9")]);
  await list();
  a.outage = new Error("refused");
  expect([await list(), await list(removed("w"), removed("x"))]).toEqual(["w", "y"]);
});

it("a removed instance that still serves gets no calls beside doubted instances, and gets them afterwards", async () => {
  const { clock, list } = watching();
  await list("a", "b", "c");
  expect(await list(serving("a"))).toBe("bc");
  await clock.advance(30_000);
  expect(await list(serving("a"))).toBe("a");
});

it("a ready that is written beside the metadata counts, and an unclear one is reported", async () => {
  const { list, reports } = watching();
  const written = [
    { host: "a", port: 9, ready: false },
    { host: "b", port: 9, labels: { Ready: "no" } },
    { targets: ["c:9"], metadata: { ready: false } },
    { host: "d", port: 9, ready: "draining" },
  ];
  expect([await list(...entriesOf(written)), reports]).toEqual(["d", [expect.stringContaining('"draining"')]]);
});

it("unchanged instances stay the same objects, and an entry that is changed in place is read again", async () => {
  const { list, ready } = watching((source, { a, options }) => merge([a, source], options));
  const changing = { host: "c", port: 9, metadata: { zone: "x" } };
  await list("a", { host: "b", port: 9 }, changing);
  const before = ready();
  changing.metadata.zone = "y";
  await list("a", { host: "b", port: 9 }, changing);
  expect(ready().filter((instance) => !before.includes(instance))).toEqual([changing]);
  expect([sameListing(before, before.toReversed()), sameListing(before, ready())]).toEqual([true, false]);
});
