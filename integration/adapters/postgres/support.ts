import type { RecordId, RecordWrite, Store } from "@rollcall/core/store";
import {
  type PostgresDiscoveryOptions,
  type PostgresLeaseOptions,
  type PostgresStoreOptions,
  postgresDiscovery,
  postgresLease,
  postgresStore,
} from "@rollcall/postgres";
import pg from "pg";
import { afterAll, onTestFinished } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import { type Postgres, PostgresServer, type PostgresSettings } from "../../harness/servers/postgres.ts";

export const SELF = { host: "10.0.0.7", port: 7337, id: "node-1" };

/** A discovery that is disposed after the test. */
export function discoveryWith(options: Partial<PostgresDiscoveryOptions>) {
  const discovery = postgresDiscovery({ service: "orders", timeoutMs: 10_000, ...options });
  onTestFinished(() => discovery[Symbol.asyncDispose]());
  return discovery;
}

/** A lease that is disposed after the test. */
export function leaseWith(options: Partial<PostgresLeaseOptions>) {
  const lease = postgresLease({ service: "orders", ttlMs: 60_000, timeoutMs: 10_000, ...options });
  onTestFinished(() => lease[Symbol.asyncDispose]());
  return lease;
}

/** A store that is disposed after the test. */
export function storeWith(options: PostgresStoreOptions) {
  const store = postgresStore({ timeoutMs: 20_000, ...options });
  onTestFinished(() => store[Symbol.asyncDispose]());
  return store;
}

/** A pool of the application, which is closed after the test. */
export function poolWith(config: pg.PoolConfig) {
  const pool = new pg.Pool(config).on("error", () => {});
  onTestFinished(() => pool.end());
  return pool;
}

/** A connected client, which is closed after the test. */
export async function clientOf(url: string): Promise<pg.Client> {
  const client = new pg.Client(url);
  await client.connect();
  onTestFinished(() => client.end());
  return client;
}

export const cart = (key: string | number): RecordId => ({ collection: "shop/cart", key: String(key) });

/** Claims records, and returns a write for each. */
export async function writesTo(store: Store, ids: readonly RecordId[], change: Partial<RecordWrite> = {}) {
  const records = await store.claim(ids);
  return ids.map(
    (id, at): RecordWrite => ({ ...id, version: records[at]?.version ?? 0, alarms: [], shard: 0, ...change }),
  );
}

/** The code and the message of the error, or "fine". */
export function outcome(request: Promise<unknown> | undefined): Promise<string> {
  return Promise.resolve(request).then(
    () => "fine",
    ({ code, message }) => `${code}: ${message}`,
  );
}

/** As {@link serverWithAdmin}, with a certificate for `localhost` and `db.example`. */
export async function serverWithTls(program: Postgres, settings: PostgresSettings = {}) {
  const authority = await Authority.create((end) => afterAll(async () => void (await end())));
  const { certificateFile, keyFile } = await authority.issue("server", "DNS:localhost,DNS:db.example");
  const all = { ssl_ca_file: authority.certificateFile, ...settings };
  return { authority, ...(await serverWithAdmin(program, all, { certificate: certificateFile, key: keyFile })) };
}

/** A server for all tests of a file, with a connected administrator. */
export async function serverWithAdmin(...options: Parameters<typeof PostgresServer.start>) {
  const server = await PostgresServer.start(...options);
  const admin = new pg.Client(server.url());
  await admin.connect();
  afterAll(async () => {
    await admin.end();
    await server[Symbol.asyncDispose]();
  });
  return { server, admin };
}
