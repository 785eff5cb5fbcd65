import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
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

/** A proxy that delays each response. `mostInFlight` is the largest number of unanswered requests on one connection. */
export async function distant(port: number, delayMs: number) {
  const proxy = { port: 0, mostInFlight: 0 };
  const listener = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: "127.0.0.1", port, noDelay: true });
    let inFlight = 0;
    const respond = (bytes: Buffer) => {
      inFlight = 0;
      client.write(bytes);
    };
    client.on("error", () => server.destroy()).pipe(server);
    client.on("data", (bytes) => {
      inFlight += String(bytes).split("BEGIN").length - 1;
      proxy.mostInFlight = Math.max(proxy.mostInFlight, inFlight);
    });
    server.on("error", () => {}).on("data", (bytes: Buffer) => setTimeout(respond, delayMs, bytes));
    server.on("close", () => setTimeout(() => client.end(), delayMs));
  });
  await once(listener.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void listener.close());
  proxy.port = (listener.address() as AddressInfo).port;
  return proxy;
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
