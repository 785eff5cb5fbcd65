import { it } from "vitest";
import { wholeSystem } from "../../../harness/registries/whole-system.ts";
import { mysql } from "../programs.ts";
import { mysqlRegistry } from "../registry.ts";

if (mysql) wholeSystem(mysqlRegistry(mysql));
else it.skip("a cluster that knows only MySQL");
