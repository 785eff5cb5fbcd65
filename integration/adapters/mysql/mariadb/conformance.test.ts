import { mariadb } from "../programs.ts";
import { discoverySuite } from "../suites.ts";

await discoverySuite(mariadb);
