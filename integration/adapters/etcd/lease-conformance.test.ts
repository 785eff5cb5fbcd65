import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { etcdLeaseConformance } from "./leases.ts";
import { etcdOld } from "./versions.ts";

await etcdLeaseConformance(runner, await etcdOld());
