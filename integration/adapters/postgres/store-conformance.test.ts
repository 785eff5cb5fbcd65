import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { postgresStoreConformance } from "./store-conformance.ts";

await postgresStoreConformance(runner, "PostgreSQL");
