import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { normalizeListing, RecentRemovals, removed } from "../src/adapter/index.js";
import type { InstanceLike } from "../src/index.js";
import { removedFrom } from "../src/listings/removal.js";
import { endpoints } from "./support/consumer.js";

/** What a balancer learns from these entries. */
function read(entries: readonly InstanceLike[]) {
  const listing = normalizeListing(entries, { name: "x" });
  const { gone, serving } = removedFrom(listing);
  return { listed: endpoints(listing), gone: endpoints(gone), serving: endpoints(serving) };
}

const many = (count: number) => Array.from({ length: count }, (_, at) => `a:${100 + at}`);

describe("the recent removals of a session", () => {
  it("are repeated in each listing for a minute", async () => {
    const clock = new VirtualClock();
    const removals = new RecentRemovals(clock);
    await clock.advance(100_000);
    removals.add("b:1");
    await clock.advance(59_999);
    removals.add({ host: "c", port: 1 });
    expect(read(removals.appendTo(["a:1"]))).toEqual({ listed: ["a:1"], gone: ["b:1", "c:1"], serving: [] });
    await clock.advance(1);
    expect(read(removals.appendTo(["a:1"])).gone).toEqual(["c:1"]);
  });

  it("give an instance that is removed again a new minute, and the others no longer time", async () => {
    const clock = new VirtualClock();
    const removals = new RecentRemovals(clock);
    removals.add("a:1");
    removals.add("b:1");
    await clock.advance(30_000);
    removals.add("a:1");
    await clock.advance(30_000);
    expect(read(removals.appendTo([])).gone).toEqual(["a:1"]);
  });

  it("lose an instance that registers again, whether it is a string or an object", () => {
    const removals = new RecentRemovals(new VirtualClock());
    for (const address of ["a:1", "a:2", "b:1"]) removals.add(address);
    removals.delete({ host: "a", port: 1 });
    removals.delete("b:1");
    expect(read(removals.appendTo([])).gone).toEqual(["a:2"]);
  });

  it("are limited to the newest 16 more than the longest listing had instances", () => {
    const removals = new RecentRemovals(new VirtualClock());
    removals.appendTo(["x:1", "y:1", "z:1"]);
    for (const address of many(30)) removals.add(address);
    expect(read(removals.appendTo([])).gone).toEqual(many(30).slice(-19));
  });

  it("follow whole listings, and have only the instances that have vanished on purpose", () => {
    const removals = new RecentRemovals(new VirtualClock());
    const goneAfter = (entries: InstanceLike[], isOnPurpose: boolean) =>
      read(removals.follow(entries, isOnPurpose)).gone;
    expect(goneAfter(["a:1", "b:1", "c:1"], true)).toEqual([]);
    expect(goneAfter(["a:1", "b:1"], false)).toEqual([]);
    expect(goneAfter(["a:1"], true)).toEqual(["b:1"]);
    expect(goneAfter(["a:1"], false)).toEqual(["b:1"]);
    expect(goneAfter(["a:1", "b:1"], true)).toEqual([]);
    // The earlier removal does not explain this loss.
    expect(goneAfter(["a:1"], false)).toEqual([]);
  });

  it("take an instance for gone only when the registry no longer says that it serves", () => {
    const removals = new RecentRemovals(new VirtualClock());
    removals.follow(["a:1"], true);
    const stopping = removals.follow([removed("a:1", { isServing: true })], true);
    expect(read(stopping)).toEqual({ listed: [], gone: [], serving: ["a:1"] });
    expect(read(removals.follow([], true))).toEqual({ listed: [], gone: ["a:1"], serving: [] });
  });

  it("leave malformed entries to the check of the listing", () => {
    const removals = new RecentRemovals(new VirtualClock());
    const unprintable = Object.create(null);
    const malformed = [null, { host: unprintable, port: 1 }, { host: "b", port: unprintable }] as never[];
    expect(read(removals.follow(["a:1", ...malformed], true)).listed).toEqual(["a:1"]);
    expect(read(removals.follow(["a:1"], true))).toEqual({ listed: ["a:1"], gone: [], serving: [] });
  });
});

describe("the removals in a listing", () => {
  it("yield to an ordinary entry with the same address, and name a serving instance once", () => {
    const serving = (address: string) => removed(address, { isServing: true });
    const entries = [removed("a:1"), serving("a:1"), "a:1", removed("b:1"), serving("c:1"), serving("c:1")];
    expect(read(entries)).toEqual({ listed: ["a:1"], gone: ["b:1"], serving: ["c:1"] });
  });

  it("survive when another copy of the package normalizes the listing again", () => {
    const listing = Object.freeze([{ host: "a", port: 1 }]);
    const removals = { gone: [{ host: "b", port: 1 }], serving: [{ host: "c", port: 1 }] };
    Reflect.get(globalThis, Symbol.for("@rollcall/core.removals")).set(listing, removals);
    const ofOtherCopy = { [Symbol.for("@rollcall/core.isRemoval")]: true, instance: "d:1", isServing: false };
    expect(read(listing)).toEqual({ listed: ["a:1"], gone: ["b:1"], serving: ["c:1"] });
    expect(read([ofOtherCopy as never]).gone).toEqual(["d:1"]);
  });

  it("are not reported if they are malformed", () => {
    const problems: Error[] = [];
    normalizeListing([removed("no port")], { name: "x", report: (problem) => problems.push(problem) });
    expect(problems).toEqual([]);
  });
});
