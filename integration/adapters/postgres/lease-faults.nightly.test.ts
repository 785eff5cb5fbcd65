import { postgresLease } from "@rollcall/postgres";
import { it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { ADMIN, PostgresServer } from "../../harness/servers/postgres.ts";
import { type LeaseServer, leaseFaults } from "../../system/leases/lease-faults.ts";
import { PostgresPeers } from "./postgres-peers.ts";
import { postgres } from "./programs.ts";

async function start(onEnd: Cleanup): Promise<LeaseServer> {
  if (!postgres) throw new Error("PostgreSQL is not available.");
  const server = await PostgresServer.start(postgres);
  onEnd(() => server[Symbol.asyncDispose]());
  return {
    port: server.port,
    process: server,
    lease: ({ port, ...options }) => postgresLease({ url: server.url(ADMIN, port), ...options }),
    async forget(service, key) {
      await using peers = await PostgresPeers.open(server.url());
      await peers.run("DELETE FROM rollcall_lease WHERE service = $1 AND key = $2", [service, key]);
    },
  };
}

if (postgres) leaseFaults("PostgreSQL", start);
else it.skip("PostgreSQL: leases, when something fails");
