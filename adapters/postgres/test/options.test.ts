import { readFile } from "node:fs/promises";
import {
  createLeaseTableSql,
  createStoreTablesSql,
  createTableSql,
  type PostgresDiscoveryOptions,
  type PostgresLeaseOptions,
  type PostgresStoreOptions,
  postgresDiscovery,
  postgresLease,
  postgresStore,
} from "@rollcall/postgres";
import pg from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { toPostgresError } from "../src/failures.js";
import { checkOptions } from "../src/options.js";

const REFERENCE = new URL("../../../adapters/postgres/README.md", import.meta.url);
const SERVICE = { service: "orders" };

/** The tables and indexes in SQL, as an administrator would type them. */
const definitionsIn = (sql: string) =>
  sql
    .replaceAll("CREATE TABLE", "CREATE TABLE IF NOT EXISTS")
    .match(/CREATE [^;]+;/g)
    ?.join("\n") ?? sql;

describe("the options of postgresDiscovery", () => {
  it.each([
    ["postgres://10.0.0.4", "10.0.0.4"],
    ["postgresql://me:s3cret@db.example:6000/shop?sslmode=verify-full", "db.example:6000"],
    ["postgres://me@server:s3cret@a:1,[::1],b:3/shop", "a:1,[::1],b:3"],
    ["postgres://me:s3cret@%2Ftmp/shop?pgbouncer=true&pool=5&supa=base-pooler.x&currentSchema=a", "/tmp"],
    ["postgres://me:s3cret@/shop?host=/var/run/postgresql", "/var/run/postgresql"],
  ])("contain the server of %s without the user", (url, server) => {
    expect(checkOptions({ ...SERVICE, url }).address).toBe(server);
  });

  it.each([
    ["another scheme", "url must be postgres://", { url: "http://me:s3cret@a" }],
    ["an invalid port", "url must be postgres://", { url: "postgres://me:s3cret@a:port" }],
    ...[
      ["sslmode=s3cret", "sslmode in url must be disable or allow"],
      ["sslmdoe=verify-full", "sslmdoe in url must be left out because it is not supported, or be spelt sslmode"],
      ["target_session_attr=primary", "be spelt target_session_attrs"],
      ["target_session_attrs=master", "target_session_attrs in url must be any or"],
      ["gssencmode=require", "gssencmode in url must be disable or prefer"],
      ["service=s3cret", "service in url must be left out"],
      ["require_auth=scram-sha-256", "require_auth in url must be left out"],
      ["passfile=s3cret", "passfile in url must be left out"],
      ["sslmode=disable&sslrootcert=system", "verify-full with sslrootcert=system"],
      ["sslmode=prefer&sslnegotiation=direct", "at least require"],
      ["port=1,2", "port in url must be one port"],
      ["connect_timeout=soon", "connect_timeout in url must be a number"],
    ].map(
      ([query, message]) => [query, message, { url: `postgres://me:s3cret@a?${query}` }] as [string, string, object],
    ),
    ["a misspelt option", "Did you mean password?", { pasword: "s3cret" }],
    ["an empty password", "password must be", { password: "" }],
    ["a client and a URL", "left out with pool", { pool: clientLike(), url: "postgres://me:s3cret@a" }],
    ["something else as a client", "pool must be a Pool", { pool: { password: "s3cret" } }],
    ["a pool of one connection", "max is at least 2", { pool: { ...clientLike(), options: { max: 1 } } }],
    ["a misspelt TLS option", "Did you mean cert?", { tls: { crt: "s3cret" } }],
    ["a table name that PostgreSQL would shorten", "table must be", { table: "t".repeat(64) }],
  ])("are refused for %s, without a secret in the message", (_, message, options) => {
    const create = () => postgresDiscovery({ ...SERVICE, ...options } as unknown as PostgresDiscoveryOptions);
    expect(create).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(message) }),
    );
    expect(create).not.toThrow("s3cret");
  });

  it.each([
    ["PGSSLMODE", "on"],
    ["PGPORT", "tcp://10.0.0.4:5432"],
    ["PGSERVICE", "shop"],
  ])("are refused with the name of the variable for %s=%s, unless a client is given", (name, value) => {
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv(name, value);
    expect(() => postgresDiscovery(SERVICE)).toThrow(`${name} must be`);
    expect(() => postgresDiscovery({ ...SERVICE, pool: clientLike() })).not.toThrow();
  });
});

describe("the options of postgresLease", () => {
  it.each([
    [
      "a time that is too short for its requests",
      "at most a sixth of ttlMs (6000)",
      { ttlMs: 6_000, timeoutMs: 2_000 },
    ],
    ["a misspelt option", "Did you mean ttlMs?", { ttlMS: 6_000 }],
    ["a client and a URL", "left out with pool", { pool: clientLike(), url: "postgres://me:s3cret@a" }],
  ])("are refused for %s", (_, message, options) => {
    expect(() => postgresLease({ ...SERVICE, ...options } as PostgresLeaseOptions)).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringContaining(message) }),
    );
  });

  it("can be a pool of one connection, or a short time without a time limit for requests", () => {
    const client = { ...clientLike(), options: { max: 1 } };
    expect(postgresLease({ ...SERVICE, pool: client, ttlMs: 1_000 })).toMatchObject({
      name: "postgres(orders)",
      ttlMs: 1_000,
    });
  });

  it.each([
    ["key", { key: "zero\0", owner: "a" }],
    ["owner", { key: "billing", owner: "a".repeat(256) }],
  ])("refuse a %s that PostgreSQL cannot keep", async (option, { key, owner }) => {
    const refused = { code: "INVALID_OPTION", message: expect.stringContaining(`${option} must be`) };
    await expect(postgresLease(SERVICE).acquire(key, { owner })).rejects.toMatchObject(refused);
  });
});

it("the reference has the SQL for the tables of instances and of leases", async () => {
  const reference = await readFile(REFERENCE, "utf8");
  expect(reference).toContain(definitionsIn(createTableSql()));
  expect(reference).toContain(definitionsIn(createLeaseTableSql()));
});

it("the SQL for the table quotes its name", () => {
  expect(createTableSql({ schema: `a"b`, table: "c; d" })).toMatch(/CREATE TABLE "a""b"\."c; d" \(/);
});

describe("an error of PostgreSQL", () => {
  it.each([
    ["57P03", "the database system is starting up", "UNAVAILABLE", "when it is ready"],
    ["28000", 'no pg_hba.conf entry for host "::1", user "me", no encryption', "MISCONFIGURED", "option tls"],
    [
      "42501",
      "permission denied for table rollcall",
      "FORBIDDEN",
      'GRANT SELECT, INSERT, UPDATE, DELETE ON "rollcall"',
    ],
    ["ECONNREFUSED", "", "UNAVAILABLE", "ECONNREFUSED"],
  ])("with the code %s has advice", (code, said, expected, advice) => {
    const error = toPostgresError(Object.assign(new Error(said), { code }), checkOptions(SERVICE));
    expect(error.code).toBe(expected);
    expect(error.message).toContain(advice);
  });
});

function clientLike() {
  const method = () => {};
  return { connect: method, on: method, query: method };
}

describe("the options of postgresStore", () => {
  it.each([
    ["a single client", "pool must be a Pool of the package pg, not a Client", { pool: new pg.Client() }],
    ["a URL beside a pool", "url must be left out with pool", { pool: new pg.Pool(), url: "postgres://a" }],
    [
      "a prefix that PostgreSQL would shorten",
      "tablePrefix must be a name of 1 to 48",
      { tablePrefix: "x".repeat(49) },
    ],
    ["an option of discovery", "service", { service: "orders" }],
  ])("refuse %s", (_, message, options) => {
    expect(() => postgresStore(options as PostgresStoreOptions)).toThrow(message);
  });

  it("name the store after its table", async () => {
    await using store = postgresStore({ pool: new pg.Pool(), schema: "shop" });
    expect(store.name).toBe("postgres(shop.rollcall_states)");
  });

  it("have by default the tables that the reference shows", async () => {
    expect(await readFile(REFERENCE, "utf8")).toContain(definitionsIn(createStoreTablesSql()));
  });
});

describe.each([
  ["postgresDiscovery", (options: object) => postgresDiscovery({ ...SERVICE, ...options })],
  ["postgresLease", (options: object) => postgresLease({ ...SERVICE, ...options })],
  ["postgresStore", (options: object) => postgresStore(options)],
])("%s", (_, create) => {
  it("takes the application's pool, and then refuses a url", () => {
    const pool = new pg.Pool();
    expect(() => create({ pool })).not.toThrow();
    expect(() => create({ pool, url: "postgres://127.0.0.1" })).toThrow(/url.*left out with pool/);
  });

  it("refuses a pool in the option client, which it does not have", () => {
    expect(() => create({ client: new pg.Pool() })).toThrow(/has no option client; it has .*pool/);
  });
});
