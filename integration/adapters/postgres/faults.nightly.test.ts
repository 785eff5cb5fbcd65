import { it } from "vitest";
import { faultMatrix } from "../../harness/registries/fault-matrix.ts";
import { postgres } from "./programs.ts";
import { postgresRegistry } from "./registry.ts";

if (postgres) faultMatrix(postgresRegistry(postgres));
else it.skip("PostgreSQL, when something fails");
