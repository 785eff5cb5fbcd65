import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { etcdConformance } from "./conformance.ts";
import { etcdNew } from "./versions.ts";

await etcdConformance(runner, await etcdNew());
