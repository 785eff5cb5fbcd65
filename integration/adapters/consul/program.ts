import { findServer } from "../../../scripts/lib/server-report.ts";
import { findConsul } from "../../harness/servers/consul.ts";

/** Undefined if Consul is not available. Its tests are then skipped. */
export const consul = await findServer("consul", findConsul);
