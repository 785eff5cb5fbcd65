import { QUICK_FAMILIES } from "./support/bounds.js";
import { testFamilies } from "./support/search-tests.js";

testFamilies(QUICK_FAMILIES);
