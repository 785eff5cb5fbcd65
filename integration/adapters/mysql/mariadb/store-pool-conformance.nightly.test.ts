import { mariadb } from "../programs.ts";
import { storeSuite } from "../suites.ts";

await storeSuite(mariadb, "pool");
