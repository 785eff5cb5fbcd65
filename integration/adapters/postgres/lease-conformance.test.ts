import { faultProxy, leaseConformance, type PassOptions } from "@rollcall/conformance";
import { createLeaseTableSql, postgresLease } from "@rollcall/postgres";
import * as vitest from "vitest";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { ADMIN, PostgresServer } from "../../harness/servers/postgres.ts";
import { PostgresPeers } from "./postgres-peers.ts";
import { postgres } from "./programs.ts";

/** Long enough for a busy machine, on which a connection takes seconds. */
const TTL_MS = 12_000;
const GUEST = { name: "guest", secret: "secret-of-guest" };

if (postgres) {
  const server = await PostgresServer.start(postgres);
  const peers = await PostgresPeers.open(server.url());
  await peers.run(`CREATE USER ${GUEST.name} PASSWORD '${GUEST.secret}'`);
  await peers.run(createLeaseTableSql());
  let places = 0;

  leaseConformance(runner, {
    name: "PostgreSQL",
    // The next owner waits for the whole time, which begins when it first asks.
    expiryMs: 2 * TTL_MS,
    open() {
      const service = `c${++places}`;
      const create = async (pass: PassOptions, user: typeof GUEST) => {
        const door = await faultProxy({ port: server.port });
        return { lease: postgresLease(pass({ service, url: server.url(user, door.port), ttlMs: TTL_MS })), door };
      };
      return {
        create: (pass) => create(pass, ADMIN),
        createWithoutRights: (pass) => create(pass, GUEST),
        async forget(key) {
          await peers.run("DELETE FROM rollcall_lease WHERE service = $1 AND key = $2", [service, key]);
        },
        async restart() {
          await server.kill();
          await server.start();
        },
      };
    },
    async dispose() {
      await peers[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
    },
  });
} else vitest.it.skip("PostgreSQL: lease conformance");
