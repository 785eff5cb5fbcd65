import * as fc from "fast-check";
import { expect, it } from "vitest";
import { changesBetween, KeyCounts } from "../src/listings/list-changes.js";

it("one change in a long list is found as one, even if the item has moved", () => {
  const before = Array.from({ length: 10_000 }, (_, index) => index);
  for (const after of [before.with(5_000, -1), [-1, ...before.toSpliced(5_000, 1)]]) {
    expect(changesBetween(before, after)).toEqual({ taken: [5_000], added: [-1] });
  }
});

it("the counts of keys are those of the latest list, whatever came before", async () => {
  const lists = fc.array(fc.array(fc.nat(30), { maxLength: 200, size: "max" }));
  const property = fc.property(lists, (all) => {
    const counts = new KeyCounts((item: number) => [String(item)]);
    return all.every((list) => {
      counts.set(list);
      const isCounted = (item: number) => counts.of(String(item)) === list.filter((each) => each === item).length;
      return [...new Set(all.flat())].every(isCounted) && counts.areUnique === (new Set(list).size === list.length);
    });
  });
  await fc.assert(property);
});

it.each([
  ["abc", "abc", "", ""],
  ["abc", "xabcy", "", "xy"],
  ["xabcy", "abc", "xy", ""],
  ["abcde", "aebcd", "e", "e"],
  ["abcde", "acdeb", "b", "b"],
])("%s becomes %s without %j and with %j", (before, after, taken, added) => {
  expect(changesBetween([...before], [...after])).toEqual({ taken: [...taken], added: [...added] });
});

it.each([
  [99, 0],
  [100, 1],
])(
  "after %i differences, %i of the unchanged items count as replaced, which limits the searches",
  (count, replaced) => {
    expect(changesBetween([...Array(count).keys(), -1], [-1]).added).toHaveLength(replaced);
  },
);
