/** Searches the family of histories that the argument names, and prints the result as JSON. Bundled with a fault. */
import { FAMILIES } from "../../../../packages/membership/test/record/support/bounds.ts";
import { search } from "../../../../packages/membership/test/record/support/search.ts";

const family = FAMILIES.find(({ name }) => name === process.argv[2]);
if (family === undefined) throw new Error(`no family of histories has the name "${process.argv[2]}"`);
console.log(JSON.stringify(search(family)));
