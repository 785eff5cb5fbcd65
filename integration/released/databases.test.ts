import { FIFTH_RELEASE, releasesSince } from "./releases.ts";
import { turnsOnDatabases } from "./suites/databases.ts";

// The records are the same in each database. stored-form.test.ts opens the tables of the other databases.
for (const commit of releasesSince(FIFTH_RELEASE)) await turnsOnDatabases(commit, ["sqlite"]);
