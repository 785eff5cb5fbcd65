import { expect, it } from "vitest";
import type { ClusterReport } from "../../src/findings/cluster-report.js";
import type { PastChange } from "../../src/findings/history.js";
import { EventLog } from "../../src/page/client/view/event-log.js";

const [A, B, B_AGAIN, C] = ["shop@a:1#a", "shop@b:1#b", "shop@b:1#c", "shop@c:1#d"] as const;
type Seen = readonly [at: number, node: string, change: PastChange["change"], cause?: PastChange["cause"]];

/** The report of a node at a time, with what it has seen, oldest first. */
function report(node: string, at: number, seen: readonly Seen[], status = "up") {
  const changes = seen.map(([then, node, change, cause]) => ({ agoMs: at - then, node, change, cause })).reverse();
  return { node, at, uptimeMs: at, explanation: { status, changes } };
}

/** The log after these responses, oldest first. */
function logOf(...responses: ReturnType<typeof report>[][]) {
  const log = new EventLog();
  for (const reports of responses) log.read({ reports } as unknown as ClusterReport);
  return { log, lines: log.entries.map(({ text }) => text).reverse() };
}

const FOUNDED: Seen[] = [
  [1_000, A, "leading"],
  [1_001, A, "up"],
];

it("the log has each change once, however often and from whichever member it is read", () => {
  const later: Seen[] = [
    [5_000, C, "unreachable"],
    [5_500, C, "reachable"],
    [5_900, C, "unreachable"],
  ];
  const ofA = [report(A, 6_000, [...FOUNDED, [2_000, B, "up"], ...later])];
  const ofB = [report(B, 7_000, [[2_010, B, "up"], ...later.map(([at, ...rest]): Seen => [at + 20, ...rest])])];
  const { lines, log } = logOf(ofA, ofB, ofA, ofB);
  expect(lines).toEqual([
    "a:1 leads",
    "a:1 is up",
    "b:1 is up",
    "c:1 is unreachable",
    "c:1 is reachable again",
    "c:1 is unreachable",
  ]);
  expect([log.leaderSince(A), log.leaderSince(B)]).toEqual([1_000, undefined]);
});

it("the log leaves out what a node has seen before it was up, and after it has left", () => {
  const arrival: Seen[] = [
    [8_000, C, "joining"],
    [8_100, B, "up"],
    [8_100, B, "leading"],
    [8_100, A, "up"],
    [8_100, A, "leading"],
    [8_200, C, "up"],
  ];
  const departure: Seen[] = [
    [8_500, B, "down", "left"],
    [8_600, C, "leading"],
  ];
  expect(logOf([report(C, 9_000, arrival), report(B, 9_000, departure, "down")]).lines).toEqual([
    "c:1 is up",
    "b:1 has left",
  ]);
});

it("the log keeps no view of the other side once a partition has healed", () => {
  const ofC = report(C, 9_000, [
    [2_000, C, "up"],
    [8_000, A, "unreachable"],
    [8_000, C, "leading"],
  ]);
  const ofA = report(A, 12_000, [...FOUNDED, [8_000, C, "unreachable"], [11_000, C, "reachable"]]);
  expect(logOf([ofC], [ofA]).lines.slice(3)).toEqual(["c:1 is unreachable", "c:1 is reachable again"]);
});

it("the log says where changes may be missing", () => {
  const { lines } = logOf([report(A, 2_000, FOUNDED)], [report(A, 90_000, [[80_000, C, "up"]])]);
  expect(lines.slice(2)).toEqual(["Changes before this time may be missing", "c:1 is up"]);
});

it("the log tells a restarted process from its former one at the same address, and only a loss is bad", () => {
  const seen: Seen[] = [
    [2_000, B, "up"],
    [3_000, B, "down", "ended"],
    [4_000, B_AGAIN, "joining"],
    [5_000, B, "removed"],
    [6_000, B_AGAIN, "down", "left"],
    [7_000, B_AGAIN, "removed"],
  ];
  const { lines, log } = logOf([report(A, 9_000, [...FOUNDED, ...seen])]);
  expect(lines.slice(2)).toEqual([
    "b:1 is up",
    "b:1 is down",
    "b:1 joins",
    "The former process of b:1 has been removed",
    "b:1 has left",
  ]);
  expect(log.entries.filter(({ isBad }) => isBad)).toMatchObject([{ text: "b:1 is down" }]);
});
