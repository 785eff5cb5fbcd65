import { it } from "vitest";
import { wholeSystem } from "../../harness/registries/whole-system.ts";
import { postgres } from "./programs.ts";
import { postgresRegistry } from "./registry.ts";

if (postgres) wholeSystem(postgresRegistry(postgres));
else it.skip("a cluster that knows only PostgreSQL");
