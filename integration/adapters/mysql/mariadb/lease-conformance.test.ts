import { mariadb } from "../programs.ts";
import { leaseSuite } from "../suites.ts";

await leaseSuite(mariadb);
