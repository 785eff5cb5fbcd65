import { execFile } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { mongodbBackend } from "@rollcall/mongodb";
import { mysqlBackend } from "@rollcall/mysql";
import { postgresBackend } from "@rollcall/postgres";
import { sqliteBackend } from "@rollcall/sqlite";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { postgresWithClients as postgres } from "../docs/support/postgres-clients.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { MongodbServer } from "../harness/servers/mongodb.ts";
import { MysqlServer } from "../harness/servers/mysql.ts";
import { PostgresServer } from "../harness/servers/postgres.ts";
import { mongodb } from "./mongodb/programs.ts";
import { mariadb } from "./mysql/programs.ts";
import { expectCureByRollout, startBank } from "./restored-staging.ts";

function untilTestEnds<Server extends AsyncDisposable>(server: Server): Server {
  onTestFinished(async () => await server[Symbol.asyncDispose]());
  return server;
}

async function runSql(url: string, sql: string): Promise<void> {
  const client = new pg.Client(url);
  await client.connect();
  await client.query(sql).finally(() => client.end());
}

describe.skipIf(!postgres)("a rollout cures staging on PostgreSQL", () => {
  const found = postgres as NonNullable<typeof postgres>;

  it.each([
    ["whole, in one transaction", [], ["--single-transaction"]],
    ["with only the store, statement by statement", ["--table=rollcall_states", "--table=rollcall_alarms"], []],
  ])("after a dump of a running production was restored %s", async (_, tables, flags) => {
    const server = untilTestEnds(await PostgresServer.start(found));
    const url = server.url().replace(/postgres$/, "staging");
    const options = { cwd: temporaryFolder("restores", onTestFinished), env: { ...process.env, ...found.clientEnv } };
    const run = (program: string, ...words: string[]) => promisify(execFile)(program, words, options);
    await runSql(server.url(), "CREATE DATABASE staging");
    const production = await startBank(postgresBackend({ url: server.url() }));
    await production.addToAll(100);
    await run("pg_dump", "--format=custom", "--file=dump", ...tables, server.url());
    const restore = () => run("pg_restore", "--clean", "--if-exists", ...flags, `--dbname=${url}`, "dump");
    await expectCureByRollout(postgresBackend({ url }), restore, 100);
    expect([await production.addToAll(0), [...production.system.cluster.membership].length]).toEqual([[100], 1]);
  });

  it.each([
    "TRUNCATE rollcall_states, rollcall_alarms, rollcall_lease, rollcall",
    "DROP SCHEMA public CASCADE; CREATE SCHEMA public",
  ])("after %s", async (sql) => {
    const url = untilTestEnds(await PostgresServer.start(found)).url();
    await expectCureByRollout(postgresBackend({ url }), () => runSql(url, sql), 0);
  });
});

describe("a rollout cures staging whose database was dropped", () => {
  it.skipIf(!mariadb)("on MariaDB", async () => {
    const server = untilTestEnds(await MysqlServer.start(mariadb as NonNullable<typeof mariadb>));
    const recreate = () => server.run("DROP DATABASE shop; CREATE DATABASE shop");
    await expectCureByRollout(mysqlBackend({ url: server.url() }), recreate, 0);
  });

  it.skipIf(!mongodb)("on MongoDB", async () => {
    const server = untilTestEnds(await MongodbServer.start(mongodb as NonNullable<typeof mongodb>));
    const drop = () => server.client.db("staging").dropDatabase();
    await expectCureByRollout(mongodbBackend({ url: `mongodb://${server.address}/staging` }), drop, 0);
  });

  it.skipIf(process.platform === "win32")("on SQLite", async () => {
    const path = join(temporaryFolder("restores", onTestFinished), "staging.db");
    const remove = () => ["", "-wal", "-shm"].map((ending) => rmSync(path + ending));
    await expectCureByRollout(sqliteBackend({ path }), remove, 0);
  });
});
