import { consulLease } from "@rollcall/consul";
import { it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { type LeaseServer, leaseFaults } from "../../system/leases/lease-faults.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";

/** Longer than the restart of a server, which elects itself first. */
const TTL_MS = 15_000;

async function start(program: Program, onEnd: Cleanup): Promise<LeaseServer> {
  const server = await ConsulServer.start(program, { remembers: true });
  onEnd(() => server[Symbol.asyncDispose]());
  const client = new ConsulClient(server.url);
  return {
    port: server.port,
    process: server.process,
    lease: ({ port, service }) => consulLease({ url: `http://127.0.0.1:${port}`, service, ttlMs: TTL_MS }),
    forget: async (service, key) => void (await client.ask("DELETE", `kv/rollcall/${service}.leases/${key}`)),
  };
}

if (consul) leaseFaults("Consul", (onEnd) => start(consul as Program, onEnd));
else it.skip("Consul: leases, when something fails");
