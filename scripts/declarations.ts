/**
 * Keeps new members of the classes that only deprecated exports expose out of the declarations. See
 * docs/decisions/0020-what-a-release-has-declared-stays.md.
 *
 * Run it after actors is compiled, and before its dependents are. They then check the published declarations, and not
 * the mix of complete and reduced files that an incremental build leaves.
 */
import { join } from "node:path";
import frozen from "./lib/frozen-classes.json" with { type: "json" };
import { freezeClasses } from "./lib/frozen-classes.ts";
import { REPOSITORY } from "./lib/workspace.ts";

freezeClasses(join(REPOSITORY, "packages/actors"), frozen);
