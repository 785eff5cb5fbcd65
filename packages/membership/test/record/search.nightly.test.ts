import { NIGHTLY_FAMILIES } from "./support/bounds.js";
import { testFamilies } from "./support/search-tests.js";

testFamilies(NIGHTLY_FAMILIES);
