import { mysql } from "../programs.ts";
import { storeSuite } from "../suites.ts";

await storeSuite(mysql, "pool");
