import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Member } from "../../src/members/member.js";
import { anyMembers, RUNS } from "../support/arbitraries.js";
import { electLeader } from "../support/elect-leader.js";
import { member } from "../support/nodes.js";

const up = (number: number) => member(number, "up");
const joining = (number: number) => member(number, "joining");
const gone = (number: number) => member(number, "up", "unreachable");

/** The number of the leader, which is the last part of its address. */
function leaderOf(members: readonly Member[], minimumMembers: number, keepBelowMinimum: boolean): number | undefined {
  const leader = electLeader(members, { minimumMembers, keepBelowMinimum });
  return leader === undefined ? undefined : Number(leader.node.host.split(".").at(-1));
}

describe("the leader", () => {
  it.each<[string, Member[], leads: number | undefined]>([
    ["is the lowest of three", [up(2), up(1), up(3)], 1],
    ["is the lowest by number, not as text", [up(10), up(9)], 9],
    ["is the lowest that is reachable", [gone(1), up(2), up(3)], 2],
    ["is the lowest that is up, even if a joining member is lower", [joining(1), up(2), up(3)], 2],
    ["is the lowest that is joining if none is up", [joining(2), joining(1)], 1],
    ["is not a member that is leaving", [member(1, "leaving"), up(2), up(3)], 2],
    ["is not a member that is down", [member(1, "down"), up(2), up(3)], 2],
    ["is undefined without members", [], undefined],
    ["is undefined if all members are unreachable", [gone(1), gone(2)], undefined],
    ["is undefined if all members are leaving", [member(1, "leaving"), member(2, "leaving")], undefined],
  ])("the leader %s", (_, members, leads) => {
    expect(leaderOf(members, 2, true)).toBe(leads);
    expect(leaderOf(members, 2, false)).toBe(leads);
  });

  it.each<[string, Member[], minimum: number, kept: number | undefined, otherwise: number | undefined]>([
    ["one joining of two", [joining(1)], 2, undefined, undefined],
    ["two joining of three", [joining(1), joining(2)], 3, undefined, undefined],
    ["one up of two", [up(1)], 2, 1, undefined],
    ["one up of two, the other unreachable", [gone(1), up(2)], 2, 2, undefined],
    ["one up of two, the other down", [member(1, "down"), up(2)], 2, 2, undefined],
    ["one up of two, the other leaving", [member(1, "leaving"), up(2)], 2, 2, undefined],
    ["one up and one joining of three", [joining(1), up(2)], 3, 2, undefined],
    ["exactly enough, one of them joining", [joining(1), up(2)], 2, 2, 2],
    ["one of one", [joining(1)], 1, 1, 1],
  ])("the leader follows minimumMembers and keepBelowMinimum with %s", (_, members, minimum, kept, otherwise) => {
    expect(leaderOf(members, minimum, true)).toBe(kept);
    expect(leaderOf(members, minimum, false)).toBe(otherwise);
  });

  it("the leader does not depend on the order of the members", async () => {
    const property = fc.property(anyMembers, fc.integer({ min: 1, max: 4 }), fc.boolean(), (members, least, keep) => {
      expect(leaderOf(members.toReversed(), least, keep)).toBe(leaderOf(members, least, keep));
    });
    await fc.assert(property, RUNS);
  });
});
