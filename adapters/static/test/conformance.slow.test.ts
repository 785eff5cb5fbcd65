import { discoveryConformance } from "@rollcall/conformance";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.js";
import { envHarness, fileHarness, listHarness } from "./harnesses.js";

for (const harness of [fileHarness("lines"), fileHarness("json"), listHarness, envHarness]) {
  discoveryConformance(runner, harness, { print: () => {} });
}
