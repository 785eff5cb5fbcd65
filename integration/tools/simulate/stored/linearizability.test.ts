import { describe, expect, it } from "vitest";
import { type Operation, refute, type Value } from "./linearizability.ts";

const at = (beganAt: number, endedAt: number, found?: Value, written?: Value): Operation => {
  return { about: `${beganAt}`, beganAt, endedAt, found, written };
};

describe("the check of linearizability", () => {
  it.each<[string, Operation[]]>([
    ["reads on both sides of a concurrent write", [at(1, 8, null, 1), at(2, 3, null), at(4, 5, 1)]],
    ["writes that end in another order", [at(1, 6, 2, 1), at(2, 5, null, 2), at(7, 8, 1)]],
    ["an unknown write that takes effect late", [at(1, Infinity, undefined, 1), at(2, 3, null), at(4, 5, 1)]],
    ["an unknown deletion", [at(1, 2, null, 1), at(3, Infinity, undefined, null), at(4, 5, 1), at(6, 7, null)]],
    [
      "an unknown write that only another one has found",
      [at(1, Infinity, undefined, 1), at(2, Infinity, 1, 2), at(3, 4, 2)],
    ],
  ])("accepts %s", (_, history) => {
    expect(refute(history)).toBeUndefined();
  });

  it.each<[string, Operation[], string]>([
    ["a read after a confirmed write that misses it", [at(1, 2, null, 1), at(3, 4, null)], "3"],
    ["a value that goes back", [at(1, 9, null, 1), at(2, 3, 1), at(4, 5, null)], "4"],
    ["a value after its deletion", [at(1, 2, null, 1), at(3, 4, 1, null), at(5, 6, 1)], "5"],
    ["two writes that find the same value", [at(1, 3, null, 1), at(2, 4, null, 2)], "2"],
    ["a value from the future", [at(1, 2, 1), at(3, Infinity, undefined, 1)], "1"],
  ])("refuses %s", (_, history, about) => {
    expect(refute(history)?.about).toBe(about);
  });
});
