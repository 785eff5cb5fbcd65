import { join } from "node:path";
import type * as Cluster from "@rollcall/cluster";
import type { Backend } from "@rollcall/core/backend";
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
  postgres: postgres && (async (onEnd) => ({ url: kept(await PostgresServer.start(postgres), onEnd).url() })),
  mysql: mariadb && (async (onEnd) => ({ url: kept(await MysqlServer.start(mariadb), onEnd).url() })),
  mongodb:
    mongodb &&
    (async (onEnd) => ({ url: `mongodb://${kept(await MongodbServer.start(mongodb), onEnd).address}/shop` })),
};

function kept<Server extends AsyncDisposable>(server: Server, onEnd: Cleanup): Server {
  onEnd(async () => await server[Symbol.asyncDispose]());
  return server;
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
    if (logger !== undefined) settings.logger = logger;
  });
}

export function backendOf(packages: Packages, adapter: string, options: object): Backend {
  const factory = load<Record<string, unknown>>(packages, `@rollcall/${adapter}`)[`${adapter}Backend`];
  return (factory as (options: object) => Backend)(options);
}
