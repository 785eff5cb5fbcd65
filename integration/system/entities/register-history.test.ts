import { expect, it } from "vitest";
import { findViolations, type Write, type Written } from "./support/register-history.ts";

function write(at: number, value: string, written: Partial<Written> | undefined): Write {
  const answer = { instance: "1", node: "a", number: at, previous: undefined, at, ...written };
  const outcome = written === undefined ? { failed: "NODE_DOWN" } : { written: answer };
  return { key: "k", value, sentAt: at, endedAt: at, ...outcome };
}

it("the history of a register that moves, and loses an answer, is accepted", () => {
  const moved = { instance: "2", node: "b" };
  const writes = [write(1, "x", {}), write(2, "y", { previous: "x", ...moved }), write(3, "z", undefined)];
  expect(findViolations([...writes, write(4, "w", { previous: "z", ...moved })])).toEqual([]);
});

it("a lost write, a second instance and a forgotten value are reported", () => {
  const first = write(1, "x", {});
  const second = write(2, "y", { previous: "x" });
  const lost = write(3, "z", { previous: "x", instance: "2", number: 2 });
  expect(findViolations([first, second, lost])).toEqual(["k: z replaced x, but y was the last value"]);
  const back = write(4, "w", { previous: "z", number: 3 });
  expect(findViolations([first, second, lost, back])).toContain("k: 1 wrote w after another instance had written");
  const forgotten = write(2, "y", { number: 1, instance: "2", node: "b" });
  expect(findViolations([first, forgotten])).toHaveLength(1);
  expect(findViolations([first, forgotten], (node) => node === "a")).toEqual([]);
});

it("a value that moved away from a node before that was lost is accepted", () => {
  const moved = write(2, "y", { previous: "x", instance: "2", node: "b" });
  expect(findViolations([write(1, "x", {}), moved], (node) => node === "a")).toEqual([]);
  const unknown = write(2, "y", { previous: "?", instance: "2", node: "b" });
  expect(findViolations([write(1, "x", {}), unknown], (node) => node === "a")).toHaveLength(1);
});
