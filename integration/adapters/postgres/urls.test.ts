// The expectations are those of libpq: https://www.postgresql.org/docs/current/libpq-connect.html and libpq-ssl.html

import { once } from "node:events";
import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { type AddressInfo, connect } from "node:net";
import { userInfo } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";
import { faultProxy } from "@rollcall/conformance";
import { systemClock } from "@rollcall/core";
import { type PostgresDiscoveryOptions, postgresDiscovery } from "@rollcall/postgres";
import pg from "pg";
import { afterAll, afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { ADMIN, type Postgres, PostgresServer } from "../../harness/servers/postgres.ts";
import { PostgresPeers } from "./postgres-peers.ts";
import { postgres } from "./programs.ts";
import { discoveryWith, leaseWith, outcome, SELF, serverWithTls } from "./support.ts";

const RULES = `local all all scram-sha-256
hostssl all certified all cert
hostssl all encrypted all scram-sha-256
hostnossl all unencrypted all scram-sha-256
host all cleartext all password
host all trusted all trust
host all postgres all scram-sha-256
`;

/** A standby without a primary. It has the table, and in it {@link SELF}. */
async function startStandby(program: Postgres): Promise<PostgresServer> {
  const server = await PostgresServer.start(program);
  {
    await using peers = await PostgresPeers.open(server.url());
    await peers.put("orders", [SELF]);
    const [{ data_directory: data } = {}] = await peers.run("SHOW data_directory");
    await writeFile(join(String(data), "standby.signal"), "");
  }
  await server.kill();
  await server.start();
  return server;
}

describe.skipIf(!postgres)("a URL of PostgreSQL", async () => {
  if (!postgres) return;
  const folder = temporaryFolder("urls", afterAll);
  afterEach(() => void vi.unstubAllEnvs());
  await writeFile(join(folder, "hba"), RULES);
  const [{ server, admin, authority }, replica] = await Promise.all([
    serverWithTls(postgres, { hba_file: join(folder, "hba"), unix_socket_directories: folder }),
    startStandby(postgres),
  ]);
  afterAll(() => replica[Symbol.asyncDispose]());
  for (const user of ["certified", "encrypted", "unencrypted", "cleartext", "trusted"]) {
    await admin.query(`CREATE USER ${user} SUPERUSER PASSWORD '${ADMIN.secret}'`);
  }
  const other = await Authority.create((end) => afterAll(async () => void (await end())));
  const own = await authority.issue("certified");
  const ca = authority.certificate;
  const files = {
    CA: authority.certificateFile,
    OTHER: other.certificateFile,
    CERT: own.certificateFile,
    KEY: own.keyFile,
  };
  /** From `user@host?query`. The certificate of the server is valid for `localhost`, but not for `127.0.0.1`. */
  const urlOf = (short: string) =>
    `postgres://${short}`
      .replace(/@([^?]*)/, `:${ADMIN.secret}@$1:${server.port}/postgres`)
      .replace(/CA|OTHER|CERT|KEY/g, (name) => encodeURIComponent(files[name as keyof typeof files]));
  const lookup = (options: Partial<PostgresDiscoveryOptions>) => outcome(discoveryWith(options).lookup());
  const [FINE, UNTRUSTED, OTHER_NAME] = [
    /^fine$/,
    /^MISCONFIGURED: .*not trusted/,
    /^MISCONFIGURED: .*tls\.servername/,
  ];
  const UNBOUND = /^MISCONFIGURED: .*channel_binding/;

  it.each<[string, RegExp]>([
    // Heroku requires TLS, has no sslmode in its URL, and no public CA: https://github.com/porsager/postgres/issues/38
    ["encrypted@127.0.0.1", FINE],
    ["unencrypted@127.0.0.1", FINE],
    ["encrypted@127.0.0.1?sslmode=disable", /^MISCONFIGURED: .*may require TLS/],
    ["encrypted@127.0.0.1?ssl=false", /^MISCONFIGURED: .*may require TLS/],
    ["encrypted@127.0.0.1?sslmode=allow", FINE],
    ["unencrypted@127.0.0.1?sslmode=prefer", FINE],
    ["unencrypted@127.0.0.1?sslmode=require", /pg_hba/],
    // Other clients ask for TLS in these words.
    ["encrypted@127.0.0.1?tls=true", FINE],
    ["unencrypted@127.0.0.1?tls=true", /pg_hba/],
    ["unencrypted@127.0.0.1?useSSL=true", /pg_hba/],
    ["unencrypted@127.0.0.1?ssl=true&sslmode=prefer", /pg_hba/],
    // Supabase: https://github.com/supabase/supabase/issues/27328
    ["encrypted@127.0.0.1?sslmode=require&supa=base-pooler.x&pgbouncer=true&connection_limit=1", FINE],
    ["encrypted@127.0.0.1?sslmode=no-verify", FINE],
    ["encrypted@127.0.0.1?sslmode=require&sslrootcert=CA", FINE],
    ["encrypted@127.0.0.1?sslmode=require&sslrootcert=OTHER", UNTRUSTED],
    ["encrypted@127.0.0.1?sslmode=verify-ca&sslrootcert=CA", FINE],
    ["encrypted@localhost?sslmode=verify-ca", UNTRUSTED],
    ["encrypted@127.0.0.1?sslmode=verify-full&sslrootcert=CA", OTHER_NAME],
    ["encrypted@localhost?sslmode=verify-full&sslrootcert=CA", FINE],
    ["encrypted@db.example?hostaddr=127.0.0.1&sslmode=verify-full&sslrootcert=CA", FINE],
    ["encrypted@localhost?sslmode=require&sslrootcert=system", UNTRUSTED],
    ["encrypted@localhost?ssl=true", UNTRUSTED],
    ["certified@127.0.0.1?sslmode=verify-ca&sslrootcert=CA&sslcert=CERT&sslkey=KEY", FINE],
    // Prisma: https://www.prisma.io/docs/orm/v6/overview/databases/postgresql
    ["encrypted@localhost?sslmode=require&sslaccept=strict&sslcert=CA", FINE],
    ["encrypted@localhost?sslmode=require&sslaccept=strict", UNTRUSTED],
    ["encrypted@127.0.0.1?sslmode=require&channel_binding=require", FINE],
    ["unencrypted@127.0.0.1?sslmode=disable&channel_binding=require", UNBOUND],
    ["cleartext@127.0.0.1?sslmode=require&channel_binding=require", UNBOUND],
    ["trusted@127.0.0.1?sslmode=require&channel_binding=require", UNBOUND],
  ])("of the form %s gives %s", async (short, expected) => {
    expect(await lookup({ url: urlOf(short) })).toMatch(expected);
  });

  it.each<[string, NonNullable<PostgresDiscoveryOptions["tls"]>, RegExp]>([
    // https://github.com/brianc/node-postgres/issues/2558
    ["encrypted@localhost?ssl=true", { ca }, FINE],
    ["encrypted@localhost?sslmode=verify-full&sslrootcert=system", { ca }, FINE],
    ["encrypted@127.0.0.1?sslmode=verify-ca", { ca }, FINE],
    ["encrypted@127.0.0.1", { ca, servername: "db.example" }, FINE],
    ["encrypted@localhost", { ca, servername: "other.example" }, OTHER_NAME],
    ["encrypted@localhost?sslmode=require", {}, UNTRUSTED],
    ["certified@localhost?sslcert=CERT&sslkey=KEY", { ca }, FINE],
  ])("of the form %s is combined with the option tls (%#)", async (short, tls, expected) => {
    expect(await lookup({ url: urlOf(short), tls })).toMatch(expected);
  });

  it("without a user names that of the operating system, also if USER was not set", async () => {
    const { user } = pg.defaults;
    onTestFinished(() => void Object.assign(pg.defaults, { user }));
    pg.defaults.user = undefined;
    vi.stubEnv("PGUSER", "");
    const url = `postgres://127.0.0.1:${server.port}/postgres`;
    expect(await lookup({ url, password: "wrong" })).toContain(`user "${userInfo().username}"`);
  });

  it("can be left out if the variables of libpq are set", async () => {
    const variables = { PGHOST: "127.0.0.1", PGPORT: `${server.port}`, PGUSER: "encrypted", PGPASSWORD: ADMIN.secret };
    const more = { PGDATABASE: "postgres", PGSSLMODE: "verify-ca", PGSSLROOTCERT: files.CA };
    for (const [name, value] of Object.entries({ ...variables, ...more })) vi.stubEnv(name, value);
    // Keeps the test away from the default port, should the variables be ignored.
    const { checkOptions } = await import("../../../adapters/postgres/src/options.ts");
    expect(checkOptions({ service: "orders" }).address).toBe(`127.0.0.1:${server.port}`);
    expect([await lookup({}), await outcome(leaseWith({}).check?.())]).toEqual(["fine", "fine"]);
    vi.stubEnv("PGSSLROOTCERT", files.OTHER);
    expect(await lookup({})).toMatch(UNTRUSTED);
  });

  it("uses the CA in the home folder", async () => {
    await mkdir(join(folder, ".postgresql"));
    await copyFile(files.CA, join(folder, ".postgresql", "root.crt"));
    vi.stubEnv("HOME", folder);
    expect(await lookup({ url: urlOf("encrypted@localhost?sslmode=verify-full") })).toBe("fine");
  });

  it("fails with a code while a certificate file is missing or empty, and works when it is back", async () => {
    const file = join(folder, "replaced.pem");
    const discovery = discoveryWith({ url: urlOf(`encrypted@127.0.0.1?sslmode=require&sslrootcert=`) + file });
    const three = () => Promise.all([1, 2, 3].map(() => outcome(discovery.lookup())));
    expect(await three()).toEqual(Array(3).fill(expect.stringMatching(/^MISCONFIGURED: .*sslrootcert in url.*ENOENT/)));
    await writeFile(file, "");
    await expect(discovery.lookup()).rejects.toMatchObject({
      retryable: true,
      message: expect.stringContaining("empty"),
    });
    await writeFile(file, ca);
    expect(await three()).toEqual(["fine", "fine", "fine"]);
  });

  it("can name a Unix socket, where sslmode does not count", async () => {
    const start = `postgres://${ADMIN.name}:${ADMIN.secret}@`;
    expect(await lookup({ url: `${start}/postgres?host=${folder}&port=${server.port}&sslmode=require` })).toBe("fine");
    expect(await lookup({ url: `${start}${encodeURIComponent(folder)}:${server.port}/postgres` })).toBe("fine");
  });

  const several = (ports: number[], query: string) =>
    `postgres://${ADMIN.name}:${ADMIN.secret}@${ports.map((port) => `127.0.0.1:${port}`)}/postgres?${query}`;

  it("with several hosts leads to the first that has the role, or names each one", async () => {
    const ports = [await freePort(), replica.port, server.port];
    for (const [role, hosts] of Object.entries({
      "read-write": ports,
      primary: ports,
      "prefer-standby": [server.port, server.port],
    })) {
      const discovery = discoveryWith({ url: several(hosts, `target_session_attrs=${role}`), service: role });
      expect(await outcome(discovery.announce(SELF))).toBe("fine");
    }
    expect(await lookup({ url: several(ports.slice(0, 2), "target_session_attrs=read-write") })).toMatch(
      new RegExp(`^UNAVAILABLE: .*ECONNREFUSED.*:${replica.port}: .*target_session_attrs=read-write`),
    );
  });

  // A standby refuses LISTEN: https://www.postgresql.org/docs/current/hot-standby.html
  it.each(["standby", "prefer-standby", "read-only"])(
    "with target_session_attrs=%s can be subscribed to",
    async (role) => {
      const url = several([server.port, replica.port], `target_session_attrs=${role}`);
      const [report, schedule] = [vi.fn(), vi.fn(systemClock.schedule)];
      const discovery = discoveryWith({ url, ttlMs: 63_000, clock: { ...systemClock, schedule } });
      const listings = discovery.subscribe({ report })[Symbol.asyncIterator]();
      expect((await listings.next()).value).toMatchObject([SELF]);
      const isPolling = () => schedule.mock.calls.some(([delayMs]) => delayMs === 21_000);
      await expect.poll(() => isPolling() || report.mock.calls.length > 0).toBe(true);
      expect(report).not.toHaveBeenCalled();
    },
  );

  it("can ask for direct TLS, and sends tls.servername to a front that routes by name", async () => {
    const { certificate: cert, key } = await authority.issue("front", "DNS:db.example");
    const seen: unknown[] = [];
    const front = createServer({ cert, key, ALPNProtocols: ["postgresql"] }, (socket) => {
      seen.push(socket.servername, socket.alpnProtocol);
      pipeline(socket, connect(server.port, "127.0.0.1"), socket, () => {});
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void front.close());
    await once(front, "listening");
    const url = several([(front.address() as AddressInfo).port], "sslnegotiation=direct").replace(
      "127.0.0.1",
      "localhost",
    );
    expect(await lookup({ url, tls: { ca, servername: "db.example" } })).toBe("fine");
    expect(seen).toEqual(["db.example", "postgresql"]);
  });

  it("with several hosts gets past silent ones, each after connect_timeout", async () => {
    await using door = await faultProxy({ port: server.port });
    door.stall();
    const url = several([door.port, door.port, server.port], "connect_timeout=2");
    const [discovery, lease] = [postgresDiscovery({ service: "orders", url }), leaseWith({ url, timeoutMs: 1_500 })];
    onTestFinished(() => discovery[Symbol.asyncDispose]());
    const listing = outcome(discovery.lookup());
    // One attempt of a lease has no time for all of them.
    await expect.poll(() => outcome(lease.check?.())).toBe("fine");
    expect(await listing).toBe("fine");
  });

  it("of Prisma creates the table in its schema, unless a table with that name is further along the path", async () => {
    await admin.query(`CREATE SCHEMA "Shop"`);
    await lookup({ url: server.url(), table: "existing" });
    for (const table of ["existing", "fresh"]) await lookup({ url: `${server.url()}?schema=Shop`, table });
    const { rows } = await admin.query(
      "SELECT schemaname || '.' || tablename AS name FROM pg_tables WHERE tablename IN ('existing', 'fresh')",
    );
    expect(rows.map(({ name }) => name).sort()).toEqual(["Shop.fresh", "public.existing"]);
  });

  it.each(["on", "off"])("passes options on, and values survive standard_conforming_strings=%s", async (value) => {
    const odd = `a'b\\'; $1 $& "c" \\`;
    const url = `${server.url()}?options=-c%20standard_conforming_strings%3D${value}`;
    const discovery = discoveryWith({ url, service: odd, table: `$2's ${value}` });
    const self = { ...SELF, id: odd, metadata: { odd } };
    await discovery.announce(self);
    expect(await discovery.lookup()).toEqual([self]);
  });
});
