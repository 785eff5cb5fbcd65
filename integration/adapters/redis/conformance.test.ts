import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { redisConformance } from "./conformance.ts";
import { redis } from "./versions.ts";

await redisConformance(runner, redis);
