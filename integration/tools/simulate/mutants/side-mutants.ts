import type { Mutant } from "../lib/bundle.ts";
import { SIDE_RULES } from "../sides/rules.ts";

const FAULTS: readonly Mutant[] = [
  {
    invariant: SIDE_RULES.oneInstance,
    fault: "a node that is cut off suspends nothing",
    file: "packages/membership/src/sides/suspension.ts",
    edits: [["if (!strategy.keepsOneSide) return;", "if (now >= 0) return;"]],
  },
  {
    invariant: SIDE_RULES.oneInstance,
    fault: "a node finds the missing members one after the other",
    file: "packages/swim/src/probing/roll-call.ts",
    edits: [
      [
        "#askAll(silent: readonly Member[], lateMs: number): void {",
        "#askAll(silent: readonly Member[], lateMs: number): void { if (silent) return;",
      ],
    ],
  },
  {
    invariant: SIDE_RULES.downStops,
    fault: "a node that is down keeps its instances",
    file: "packages/membership/src/node/owner-guard.ts",
    edits: [["this.isDown = true;", ""]],
  },
  {
    invariant: SIDE_RULES.oneSide,
    fault: "a side takes a refusal for the lease",
    file: "packages/membership/src/downing/lease-majority.ts",
    edits: [
      ['if (lease.state === "held") {', 'if (lease.state === "held" || lease.state === "refused") {'],
      ["if (isGuarded && lease.isLost && ", "if (false && lease.isLost && "],
      ["if (leftMs > 0) {", "if (leftMs > -1e9) {"],
    ],
  },
  {
    invariant: SIDE_RULES.largerStays,
    fault: "the smaller side wins after a healing",
    file: "packages/membership/src/sides/rivals.ts",
    edits: [["one.members > other.members", "one.members < other.members"]],
  },
  {
    invariant: SIDE_RULES.oneCluster,
    fault: "two clusters that meet both stay",
    file: "packages/membership/src/sides/rivals.ts",
    edits: [['return isLarger(this.side(now), theirs) ? "won" : "lost";', 'return "open";']],
  },
  {
    invariant: SIDE_RULES.inTime,
    fault: "a side waits for a member whose process has ended",
    file: "packages/membership/src/downing/lease-majority.ts",
    edits: [["hasEnded || member.upNumber === 0 ? Infinity", "member.upNumber === 0 ? Infinity"]],
  },
  {
    invariant: SIDE_RULES.joinsInTime,
    fault: "a joining node restarts the wait for a stable view",
    file: "packages/membership/src/downing/downing-watch.ts",
    edits: [['if (member.upNumber > 0 && member.status !== "removed") this', 'if (member.status !== "removed") this']],
  },
  {
    invariant: SIDE_RULES.links,
    fault: "no end of a broken link is downed",
    file: "packages/membership/src/downing/link-arbiter.ts",
    edits: [["if (due.length === 0) return undefined;", "if (due.length >= 0) return undefined;"]],
  },
];

/** The faults that the invariants of the scenarios with sides have to detect. */
export const SIDE_MUTANTS = FAULTS.map((mutant): Mutant => ({ ...mutant, sides: true }));
