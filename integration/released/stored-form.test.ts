import { join } from "node:path";
import type * as Cluster from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type * as Entities from "@rollcall/entities";
import { describe, it } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { type Cleanup, temporaryFolder } from "../harness/cleanup.ts";
import { findMariaDb } from "../harness/servers/install/mysql.ts";
import { findMongodb, MongodbServer } from "../harness/servers/mongodb.ts";
import { MysqlServer } from "../harness/servers/mysql.ts";
import { findPostgres, PostgresServer } from "../harness/servers/postgres.ts";
import { FOURTH_RELEASE, RELEASES } from "./releases.ts";
import { load } from "./support/mixed-world.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const postgres = await findServer("postgres", findPostgres);
const mariadb = await findServer("mariadb", findMariaDb);
const mongodb = await findServer("mongodb", findMongodb);

/** By adapter: creates an empty database, and returns the options of its backend. Undefined without the server. */
const DATABASES: Readonly<Record<string, ((onEnd: Cleanup) => Promise<object>) | undefined>> = {
  sqlite: async (onEnd) => ({ path: join(temporaryFolder("released", onEnd), "orders.db") }),
  postgres: postgres && (async (onEnd) => ({ url: kept(await PostgresServer.start(postgres), onEnd).url() })),
  mysql: mariadb && (async (onEnd) => ({ url: kept(await MysqlServer.start(mariadb), onEnd).url() })),
  mongodb:
    mongodb &&
    (async (onEnd) => ({ url: `mongodb://${kept(await MongodbServer.start(mongodb), onEnd).address}/shop` })),
};

const KEY = "Zoë/1";
const VALUE = { at: new Date(1e12), big: 2n ** 70n, tags: new Set(["ü"]), prices: new Map([[1, 0.5]]) };

function kept<Server extends AsyncDisposable>(server: Server, onEnd: Cleanup): Server {
  onEnd(async () => await server[Symbol.asyncDispose]());
  return server;
}

/** Runs a node that waits for the alarm of the previous one, and stores a value and an alarm. @returns what it found */
async function takeTurn(packages: Packages, adapter: string, options: object, turn: number) {
  const { ClusterSystem } = load<typeof Cluster>(packages, "@rollcall/cluster");
  const { DistributedActor } = load<typeof Actors>(packages, "@rollcall/cluster/actors");
  const { entities } = load<typeof Entities>(packages, "@rollcall/entities");
  type Factories = Record<string, (options: object) => Cluster.ClusterSettings["backend"]>;
  const woken = Promise.withResolvers<void>();

  class Diary extends DistributedActor.with("write") {
    write() {
      const { fence, storage } = this.context;
      const values = storage.names().map((name) => storage.get(name));
      storage.set(`turn-${turn}`, VALUE);
      this.#remind(`turn-${turn + 1}`);
      return { fence, values };
    }

    onAlarm(name: string): void {
      if (name === `turn-${turn}`) woken.resolve();
      else this.#remind(name);
    }

    #remind(name: string): void {
      this.context.storage.setAlarm(name, this.context.now() + 200);
    }
  }

  await using system = await ClusterSystem.start("orders", (settings) => {
    settings.node.host = "127.0.0.1";
    settings.node.port = 0;
    settings.backend = load<Factories>(packages, `@rollcall/${adapter}`)[`${adapter}Backend`]?.(options);
    settings.actors.callTimeoutMs = 60_000;
  });
  const diaries = entities(system).host("diary", { actor: Diary, store: true });
  if (turn > 0) await woken.promise;
  const keys: string[] = [];
  for await (const key of diaries.keys()) keys.push(key);
  return { keys, ...(await diaries.get(KEY).write()) };
}

for (const commit of RELEASES.slice(RELEASES.indexOf(FOURTH_RELEASE))) {
  const release = await findRelease(commit);

  describe(`a database that release ${commit} has created`, () => {
    for (const [adapter, create] of Object.entries(DATABASES)) {
      it.skipIf(!create).concurrent(
        `keeps its keys, values, alarms and fences in an upgrade and a rollback, with ${adapter}Backend`,
        async ({ expect, onTestFinished }) => {
          const options = (await create?.(onTestFinished)) ?? {};
          let lastFence = 0;
          for (const [turn, packages] of [release, TODAY, release].entries()) {
            const { fence, ...found } = await takeTurn(packages, adapter, options, turn);
            expect(found).toEqual({ keys: turn === 0 ? [] : [KEY], values: Array(turn).fill(VALUE) });
            expect(fence).toBeGreaterThan(lastFence);
            lastFence = fence;
          }
        },
      );
    }
  });
}
