import { join } from "node:path";
import type * as Cluster from "@rollcall/cluster";
import type { Backend } from "@rollcall/core/backend";
import pg from "pg";
import { afterAll } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { type Cleanup, temporaryFolder } from "../../harness/cleanup.ts";
import { findMariaDb } from "../../harness/servers/install/mysql.ts";
import { findMongodb, MongodbServer } from "../../harness/servers/mongodb.ts";
import { MysqlServer } from "../../harness/servers/mysql.ts";
import { findPostgres, PostgresServer } from "../../harness/servers/postgres.ts";
import { load } from "./mixed-world.ts";
import type { Packages } from "./released-packages.ts";

const postgres = await findServer("postgres", findPostgres);
const mariadb = await findServer("mariadb", findMariaDb);
const mongodb = await findServer("mongodb", findMongodb);

/** By adapter: creates an empty database, and returns the options of its backend. Undefined without the server. */
export const DATABASES: Readonly<Record<string, ((onEnd: Cleanup) => Promise<object>) | undefined>> = {
  sqlite: async (onEnd) => ({ path: join(temporaryFolder("released", onEnd), "orders.db") }),
  postgres: postgres && onOneServer(() => PostgresServer.start(postgres), createInPostgres),
  mysql: mariadb && onOneServer(() => MysqlServer.start(mariadb), createInMysql),
  mongodb:
    mongodb &&
    onOneServer(
      () => MongodbServer.start(mongodb),
      async ({ address }) => `mongodb://${address}`,
    ),
};

/**
 * Gives each test a database of its own, on a server that runs from its first use to the end of the test file.
 *
 * @param create creates a database, and returns the URL of the server
 */
function onOneServer<Server extends AsyncDisposable>(
  start: () => Promise<Server>,
  create: (server: Server, name: string) => Promise<string>,
): () => Promise<object> {
  let server: Promise<Server> | undefined;
  let count = 0;
  // A test has reported a failed start.
  afterAll(async () => await (await server?.catch(() => undefined))?.[Symbol.asyncDispose]());
  return async () => {
    const name = `shop_${++count}`;
    server ??= start();
    return { url: new URL(`/${name}`, await create(await server, name)).href };
  };
}

async function createInPostgres(server: PostgresServer, name: string): Promise<string> {
  const client = new pg.Client(server.url());
  await client.connect();
  await client.query(`CREATE DATABASE ${name}`).finally(() => client.end());
  return server.url();
}

async function createInMysql(server: MysqlServer, name: string): Promise<string> {
  await server.run(`CREATE DATABASE ${name}`);
  return server.url();
}

/** Starts a node in this process, with the backend of an adapter in {@link DATABASES}. */
export function startOnDatabase(
  packages: Packages,
  adapter: string,
  options: object,
  logger?: Cluster.Logger,
): Promise<Cluster.ClusterSystem> {
  return load<typeof Cluster>(packages, "@rollcall/cluster").ClusterSystem.start("orders", (settings) => {
    settings.node.host = "127.0.0.1";
    settings.node.port = 0;
    settings.backend = backendOf(packages, adapter, options);
    settings.actors.callTimeoutMs = 60_000;
    // Each release has to read the other's sends and tasks that carry a context.
    settings.actors.interceptors = [{ prepareSend: (context) => void Object.assign(context, { tenant: "Zoë" }) }];
    if (logger !== undefined) settings.logger = logger;
  });
}

export function backendOf(packages: Packages, adapter: string, options: object): Backend {
  const factory = load<Record<string, unknown>>(packages, `@rollcall/${adapter}`)[`${adapter}Backend`];
  return (factory as (options: object) => Backend)(options);
}
