import { expect, it } from "vitest";
import { IdSet } from "../../src/store/records/id-set.js";

it("a set of ids that has grown several times has each id that was added, and no other", () => {
  const idsOf = (collection: string) => Array.from({ length: 5_000 }, (_, at) => ({ collection, key: `${at}` }));
  const [added, others] = [idsOf("shop/cart"), idsOf("shop/wallet")];
  const set = new IdSet();
  expect(added.filter((id) => !set.add(id))).toEqual([]);
  expect(added.filter((id) => !set.has(id) || set.add(id))).toEqual([]);
  expect(others.filter((id) => set.has(id))).toEqual([]);
});
