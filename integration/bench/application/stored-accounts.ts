/** Writes and reads the accounts directly in the database, while no node runs. */
import pg from "pg";
import type { Database } from "./databases/database.ts";
import { keyOf, profileAt, type Side, SYSTEM, TYPES, typeOf } from "./shop.ts";

/** The most records that a store takes in one request. */
const PAGE = 1_000;

interface StoredAccounts {
  /** Stores each account with a count of 0. */
  create(database: Database, accounts: readonly number[]): Promise<void>;
  counts(database: Database, accounts: readonly number[]): Promise<number[]>;
}

const rollcall: StoredAccounts = {
  async create(database, accounts) {
    await using store = database.openStore();
    const state = JSON.stringify({ format: 1, migrations: 0, values: { count: 0, profile: profileAt(Date.now()) } });
    for (const ids of pagesOf(accounts)) {
      const claimed = await store.claim(ids);
      // The shard matters only for alarms.
      const writes = ids.map((id, at) => ({ ...id, version: claimed[at]?.version ?? 0, state, alarms: [], shard: 0 }));
      if ((await store.commit(writes)).includes("fenced")) throw new Error("The store has fenced a new account.");
    }
  },

  async counts(database, accounts) {
    await using store = database.openStore();
    const counts: number[] = [];
    for (const ids of pagesOf(accounts)) {
      for (const { state } of await store.claim(ids)) counts.push(JSON.parse(state ?? "{}").values?.count ?? 0);
    }
    return counts;
  },
};

const inTables: StoredAccounts = {
  async create(database, accounts) {
    await using client = await connect(database);
    for (let type = 0; type < TYPES; type++) {
      const [table, keys] = [typeOf(type), accounts.filter((account) => account % TYPES === type).map(keyOf)];
      await client.query(`CREATE TABLE ${table} (key text PRIMARY KEY, count int, profile json)`);
      await client.query(`INSERT INTO ${table} SELECT unnest($1::text[]), 0, $2`, [keys, profileAt(Date.now())]);
    }
  },

  async counts(database, accounts) {
    await using client = await connect(database);
    const selects = Array.from(
      { length: TYPES },
      (_, type) => `SELECT key, count FROM ${typeOf(type)} WHERE count > 0`,
    );
    const { rows } = await client.query<{ key: string; count: number }>(selects.join(" UNION ALL "));
    const counts = new Map(rows.map(({ count, key }) => [key, count]));
    return accounts.map((account) => counts.get(keyOf(account)) ?? 0);
  },
};

export const STORED_ACCOUNTS: Readonly<Record<Side, StoredAccounts>> = {
  rollcall,
  stateless: inTables,
  effect: inTables,
};

function* pagesOf(accounts: readonly number[]) {
  const idOf = (account: number) => ({ collection: `${SYSTEM}/${typeOf(account)}`, key: keyOf(account) });
  for (let at = 0; at < accounts.length; at += PAGE) yield accounts.slice(at, at + PAGE).map(idOf);
}

async function connect({ url }: Database): Promise<pg.Client & AsyncDisposable> {
  const client = new pg.Client(url);
  await client.connect();
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.end() });
}
