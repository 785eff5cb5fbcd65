import { FIFTH_RELEASE, releasesSince } from "./releases.ts";
import { turnsOnDatabases } from "./suites/databases.ts";
import { DATABASES } from "./support/databases.ts";

const SERVERS = Object.keys(DATABASES).filter((adapter) => adapter !== "sqlite");

for (const commit of releasesSince(FIFTH_RELEASE)) await turnsOnDatabases(commit, SERVERS);
