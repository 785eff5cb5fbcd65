import { join } from "node:path";
import { ClusterSystem } from "@rollcall/cluster";
import { DiscoveryError, type Random } from "@rollcall/core";
import type { DefinedStore, Store } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { mongodbStore } from "@rollcall/mongodb";
import { mysqlStore } from "@rollcall/mysql";
import { postgresStore } from "@rollcall/postgres";
import { sqliteStore } from "@rollcall/sqlite";
import { seededRandom } from "@rollcall/testkit";
import { expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { mongodb } from "../../adapters/mongodb/programs.ts";
import { mongodbRegistry } from "../../adapters/mongodb/registry.ts";
import { mariadb } from "../../adapters/mysql/programs.ts";
import { mysqlRegistry } from "../../adapters/mysql/registry.ts";
import { postgres } from "../../adapters/postgres/programs.ts";
import { postgresRegistry } from "../../adapters/postgres/registry.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import type { Registry } from "../../harness/registries/registry.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { findPorcupine } from "../../harness/servers/install/porcupine.ts";
import { List } from "./programs/stored-actors.ts";
import { check, type History, type Operation } from "./support/checker.ts";
import { now } from "./support/protocol.ts";

const porcupine = await findServer("porcupine", findPorcupine);

type Login = { url: string; password: string };

const on = (registry: Registry, create: (login: Login) => DefinedStore) => async () => {
  const server = await registry.start({});
  onTestFinished(() => server[Symbol.asyncDispose]());
  const { password, url } = server.options("shop", { port: server.port }) as Login;
  return create({ url, password });
};

const DATABASES = {
  PostgreSQL: postgres && on(postgresRegistry(postgres), postgresStore),
  MariaDB: mariadb && on(mysqlRegistry(mariadb), mysqlStore),
  MongoDB: mongodb && on(mongodbRegistry(mongodb), mongodbStore),
  SQLite: async () => sqliteStore({ path: join(temporaryFolder("lost", onTestFinished), "shop.db") }),
};

/** Loses a tenth of the commits of entities, and the responses of another tenth. A third tenth arrive late. */
function unreliable(store: Store, random: Random, faults: number[]): Store {
  const late: (() => Promise<unknown>)[] = [];
  const commit: Store["commit"] = async (writes, request) => {
    const apply = () => store.commit(writes, request);
    if (writes[0]?.collection !== "shop/list") return await apply();
    if (random() < 0.5) await late.shift()?.();
    const fault = Math.floor(10 * random());
    if (fault > 2) return await apply();
    faults.push(fault);
    if (fault === 1) await apply();
    if (fault === 2) late.push(apply);
    throw new DiscoveryError("UNAVAILABLE", "the connection was reset");
  };
  return { ...store, commit };
}

async function startNode(store: Store, first?: ClusterSystem) {
  const system = await ClusterSystem.start("shop", (settings) => {
    settings.node.host = "127.0.0.1";
    settings.node.port = 0;
    settings.leadership.minimumMembers = first === undefined ? 1 : 2;
    settings.actors.callTimeoutMs = 60_000;
    settings.logger = { debug() {}, info() {}, warn() {}, error() {} };
  });
  onTestFinished(() => system.shutdown());
  if (first !== undefined) await system.cluster.join(first.cluster.self.address);
  await system.cluster.joined();
  return { system, lists: entities(system).host("list", { actor: List, store }) };
}

for (const [name, open] of Object.entries(DATABASES)) {
  it.skipIf(!open || !porcupine)(
    `lost and repeated commits on ${name} fail no call, and stay linearizable`,
    async () => {
      const database = (await open?.()) as DefinedStore;
      onTestFinished(async () => await database[Symbol.asyncDispose]());
      const [random, faults] = [seededRandom(1), [] as number[]];
      const store = unreliable(database, random, faults);
      const first = await startNode(store);
      const nodes = [first, await startNode(store, first.system)];

      const play = async (key: string): Promise<History> => {
        const operations: Operation[] = [];
        const callers = nodes.map(async ({ lists }, caller) => {
          for (let count = 0; count < 75; count++) {
            const [list, value, calledAt] = [lists.get(key), `${caller}-${count}`, now()];
            const method = random() < 0.3 ? "read" : "append";
            const alarmInMs = count % 5 === 0 ? 3_600_000 : undefined;
            const result =
              method === "read" ? { values: await list.read() } : { number: await list.append(value, alarmInMs) };
            operations.push({ method, value, calledAt, response: { ...result, at: now() } });
          }
        });
        await Promise.all(callers);
        const [state] = (await database.peek?.([{ collection: "shop/list", key }])) ?? [];
        const { entries: values } = JSON.parse(`${state}`).values;
        operations.push({ method: "read", calledAt: now(), response: { values, at: now() } });
        return { key, model: "list", operations };
      };

      const verdicts = await check(porcupine as Program, await Promise.all([..."abcdefgh"].map(play)));
      expect(verdicts.map(({ result }) => result)).toEqual(Array(8).fill("linearizable"));
      expect(new Set(faults).size).toBe(3);
    },
  );
}
