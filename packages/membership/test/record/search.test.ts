import { expect, it } from "vitest";
import { QUICK_FAMILIES, VIOLATED_FAMILIES } from "./support/bounds.js";
import { search } from "./support/search.js";
import { testFamilies } from "./support/search-tests.js";

testFamilies(QUICK_FAMILIES);

it.each(VIOLATED_FAMILIES)(
  "a claim can outlive the lease of the formation, so two instances run in: $name",
  (family) => {
    expect(search(family).violation).toMatch(/n runs instances in the place of ., which has not stopped/);
  },
);
