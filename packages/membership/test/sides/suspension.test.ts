import { SWIM_PRESETS } from "@rollcall/swim";
import { expect, it } from "vitest";
import { leaseMajority } from "../../src/downing/index.js";
import { MembershipTable } from "../../src/members/membership-table.js";
import { MissingMembers } from "../../src/sides/missing-members.js";
import { sideTimes } from "../../src/sides/side-times.js";
import { Suspension } from "../../src/sides/suspension.js";
import { node } from "../support/nodes.js";

it("a node whose timer suspends it late still stops its instances at the planned time", () => {
  const table = new MembershipTable({ ttlMs: 1_000, capacity: 1 }, () => {});
  for (const upNumber of [1, 2]) table.merge({ node: node(upNumber), status: "up", upNumber }, 0);
  const missing = new MissingMembers(table);
  const times = sideTimes(SWIM_PRESETS.lan);
  const never = () => false;
  const suspension = new Suspension({ strategy: leaseMajority(), missing, times, wouldLose: never, holdsLease: never });
  missing.update(new Set([node(2).id]), 0);
  suspension.review(0);
  const dueAt = suspension.nextAt;
  suspension.review(dueAt + 900);
  expect(suspension.work).toBe("holding");
  suspension.review(dueAt + times.holdMs);
  expect(suspension.work).toBe("stopping");
});
