import { it } from "vitest";
import { faultMatrix } from "../../../harness/registries/fault-matrix.ts";
import { mariadb } from "../programs.ts";
import { mysqlRegistry } from "../registry.ts";

if (mariadb) faultMatrix(mysqlRegistry(mariadb));
else it.skip("MariaDB, when something fails");
