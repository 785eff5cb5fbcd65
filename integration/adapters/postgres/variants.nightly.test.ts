import { onlyGroups, runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { postgresStoreConformance } from "./store-conformance.ts";

// The settings and parsers of a pool can affect each statement.
await postgresStoreConformance(runner, "PostgreSQL with the pool of the application");
await postgresStoreConformance(onlyGroups("races", "durability", "failures"), "PostgreSQL through PgBouncer");
