import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { consulConformance } from "./conformance.ts";

consulConformance(runner, "consul with ACLs");
