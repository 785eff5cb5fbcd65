import { turnsOnDatabases } from "./suites/databases.ts";

// The records are the same in each database, so the other databases run at night.
await turnsOnDatabases(["sqlite"]);
