import { turnsOnDatabases } from "./suites/databases.ts";
import { DATABASES } from "./support/databases.ts";

await turnsOnDatabases(Object.keys(DATABASES).filter((adapter) => adapter !== "sqlite"));
