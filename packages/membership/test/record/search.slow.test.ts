import { SLOW_FAMILIES } from "./support/bounds.js";
import { testFamilies } from "./support/search-tests.js";

testFamilies(SLOW_FAMILIES);
