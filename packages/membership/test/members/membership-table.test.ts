import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { combine, EMPTY_DIGEST } from "../../src/members/digest.js";
import { isLiving, type MembershipChange, type ReachabilityChange, statusRank } from "../../src/members/member.js";
import { Membership } from "../../src/members/membership.js";
import { hashEntry, type MembershipEntry } from "../../src/members/membership-entry.js";
import { MembershipTable } from "../../src/members/membership-table.js";
import { UniqueNode } from "../../src/members/node.js";
import { anyEntry, RUNS } from "../support/arbitraries.js";
import { entry, inShort, member, node } from "../support/nodes.js";

function tableOf(...entries: MembershipEntry[]) {
  const changes: (MembershipChange | ReachabilityChange)[] = [];
  const table = new MembershipTable({ ttlMs: 1_000, capacity: 100 }, (change) => changes.push(change));
  for (const each of entries) table.merge(each, 0);
  changes.length = 0;
  return { table, changes, heard: () => changes.map(inShort) };
}

describe("merging an entry into the membership table", () => {
  it.each([
    ["an entry of an unknown node adds it", [], entry(1, "joining"), "news", ["1: unknown → joining"]],
    ["an entry of an unknown node that is down adds it", [], entry(1, "down"), "news", ["1: unknown → down"]],
    ["an equal entry changes nothing", [entry(1, "up", 1)], entry(1, "up", 1), "known", []],
    [
      "an entry with a later status changes the member",
      [entry(1, "joining")],
      entry(1, "up", 1),
      "news",
      ["1: joining → up"],
    ],
    ["an entry may skip statuses", [entry(1, "joining")], entry(1, "down"), "news", ["1: joining → down"]],
    ["an entry with an earlier status changes nothing", [entry(1, "leaving", 1)], entry(1, "up", 1), "known", []],
    [
      "an entry with an earlier status may add a number",
      [entry(1, "down")],
      entry(1, "up", 1),
      "news",
      ["1: down → down"],
    ],
    ["an entry cannot revive a member that is down", [entry(1, "down", 1)], entry(1, "up", 1), "known", []],
    [
      "an entry with the status removed removes a member that is down",
      [entry(1, "down")],
      entry(1, "removed"),
      "news",
      ["1: down → removed"],
    ],
    [
      "an entry with the status removed first downs a member that is up",
      [entry(1, "up", 1)],
      entry(1, "removed"),
      "news",
      ["1: up → down", "1: down → removed"],
    ],
    ["the removal of an unknown node changes nothing", [], entry(1, "removed"), "known", []],
    ["a known removal changes nothing", [entry(1, "removed")], entry(1, "removed"), "known", []],
    [
      "an entry of a removed node is refused",
      [entry(1, "up", 1), entry(1, "removed")],
      entry(1, "up", 1),
      "tombstoned",
      [],
    ],
    [
      "an entry of a removed node that was never a member is refused",
      [entry(1, "removed")],
      entry(1, "joining"),
      "tombstoned",
      [],
    ],
  ] as const)("%s", (_, before, news, result, changes) => {
    const { table, heard } = tableOf(...before);
    expect(table.merge(news, 0)).toBe(result);
    expect(heard()).toEqual(changes);
  });

  it("the next incarnation at an address exists beside the old one until that is removed", () => {
    const { table } = tableOf(entry(node(1, 0), "up", 1), entry(node(1, 1), "joining"));
    expect(table.size).toBe(2);
    table.move(node(1, 0).id, "down", 0);
    expect(table.livingAt(node(1))?.node.id).toBe(node(1, 1).id);
    expect([table.size, table.living]).toEqual([2, 1]);
  });

  it("if two addresses claim one node id, that id becomes down, in any order of arrival", () => {
    const double = new UniqueNode("test", "10.0.0.9", 7337, node(1).id);
    for (const [first, second] of [
      [node(1), double],
      [double, node(1)],
    ] as const) {
      const { table, changes } = tableOf(entry(first, "up", 1));
      expect(table.merge(entry(second, "joining"), 0)).toBe("duplicate-id");
      expect(changes).toMatchObject([{ kind: "membership", from: "up", to: "down" }]);
      expect(table.get(node(1).id)).toEqual(member(1, "down", "reachable", 1));
      expect([first, second].map((each) => table.livingAt(each))).toEqual([undefined, undefined]);
      expect(table.merge(entry(second, "up", 2), 0)).toBe("known");
      expect(table.merge(entry(double, "removed"), 0)).toBe("news");
      expect(table.size).toBe(0);
    }
  });

  it("merging an entry keeps the reachability of the member", () => {
    const { table } = tableOf(entry(1, "joining"));
    table.setReachability(node(1).id, "unreachable");
    table.merge(entry(1, "up", 1), 0);
    expect(table.get(node(1).id)?.reachability).toBe("unreachable");
  });

  it("a removed node cannot revert its removal", () => {
    const self = node(1);
    const { table } = tableOf(entry(self, "up", 1), entry(self, "removed"));
    for (const status of ["joining", "up", "leaving", "down"] as const) {
      expect(table.merge(entry(self, status, 1), 0)).toBe("tombstoned");
      expect(table.move(self.id, status, 0)).toBe(false);
    }
    expect(table.get(self.id)).toBeUndefined();
  });
});

describe("a membership table", () => {
  const views = fc.array(anyEntry, { maxLength: 25 });

  it("the table does not depend on the order and number of deliveries", async () => {
    const property = fc.property(views, fc.iterator(fc.nat(), { minLength: Infinity }), (entries, order) => {
      const shuffled = [...entries, ...entries]
        .map((each) => ({ each, at: Number(order.next().value) }))
        .sort((a, b) => a.at - b.at)
        .map(({ each }) => each);
      const [one, other] = [tableOf(...entries).table, tableOf(...shuffled).table];
      expect(other.digest).toEqual(one.digest);
      expect(other.snapshot.toString()).toBe(one.snapshot.toString());
    });
    await fc.assert(property, RUNS);
  });

  it("merging two tables has the same result in both directions", async () => {
    const merged = (into: readonly MembershipEntry[], from: readonly MembershipEntry[]) =>
      tableOf(...into, ...tableOf(...from).table.members()).table.digest;
    const living = fc.array(anyEntry.filter(({ status }) => status !== "removed"));
    const property = fc.property(living, living, (a, b) => {
      expect(merged(a, b)).toEqual(merged(b, a));
    });
    await fc.assert(property, RUNS);
  });

  it("a status never moves back, and removed members never return", async () => {
    const property = fc.property(views, (entries) => {
      const { table, changes } = tableOf();
      const reached = new Map<string, number>();
      for (const each of entries) table.merge(each, 0);
      for (const change of changes) {
        if (change.kind !== "membership") continue;
        const { id } = change.member.node;
        expect(statusRank(change.to)).toBeGreaterThanOrEqual(reached.get(id) ?? 0);
        expect(reached.get(id)).not.toBe(statusRank("removed"));
        expect(change.to === "removed" ? change.from : "down").toBe("down");
        reached.set(id, statusRank(change.to));
      }
    });
    await fc.assert(property, RUNS);
  });

  it("the reported changes, applied in order, result in the table's membership", async () => {
    const property = fc.property(views, fc.array(fc.nat(8)), (entries, moves) => {
      const { table, changes } = tableOf();
      entries.forEach((each, at) => {
        table.merge(each, 0);
        const { id } = node((moves[at] ?? 0) + 1);
        if (at % 3 === 0) table.setReachability(id, at % 2 === 0 ? "unreachable" : "reachable");
        else table.move(id, "up", 0);
      });
      const applied = changes.reduce((membership, change) => membership.apply(change), Membership.empty);
      expect(applied.toString()).toBe(table.snapshot.toString());
    });
    await fc.assert(property, RUNS);
  });

  it("the digest, counts and addresses of the table match its members", async () => {
    const property = fc.property(views, (entries) => {
      const { table } = tableOf(...entries);
      const members = [...table.members()];
      expect(table.digest).toEqual(members.map(hashEntry).reduce(combine, EMPTY_DIGEST));
      expect(table.living).toBe(members.filter(isLiving).length);
      expect([...table.hashes()]).toEqual(members.map(hashEntry));
      expect([...table.entriesByHash().values()]).toEqual(members);
      for (const { node: at } of [...members, entry(99, "up")]) {
        expect(table.livingAt(at)).toEqual(members.find((each) => each.node.address === at.address && isLiving(each)));
      }
    });
    await fc.assert(property, RUNS);
  });

  it("the table changes members only in the allowed order and numbers those that become up", () => {
    const { table, heard } = tableOf(entry(1, "joining"), entry(2, "joining"), entry(3, "up", 7));
    expect(table.move(node(1).id, "up", 0)).toBe(true);
    expect(table.move(node(2).id, "up", 0)).toBe(true);
    expect(table.move(node(2).id, "joining", 0)).toBe(false);
    expect(table.move(node(2).id, "removed", 0)).toBe(false);
    expect(table.move(node(9).id, "down", 0)).toBe(false);
    expect([1, 2].map((number) => table.get(node(number).id)?.upNumber)).toEqual([8, 9]);
    expect(heard()).toEqual(["1: joining → up", "2: joining → up"]);
  });

  it("the snapshot is the same object until something changes, and is never modified", () => {
    const { table } = tableOf(entry(1, "up", 1));
    const before = table.snapshot;
    table.merge(entry(1, "up", 1), 0);
    expect(table.snapshot).toBe(before);
    table.setReachability(node(1).id, "unreachable");
    expect(table.snapshot).not.toBe(before);
    expect(before.get(node(1).id)?.reachability).toBe("reachable");
  });

  it("the table reports reachability only when it changes, and excludes it from the digest", () => {
    const { table, heard } = tableOf(entry(1, "up", 1));
    const { digest } = table;
    expect(table.setReachability(node(1).id, "reachable")).toBe(false);
    expect(table.setReachability(node(1).id, "unreachable")).toBe(true);
    expect(table.setReachability(node(2).id, "unreachable")).toBe(false);
    expect(heard()).toEqual(["1: unreachable"]);
    expect(table.digest).toEqual(digest);
  });
});
