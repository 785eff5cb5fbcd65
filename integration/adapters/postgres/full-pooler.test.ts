import { postgresBackend } from "@rollcall/postgres";
import { expect, it, onTestFinished } from "vitest";
import { type PgBouncer, type Postgres, PostgresServer, startPgBouncer } from "../../harness/servers/postgres.ts";
import { pgbouncer, postgres } from "./programs.ts";
import { clientOf, outcome } from "./support.ts";

/** PgBouncer's `default_pool_size`. */
const SESSIONS = 20;

it.skipIf(!postgres || !pgbouncer)(
  "a read of the record that waits in a full PgBouncer names the pooler, and the cure",
  async () => {
    const server = await PostgresServer.start(postgres as Postgres);
    onTestFinished(() => server[Symbol.asyncDispose]());
    const pooler = await startPgBouncer(pgbouncer as PgBouncer, server);
    onTestFinished(() => pooler.process[Symbol.asyncDispose]());
    const url = server.url(undefined, pooler.port);
    for (let taken = 0; taken < SESSIONS; taken++) await (await clientOf(url)).query("BEGIN");
    await using parts = postgresBackend({ url }).open({ system: "shop" });
    // On a busy machine, the login can time out first.
    await expect
      .poll(() => outcome(parts.lease?.values?.read("shop/$cluster")))
      .toMatch(/^TIMED_OUT: .*behind a pooler.*a database user of its own/);
  },
);
