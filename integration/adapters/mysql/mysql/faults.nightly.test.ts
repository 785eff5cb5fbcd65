import { it } from "vitest";
import { faultMatrix } from "../../../harness/registries/fault-matrix.ts";
import { mysql } from "../programs.ts";
import { mysqlRegistry } from "../registry.ts";

if (mysql) faultMatrix(mysqlRegistry(mysql));
else it.skip("MySQL, when something fails");
