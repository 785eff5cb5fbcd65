import { type ConsulDiscoveryOptions, consulLease } from "@rollcall/consul";
import { it } from "vitest";
import { refusalTable } from "../../harness/registries/refusal-table.ts";
import { run } from "../../harness/servers/run.ts";
import { consul } from "./program.ts";
import { consulRegistry, RULES } from "./registry.ts";

/** Without the node for leases, whose refusal is expected. */
const WITH_LEASES = `${RULES} key_prefix "" { policy = "write" } session_prefix "" { policy = "write" }`;

if (consul) {
  const { path } = consul;
  refusalTable<Required<ConsulDiscoveryOptions>>(consulRegistry(consul, "agent", WITH_LEASES), {
    servers: "url",
    lease: ({ service, url, token, timeoutMs }) => consulLease({ service, url, token, timeoutMs, ttlMs: 60_000 }),
    client: ({ url, token }) => run([path, "catalog", "services", `-http-addr=${url}`, `-token=${token}`]),
  });
} else it.skip("consul, when a server refuses");
