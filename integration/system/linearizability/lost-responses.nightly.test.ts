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
import { payTwice, Wallet } from "./programs/wallet.ts";
import { check, type History, type Operation } from "./support/checker.ts";
import type { Row } from "./support/database.ts";
import { nextWallet, now } from "./support/protocol.ts";
import { auditWallets, isPage } from "./support/wallet-audit.ts";

const porcupine = await findServer("porcupine", findPorcupine);

const WALLETS = ["wallet-0", "wallet-1", "wallet-2"];
const OF_WALLETS = ["shop/wallet", "shop/wallet~pages"];
const UNRELIABLE = ["shop/list", ...OF_WALLETS];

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

/** Loses a tenth of the commits of entities and pages, and the responses of another tenth. A third tenth arrive late. */
function unreliable(store: Store, random: Random, faults: Set<string>): Store {
  const late: (() => Promise<unknown>)[] = [];
  const commit: Store["commit"] = async (writes, request) => {
    const apply = () => store.commit(writes, request);
    if (!UNRELIABLE.includes(`${writes[0]?.collection}`)) return await apply();
    if (random() < 0.5) await late.shift()?.();
    const fault = Math.floor(10 * random());
    if (fault > 2) return await apply();
    for (const { collection } of writes) if (UNRELIABLE.includes(collection)) faults.add(`${fault} in ${collection}`);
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
  const lists = entities(system).host("list", { actor: List, store });
  return { system, lists, wallets: entities(system).host("wallet", { actor: Wallet, store }) };
}

async function readWallets(store: Store): Promise<Row[]> {
  const rows: Row[] = [];
  for (const collection of OF_WALLETS) {
    const ids = (await store.keys({ collection, from: "", limit: 1_000 })).map((key) => ({ collection, key }));
    const states = await store.peek?.(ids);
    for (const [at, id] of ids.entries()) {
      const state = states?.[at] ?? null;
      rows.push({ ...id, state, values: JSON.parse(state ?? "{}").values ?? {}, pending: [] });
    }
  }
  return rows;
}

for (const [name, open] of Object.entries(DATABASES)) {
  it.skipIf(!open || !porcupine)(
    `lost and repeated commits on ${name} fail no call, and stay linearizable`,
    async () => {
      const database = (await open?.()) as DefinedStore;
      onTestFinished(async () => await database[Symbol.asyncDispose]());
      const [random, faults] = [seededRandom(1), new Set<string>()];
      const store = unreliable(database, random, faults);
      const first = await startNode(store);
      const nodes = [first, await startNode(store, first.system)];

      const play = async (key: string): Promise<History> => {
        const operations: Operation[] = [];
        const isWallet = WALLETS.includes(key);
        const callers = nodes.map(async ({ lists, wallets }, caller) => {
          for (let count = 0; count < (isWallet ? 40 : 75); count++) {
            const [list, wallet, value, calledAt] = [lists.get(key), wallets.get(key), `${caller}-${count}`, now()];
            const method = random() < 0.3 ? "read" : "append";
            const alarmInMs = count % 5 === 0 ? 3_600_000 : undefined;
            const read = () => (isWallet ? wallet : list).read();
            const append = () => (isWallet ? payTwice(wallet, value, nextWallet(key)) : list.append(value, alarmInMs));
            const result = method === "read" ? { values: await read() } : { number: await append() };
            operations.push({ method, value, calledAt, response: { ...result, at: now() } });
          }
        });
        await Promise.all(callers);
        const [state] = (await database.peek?.([{ collection: isWallet ? "shop/wallet" : "shop/list", key }])) ?? [];
        const { entries: values } = JSON.parse(`${state}`).values;
        operations.push({ method: "read", calledAt: now(), response: { values, at: now() } });
        return { key, model: "list", operations };
      };

      const verdicts = await check(porcupine as Program, await Promise.all([..."abcdefgh", ...WALLETS].map(play)));
      expect(verdicts.map(({ result }) => result)).toEqual(Array(11).fill("linearizable"));
      expect(faults.size).toBe(3 * UNRELIABLE.length);

      // Dead pages stay for up to ten seconds.
      await expect
        .poll(async () => auditWallets(await readWallets(database)), { interval: 500 })
        .toEqual({ wrongSum: [], wrongSends: [], wrongLedgers: [], leftPages: [] });
      expect((await readWallets(database)).filter(isPage).length).toBeGreaterThan(30);
    },
  );
}
