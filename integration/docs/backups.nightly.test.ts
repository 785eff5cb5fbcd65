import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../harness/cleanup.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { ADMIN, PostgresServer } from "../harness/servers/postgres.ts";
import type { ShopHandlers, ShopSetup } from "./programs/shop-node.ts";
import { follow } from "./support/backup-steps.ts";
import { postgresWithClients as found } from "./support/postgres-clients.ts";

const NODE = join(import.meta.dirname, "programs/shop-node.ts");
const KEYS = ["billing", "注文 🛒", ...Array.from({ length: 30 }, (_, at) => `customer-${at}`)];

/** Two processes. */
async function startShop(store: string, type = "cart") {
  const start = () =>
    startProgram<never, ShopHandlers>(NODE, { setup: { store, type } satisfies ShopSetup, serves: true });
  const [first, second] = [start(), start()];
  await second.ask("join", await first.ask("address"));
  const shop = {
    add: (keys = KEYS) => first.ask("add", keys),
    look: (keys = KEYS) => second.ask("look", keys),
    report: () => first.ask("report"),
    kill: () => Promise.all([first.kill(), second.kill()]),
    stop: () => Promise.all([first.ask("stop"), second.ask("stop")]).then(() => shop.kill()),
    /** Writes until a step has ended, and fails if a write does. @returns the counts before the step */
    async writeDuring(step: () => Promise<void>): Promise<number[]> {
      const before = await shop.add();
      let hasEnded = false;
      const write = async () => {
        while (!hasEnded) await shop.add();
      };
      await Promise.all([write(), step().finally(() => (hasEnded = true))]);
      return before;
    },
  };
  return shop;
}

async function prepare(signal: AbortSignal) {
  const { clientEnv, ...postgres } = found as NonNullable<typeof found>;
  const server = await PostgresServer.start(postgres);
  onTestFinished(() => server[Symbol.asyncDispose]());
  const cwd = temporaryFolder("backups", onTestFinished);
  const env = {
    ...clientEnv,
    PGHOST: "127.0.0.1",
    PGPORT: String(server.port),
    PGDATABASE: "postgres",
    PGUSER: ADMIN.name,
    PGPASSWORD: ADMIN.secret,
    ROLLCALL_STORE: server.url(),
  };
  return {
    url: server.url(),
    path: join(cwd, "data/shop.db"),
    step: (heading: string, store = server.url()) =>
      follow(heading, { cwd, signal, env: { ...env, ROLLCALL_STORE: store } }),
    /** The records of the last export. */
    exported: () => readFileSync(join(cwd, "shop.jsonl"), "utf8").trim().split("\n").slice(1, -1).sort(),
  };
}

type Shop = Awaited<ReturnType<typeof startShop>>;

/** A backup has all writes that were confirmed before it, and none of those after it. */
async function backUp(shop: Shop, step: () => Promise<void>): Promise<(restored: Shop) => Promise<void>> {
  const before = await shop.writeDuring(step);
  const after = await shop.add();
  await shop.add(["later"]);
  return async (restored) => {
    for (const [at, { count, expiresAt }] of (await restored.look()).entries()) {
      expect(count).toBeGreaterThanOrEqual(before[at] as number);
      expect(count).toBeLessThan(after[at] as number);
      expect(expiresAt).toBeDefined();
    }
    expect(await restored.look(["later"])).toEqual([{ count: 0 }]);
  };
}

describe.skipIf(found === undefined)("the steps of the guide on backups", () => {
  it("back up and restore SQLite, and move it to PostgreSQL with all states, alarms and jobs", async ({ signal }) => {
    const { exported, path, step, url } = await prepare(signal);
    let shop = await startShop(path);
    await shop.report();
    const expectBackup = await backUp(shop, () => step("Back up SQLite"));
    await shop.kill();
    await step("Restore SQLite");
    shop = await startShop(path);
    await expectBackup(shop);
    await shop.add();
    const states = await shop.look();
    await shop.stop();

    await expect(step("Export")).rejects.toThrow("Only rollcall store import --create creates the tables");
    await step("Move from SQLite to PostgreSQL");
    const ofSqlite = exported();
    expect(ofSqlite).toHaveLength(KEYS.length + 1);
    await step("Export");
    expect(exported()).toEqual(ofSqlite);
    shop = await startShop(url);
    expect(await shop.look()).toEqual(states);
    expect(await shop.add()).toEqual(states.map(({ count }) => count + 1));
  });

  it("back up and restore PostgreSQL, with its tools and with an export, and rename a type", async ({ signal }) => {
    const { step, url } = await prepare(signal);
    let shop = await startShop(url);
    const expectDump = await backUp(shop, () => step("Back up PostgreSQL"));
    await shop.kill();
    await step("Restore PostgreSQL");
    shop = await startShop(url);
    await expectDump(shop);

    const expectExport = await backUp(shop, () => step("Export"));
    for (const heading of ["Restore an export", "Rename"]) {
      await expect(step(heading)).rejects.toThrow(/the node 127\.0\.0\.1:\d+ uses .* Stop all nodes/);
    }
    await shop.kill();
    await step("Restore an export");
    await step("Rename");
    await expectExport(await startShop(url, "basket"));
  });
});
