import { expect, it } from "vitest";
import { type Family, historiesOf } from "./bounds.js";
import { search } from "./search.js";

/** One test for each family. Its name has the number of histories, and a failure prints the history as a transcript. */
export function testFamilies(families: readonly Family[]): void {
  for (const family of families) {
    const { length } = [...historiesOf(family)];
    it(`one instance runs, and one cluster remains, in all ${length} histories of: ${family.name}`, () => {
      const { histories, violation } = search(family);
      if (violation !== undefined) expect.fail(violation);
      expect(histories).toBe(length);
    });
  }
}
