import { onlyGroups } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { redisConformance } from "./conformance.ts";
import { valkey } from "./versions.ts";

// These groups use each command of the adapter, and the errors of a login.
await redisConformance(onlyGroups("listings", "credentials", "announcing", "escaping", "replacement"), valkey);
