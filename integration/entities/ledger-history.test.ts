import { expect, it } from "vitest";
import { findDoubleRuns, findLostWrites, findUnwritable, KEYS, type LedgerWrite } from "./support/ledger-history.ts";

function sent(write: string, more: Partial<LedgerWrite> = {}): LedgerWrite {
  return { kind: "write", key: "k", write, sentAt: 0, ...more };
}
const stored = (write: string, total: number, key = "k") => ({ key, total, write });

it("a confirmed write is lost if it was never stored, or if a later write stored the same or a lower total", () => {
  const writes = [sent("a"), sent("b"), sent("c"), sent("d", { failure: "TIMED_OUT" })];
  const history = [stored("a", 1), stored("b", 2), stored("c", 3)];
  expect(findLostWrites(writes, [...history, stored("e", 1, "other")])).toEqual([]);
  expect(findLostWrites(writes, history.slice(0, 2))).toEqual(["c to k"]);
  expect(findLostWrites(writes, [...history, stored("d", 2)])).toEqual(["b to k", "c to k"]);
});

it("a key is not writable if it confirmed no write that was sent in the given time", () => {
  const [first = "", ...others] = KEYS;
  const writes = others.map((key) => sent(key, { key, sentAt: 15 }));
  const failed = sent("b", { key: first, sentAt: 15, failure: "refused" });
  expect(findUnwritable([...writes, sent("a", { key: first, sentAt: 21 }), failed], 10, 20)).toEqual([
    `${first}: refused`,
  ]);
  expect(findUnwritable([...writes, failed, sent("c", { key: first, sentAt: 20 })], 10, 20)).toEqual([]);
});

it("a time of the job that ran twice is reported with its nodes", () => {
  const run = (time: string, host: string) => ({ kind: "run", time, host }) as const;
  expect(findDoubleRuns([run("8:00", "a"), run("8:01", "a"), run("8:01", "b")])).toEqual(["8:01 on a and b"]);
});
