import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createTableSql, type PostgresDiscoveryOptions, postgresDiscovery } from "@rollcall/postgres";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { postgres } from "./programs.ts";
import { serverWithAdmin } from "./support.ts";

const SELF = { host: "10.0.0.7", port: 7337, id: "node-1" };

/** What a lookup and an announcement come to: the code and the message of the error, or "fine". */
async function outcomes(options: Partial<PostgresDiscoveryOptions>): Promise<string[]> {
  const discovery = postgresDiscovery({ service: "orders", timeoutMs: 10_000, ...options });
  onTestFinished(() => discovery[Symbol.asyncDispose]());
  const texts: string[] = [];
  for (const act of [() => discovery.lookup(), () => discovery.announce(SELF)]) {
    texts.push(
      await act().then(
        () => "fine",
        ({ code, message }) => `${code}: ${message}`,
      ),
    );
  }
  return texts;
}

const both = (pattern: RegExp) => [expect.stringMatching(pattern), expect.stringMatching(pattern)];

describe.skipIf(!postgres)("the error of a discovery in PostgreSQL", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);
  const urlOf = async (user: string, more = "") => {
    await admin.query(`CREATE USER ${user} PASSWORD 'secret-of-user' ${more}`);
    return server.url({ name: user, secret: "secret-of-user" });
  };

  it("names the options if the password is missing or wrong", async () => {
    const advice = /^UNAUTHENTICATED: .*option url or password/;
    const url = server.url();
    expect(await outcomes({ url, password: "wrong" })).toEqual(both(advice));
    expect(await outcomes({ url: url.replace(/:[^:]*@/, "@") })).toEqual(both(advice));
    const password = () => Promise.reject(new Error("the vault is closed"));
    expect(await outcomes({ url, password })).toEqual(both(/^MISCONFIGURED: .*option password.*the vault is closed/));
  });

  it("has the SQL if the user may not create the table, or must not", async () => {
    const url = await urlOf("guest");
    const sql = 'CREATE TABLE "rollcall"';
    expect(await outcomes({ url })).toEqual(both(new RegExp(`^FORBIDDEN: .*${sql}`)));
    expect(await outcomes({ url, createTable: false })).toEqual(both(new RegExp(`^MISCONFIGURED: .*${sql}`)));
    expect(await outcomes({ url, schema: "missing" })).toEqual(both(/^MISCONFIGURED: .*schema "missing"/));
  });

  it("says that a table belongs to another program", async () => {
    await admin.query("CREATE TABLE taken (service text, number integer)");
    expect(await outcomes({ url: server.url(), table: "taken" })).toEqual(both(/^MISCONFIGURED: .*option table/));
  });

  it("says what to do about an unknown database, too many connections and a replica", async () => {
    const url = server.url();
    expect(await outcomes({ url: `${url}-2` })).toEqual(both(/^MISCONFIGURED: .*"postgres-2".*option url/));
    const crowded = await urlOf("crowded", "CONNECTION LIMIT 0");
    expect(await outcomes({ url: crowded })).toEqual(both(/^UNAVAILABLE: .*max_connections/));
    await admin.query(createTableSql());
    const replica = `${url}?options=${encodeURIComponent("-c default_transaction_read_only=on")}`;
    expect(await outcomes({ url: replica })).toEqual(["fine", expect.stringMatching(/^UNAVAILABLE: .*the primary/)]);
  });

  it("says that the client of the application is not connected", async () => {
    expect(await outcomes({ pool: new pg.Client(server.url()) })).toEqual(both(/^UNAVAILABLE: .*not connected/));
  });

  it("names the address if there is no server, or another one, or one without TLS", async () => {
    const port = await freePort();
    const url = `postgres://me@127.0.0.1:${port}`;
    expect(await outcomes({ url })).toEqual(both(new RegExp(`^UNAVAILABLE: .*127\\.0\\.0\\.1:${port}`)));
    const http = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
    onTestFinished(() => void http.close());
    await once(http, "listening");
    const other = `postgres://me@127.0.0.1:${(http.address() as AddressInfo).port}`;
    expect(await outcomes({ url: other, timeoutMs: 2000 })).toEqual(both(/^(UNAVAILABLE|TIMED_OUT): .*PostgreSQL/));
    expect(await outcomes({ url: server.url(), tls: {} })).toEqual(both(/^MISCONFIGURED: .*not support SSL/));
  });
});
