import { expect, it } from "vitest";
import { replacementsOf } from "../../../src/storage/gate/list-json.js";
import { sized } from "../../../src/storage/gate/section-values.js";
import { emptyList, replacedAt } from "../../../src/storage/lists/list-head.js";

it("a replacement copies no earlier ones, and does not show in other heads", () => {
  const first = replacedAt(emptyList("a", 10), 1, sized("first"));
  const undone = replacedAt(first, 2, sized("undone"));
  const next = replacedAt(first, 3, sized("next"));
  expect(undone.replaced?.log).toBe(first.replaced?.log);
  const positions = [first, undone, next].map((head) => replacementsOf(head).map(([position]) => position));
  expect(positions).toEqual([[1], [1, 2], [1, 3]]);
});
