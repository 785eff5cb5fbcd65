import { it } from "vitest";
import { wholeSystem } from "../../../harness/registries/whole-system.ts";
import { mariadb } from "../programs.ts";
import { mysqlRegistry } from "../registry.ts";

if (mariadb) wholeSystem(mysqlRegistry(mariadb));
else it.skip("a cluster that knows only MariaDB");
