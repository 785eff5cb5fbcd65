import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { hashEntry, type MembershipEntry, mergeEntries, supersedes } from "../../src/members/membership-entry.js";
import { UniqueNode } from "../../src/members/node.js";
import { anyEntry, RUNS } from "../support/arbitraries.js";
import { entry, node } from "../support/nodes.js";

/** Entries of the same node. */
const ofOne = anyEntry.map((any): MembershipEntry => {
  const { host, port } = any.node.host === "10.0.0.99" ? any.node : node(1);
  return { ...any, node: new UniqueNode("test", host, port, node(1).id) };
});

/** Another process with the same id. */
const double = new UniqueNode("test", "10.0.0.99", 7337, node(1).id);

describe("entries of one node", () => {
  it("merging entries is commutative", async () => {
    const property = fc.property(ofOne, ofOne, (a, b) => {
      expect(mergeEntries(a, b)).toEqual(mergeEntries(b, a));
    });
    await fc.assert(property, RUNS);
  });

  it("merging entries is associative", async () => {
    const property = fc.property(ofOne, ofOne, ofOne, (a, b, c) => {
      expect(mergeEntries(mergeEntries(a, b), c)).toEqual(mergeEntries(a, mergeEntries(b, c)));
    });
    await fc.assert(property, RUNS);
  });

  it("merging an entry with itself changes nothing", async () => {
    await fc.assert(
      fc.property(ofOne, (a) => {
        expect(mergeEntries(a, a)).toEqual(a);
        expect(supersedes(a, a)).toBe(false);
      }),
      RUNS,
    );
  });

  it("an entry supersedes another one exactly if merging changes that one", async () => {
    const property = fc.property(ofOne, ofOne, (news, known) => {
      const merged = mergeEntries(news, known);
      const changed =
        merged.status !== known.status ||
        merged.attributes !== known.attributes ||
        merged.upNumber !== known.upNumber ||
        merged.node.address !== known.node.address;
      expect(supersedes(news, known)).toBe(changed);
    });
    await fc.assert(property, RUNS);
  });

  it.each([
    ["the later status", entry(1, "up", 2), entry(1, "leaving", 2), entry(1, "leaving", 2)],
    ["the lower of two numbers", entry(1, "up", 5), entry(1, "up", 3), entry(1, "up", 3)],
    ["the status down if two processes have one id", entry(1, "up", 1), entry(double, "joining"), entry(1, "down", 1)],
    [
      "the status removed if two processes have one id and one of them is removed",
      entry(double, "removed"),
      entry(1, "up", 1),
      entry(1, "removed", 1),
    ],
    ["the number if only one entry has one", entry(1, "leaving", 0), entry(1, "up", 3), entry(1, "leaving", 3)],
  ])("the result of merging entries has %s", (_, a, b, merged) => {
    expect(mergeEntries(a, b)).toEqual(merged);
  });
});

describe("the hash of an entry", () => {
  it.each([
    ["its status", entry(1, "leaving", 1)],
    ["its number", entry(1, "up", 2)],
    ["its node's incarnation", entry(node(1, 1), "up", 1)],
    ["its node's address", entry(2, "up", 1)],
  ])("the hash of an entry changes with %s", (_, other) => {
    expect(hashEntry(other)).not.toEqual(hashEntry(entry(1, "up", 1)));
  });
});
