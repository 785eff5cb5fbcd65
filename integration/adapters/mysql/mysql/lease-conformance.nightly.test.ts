import { mysql } from "../programs.ts";
import { leaseSuite } from "../suites.ts";

await leaseSuite(mysql);
