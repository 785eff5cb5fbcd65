import { mysql } from "../programs.ts";
import { discoverySuite } from "../suites.ts";

await discoverySuite(mysql);
