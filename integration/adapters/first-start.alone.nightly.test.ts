import { existsSync } from "node:fs";
import { join } from "node:path";
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { consulBackend } from "@rollcall/consul";
import type { Backend } from "@rollcall/core/backend";
import { entities } from "@rollcall/entities";
import { etcdBackend } from "@rollcall/etcd";
import { mongodbBackend } from "@rollcall/mongodb";
import { mysqlBackend } from "@rollcall/mysql";
import { postgresBackend } from "@rollcall/postgres";
import { sqliteBackend } from "@rollcall/sqlite";
import { expect, it, onTestFinished, vi } from "vitest";
import { isOfBusyMachine } from "../harness/busy-machine.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { freePort } from "../harness/ports.ts";
import { MongodbServer, ROOT } from "../harness/servers/mongodb.ts";
import { MysqlServer } from "../harness/servers/mysql.ts";
import { PostgresServer } from "../harness/servers/postgres.ts";
import { mongodb } from "./mongodb/programs.ts";
import { mariadb } from "./mysql/programs.ts";
import { postgres } from "./postgres/programs.ts";

const PATIENTLY = { timeout: 30_000 };
const NOT_UP = "this node is not up yet";

class Show extends DistributedActor.with("hold") {
  hold(): void {
    this.context.storage.set("A1", "ada");
  }
}

const changed = (url: string, parts: Partial<URL>) => Object.assign(new URL(url), parts).href;

async function start(backend: Backend, client = false) {
  const [warnings, others]: [string[], string[]] = [[], []];
  const warn = (_: object, message: string) => {
    if (message.includes(NOT_UP) || !isOfBusyMachine(message)) warnings.push(message);
  };
  const system = await ClusterSystem.start("booking", (settings) => {
    Object.assign(settings, { backend, client });
    Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
    settings.logger = { ...quietLogger, warn, error: warn, debug: (_, message) => void others.push(message) };
  });
  const store = !["consul", "etcd"].includes(backend.name);
  const shows = client
    ? entities(system).proxy("show", Show)
    : entities(system).host("show", { actor: Show, ...(store && { store }) });
  const hold = () => system.cluster.joined().then(() => shows.get("premiere").hold());
  return Object.assign(system, { hold, others, warnings });
}

async function expectOneWarning(backend: Backend, about: RegExp): Promise<void> {
  await using node = await start(backend);
  await expect.poll(() => [...node.warnings, ...node.others], PATIENTLY).toContain(NOT_UP);
  expect(node.warnings).toEqual([expect.stringMatching(about)]);
}

/** A client comes first, and leaves the tables to the server. */
async function expectFirstStart(backend: Backend, database: string, beforeServer = () => {}): Promise<void> {
  using emitWarning = vi.spyOn(process, "emitWarning");
  await using client = await start(backend, true);
  await expect.poll(() => client.warnings, PATIENTLY).toEqual([expect.stringContaining("Start a server first")]);
  beforeServer();
  await using server = await start(backend);
  await server.hold();
  await client.hold();
  // A busy machine, and the settings of a server for tests, cause other warnings.
  expect(server.warnings.filter((line) => line.includes("created"))).toEqual([expect.stringContaining(database)]);
  expect(emitWarning).not.toHaveBeenCalled();
}

it.skipIf(!postgres)("a first start on PostgreSQL logs one line, whether its options are right or wrong", async () => {
  await using server = await PostgresServer.start(postgres as NonNullable<typeof postgres>);
  const url = server.url();
  await expectFirstStart(postgresBackend({ url }), 'database "postgres"');
  await Promise.all([
    expectOneWarning(postgresBackend({ url: changed(url, { pathname: "bookng" }) }), /"bookng" does not exist/),
    expectOneWarning(postgresBackend({ url: changed(url, { password: "wrong" }) }), /Check user and password/),
    expectOneWarning(postgresBackend({ url, schema: "stagng" }), /"stagng" does not exist. Create the schema/),
  ]);
});

it.skipIf(!mariadb)("a first start on MariaDB logs one line, whether its options are right or wrong", async () => {
  await using server = await MysqlServer.start(mariadb as NonNullable<typeof mariadb>);
  const url = server.url();
  await expectFirstStart(mysqlBackend({ url }), 'database "shop"');
  await Promise.all([
    expectOneWarning(mysqlBackend({ url: changed(url, { pathname: "bookng" }) }), /bookng.*Correct the database/),
    expectOneWarning(mysqlBackend({ url: changed(url, { password: "wrong" }) }), /Check user and password/),
  ]);
});

it.skipIf(!mongodb)("a first start on MongoDB logs one line, whether its options are right or wrong", async () => {
  await using server = await MongodbServer.start(mongodb as NonNullable<typeof mongodb>, { accounts: true });
  const url = `mongodb://${ROOT.name}:${ROOT.secret}@${server.address}/shop?authSource=admin`;
  await expectFirstStart(mongodbBackend({ url }), 'database "shop"');
  await expectOneWarning(mongodbBackend({ url: changed(url, { password: "wrong" }) }), /the password/);
});

it("a first start on SQLite logs one line, whether its path is right or wrong", async () => {
  const path = join(temporaryFolder("first-start", onTestFinished), "booking.db");
  await expectFirstStart(sqliteBackend({ path }), path, () => expect(existsSync(path)).toBe(false));
  await expectOneWarning(sqliteBackend({ path: join(path, "inner.db") }), /inner.db cannot be opened/);
});

it("a start with a wrong port logs one line that names the address", async () => {
  const address = `127.0.0.1:${await freePort()}`;
  const backends = [
    postgresBackend({ url: `postgres://ada@${address}/shop` }),
    mysqlBackend({ url: `mysql://ada@${address}/shop` }),
    mongodbBackend({ url: `mongodb://${address}/shop` }),
    consulBackend({ url: `http://${address}` }),
    etcdBackend({ url: `http://${address}` }),
  ];
  await Promise.all(backends.map((backend) => expectOneWarning(backend, new RegExp(address))));
});
