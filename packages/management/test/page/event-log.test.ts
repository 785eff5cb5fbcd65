import { expect, it } from "vitest";
import type { PastChange } from "../../src/findings/history.js";
import { EventLog } from "../../src/page/client/view/event-log.js";

const [A, B, B_AGAIN] = ["shop@10.0.0.1:7337#a", "shop@10.0.0.2:7337#b", "shop@10.0.0.2:7337#c"] as const;
const snapshot = { kind: "snapshot", self: A, converged: true, members: [] } as const;
const linesOf = (log: EventLog) => log.entries.map(({ text }) => text);

it("the log is filled with what happened before it was connected, and again after a loss of the connection", () => {
  const log = new EventLog();
  const history: PastChange[] = [
    { at: 2_000, node: A, change: "leading" },
    { at: 1_000, node: A, change: "up" },
  ];
  log.add({ ...snapshot, at: 10_000 });
  log.fill(history);
  log.add({ kind: "leadership", from: A, to: B, at: 20_000 });
  expect(linesOf(log)).toEqual(["10.0.0.2:7337 leads", "10.0.0.1:7337 leads", "10.0.0.1:7337 is up"]);
  expect([log.leaderSince(A), log.leaderSince(B)]).toEqual([undefined, 20_000]);

  log.add({ ...snapshot, at: 60_000 });
  // Another node has seen the last change a little later.
  log.fill([{ at: 40_000, node: A, change: "leading" }, { at: 20_100, node: B, change: "leading" }, ...history]);
  expect(linesOf(log).slice(0, 2)).toEqual(["10.0.0.1:7337 leads", "10.0.0.2:7337 leads"]);
  expect(log.entries).toHaveLength(4);
  expect(log.leaderSince(A)).toBe(40_000);
});

it("the log tells a restarted process from its former one at the same address", () => {
  const log = new EventLog();
  log.add({ ...snapshot, at: 10_000 });
  log.fill([
    { at: 5_000, node: B, change: "removed" },
    { at: 4_000, node: B_AGAIN, change: "up" },
    { at: 3_000, node: B_AGAIN, change: "joining" },
    { at: 2_000, node: B, change: "down" },
    { at: 1_000, node: B, change: "joining" },
  ]);
  expect(linesOf(log)).toEqual([
    "The former process of 10.0.0.2:7337 has been removed",
    "10.0.0.2:7337 is up",
    "10.0.0.2:7337 joins",
    "10.0.0.2:7337 is down",
    "10.0.0.2:7337 joins",
  ]);
});

it("the log shows a leave as such, and only a loss as bad", () => {
  const log = new EventLog();
  log.fill(
    [
      { at: 4_000, node: B, change: "down", cause: "ended" },
      { at: 2_000, node: A, change: "removed" },
      { at: 1_000, node: A, change: "down", cause: "left" },
    ],
    true,
  );
  expect(log.entries).toMatchObject([
    { text: "10.0.0.2:7337 is down", isBad: true },
    { text: "10.0.0.1:7337 has left", isBad: false },
  ]);
});
