import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { natsConformance } from "./conformance.ts";
import { newNats } from "./versions.ts";

await natsConformance(runner, newNats);
