import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { dnsConformance } from "./conformance.ts";
import { bind } from "./name-servers.ts";

await dnsConformance(runner, bind);
