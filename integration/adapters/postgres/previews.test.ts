import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ClusterSystem } from "@rollcall/cluster";
import {
  createLeaseTableSql,
  createStoreTablesSql,
  createTableSql,
  type PostgresStoreOptions,
  postgresBackend,
} from "@rollcall/postgres";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { HIDDEN, warningsOf } from "../../../packages/core/test/support/url-forms.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { postgres } from "./programs.ts";
import {
  cart,
  clientOf,
  discoveryWith,
  leaseWith,
  outcome,
  poolWith,
  serverWithAdmin,
  storeWith,
  writesTo,
} from "./support.ts";

/** The schema of the preview. No message may show it, because it is a value of the URL. */
const PREVIEW = HIDDEN;
/** The ways in which clients name a schema, each with its parameter. */
const FORMS = [
  ...["schema", "search_path", "currentSchema", "searchPath", "schema_search_path"].map((name) => [
    `${name}=${PREVIEW}`,
    name,
  ]),
  [`search_path=%22${PREVIEW}%22,public`, "search_path"],
  [`options=-c%20search_path%3D${PREVIEW},public`, "options"],
  [`search_path=$user,${PREVIEW}`, "search_path"],
  [`options=-c%20SEARCH_PATH%3D${PREVIEW},public`, "options"],
];
const STATE = '{"format":1,"migrations":0,"values":{}}';
const REFUSED = expect.stringMatching(/^MISCONFIGURED: .*another environment. Set the option schema: "public" keeps/);
const ALL_TABLES = `${createTableSql()} ${createLeaseTableSql()} ${createStoreTablesSql()}`;

/** Makes a request with discovery, leases and the store, and returns the three outcomes. */
async function use(options: PostgresStoreOptions): Promise<string[]> {
  return [
    await outcome(discoveryWith(options).lookup()),
    await outcome(leaseWith(options).check?.()),
    await outcome(storeWith(options).claim([])),
  ];
}
const FINE = ["fine", "fine", "fine"];
const ALL_REFUSED = [REFUSED, REFUSED, REFUSED];

const keysIn = (options: PostgresStoreOptions) =>
  storeWith(options).keys({ collection: "shop/cart", from: "", limit: 9 });

function rollcall(args: readonly string[], input = "") {
  const program = join(REPOSITORY, "packages/cli/dist/bin.js");
  return spawnSync(process.execPath, [program, ...args], { encoding: "utf8", input, timeout: 30_000 });
}

describe.skipIf(!postgres)("a node on PostgreSQL", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);
  await admin.query("CREATE USER app PASSWORD 'secret'");
  let databases = 0;

  /** A new database with the schema of the preview. @param query that of production, which then writes a cart */
  async function database(query?: string) {
    const name = `shop_${++databases}`;
    await admin.query(`CREATE DATABASE ${name} OWNER app`);
    const url = new URL(`/${name}`, server.url()).href;
    const client = await clientOf(url);
    await client.query(`CREATE SCHEMA ${PREVIEW}`);
    if (query !== undefined) {
      await warningsOf(async () => {
        expect(await use({ url: `${url}?${query}` })).toEqual(FINE);
        const store = storeWith({ url: `${url}?${query}` });
        await store.commit(await writesTo(store, [cart("real")], { state: STATE }));
      });
    }
    const setPath = (path: string) => client.query(`ALTER DATABASE ${name} SET search_path = ${path}`);
    return { url, client, setPath, ofUser: new URL(`/${name}`, server.url({ name: "app", secret: "secret" })).href };
  }

  it.each(FORMS)("with ?%s stays out of production's tables, until the option schema decides", async (query, name) => {
    const url = `${(await database("")).url}?${query}`;
    const outcomes = await use({ url });
    expect(outcomes).toEqual(ALL_REFUSED);
    expect(outcomes.join()).toContain(`the parameter ${name} in the URL`);
    expect(outcomes.join()).not.toContain(PREVIEW);
    expect(await keysIn({ url, schema: PREVIEW })).toEqual([]);
    expect(await keysIn({ url, schema: "public" })).toEqual(["real"]);
  });

  it("stays out of the tables of an administrator, also with a pool and with createTable: false", async () => {
    const { client, url } = await database();
    await client.query(ALL_TABLES);
    const preview = `${url}?schema=${PREVIEW}`;
    const pool = poolWith({ connectionString: preview });
    for (const options of [{ url: preview }, { pool }, { url: preview, createTable: false }]) {
      expect(await use(options)).toEqual(ALL_REFUSED);
    }
  });

  it.each([PREVIEW, "missing"])("stays out if PGOPTIONS or a pool put the schema %s first", async (schema) => {
    const { url } = await database("");
    const options = `-c search_path=${schema},public`;
    expect(await use({ pool: poolWith({ connectionString: url, options }) })).toEqual(ALL_REFUSED);
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv("PGOPTIONS", options);
    expect(await use({ url })).toEqual(ALL_REFUSED);
    expect(await keysIn({ url, schema: "public" })).toEqual(["real"]);
    // The parameter takes precedence over the variable.
    expect(await keysIn({ url: `${url}?options=-c%20work_mem%3D8MB` })).toEqual(["real"]);
  });

  it("stays out if the search_path of the server puts another schema first", async () => {
    const { setPath, url } = await database("");
    await setPath(`${PREVIEW}, public`);
    expect(await use({ url })).toEqual(ALL_REFUSED);
  });

  it.each(["pr_42, public", '"$user", "PR 43", public'])(
    "stays out if the search_path of the server is %s, although that schema does not exist yet",
    async (path) => {
      const { setPath, url } = await database("");
      await setPath(path);
      expect(await use({ url })).toEqual(ALL_REFUSED);
      expect(await keysIn({ url, schema: "public" })).toEqual(["real"]);
    },
  );

  it("stays out of the schema of its user, if the URL puts another schema before that", async () => {
    const { client, url } = await database();
    await client.query(`CREATE SCHEMA AUTHORIZATION CURRENT_USER; ${ALL_TABLES}`);
    expect(await use({ url: `${url}?options=-c%20search_path%3D$user,${PREVIEW},public` })).toEqual(FINE);
    expect((await use({ url: `${url}?options=-c%20search_path%3D${PREVIEW},$user` })).join()).not.toContain("fine");
  });

  it.each(["schema=missing", `currentSchema=${PREVIEW}`])("with ?%s creates no tables elsewhere", async (query) => {
    const { client, url } = await database();
    const refused = expect.stringMatching(/^MISCONFIGURED: .*new tables would be in the schema public/);
    expect(await use({ url: `${url}?${query}` })).toEqual([refused, refused, refused]);
    expect((await client.query("SELECT FROM pg_tables WHERE tablename LIKE 'rollcall%'")).rowCount).toBe(0);
  });

  it("is told the schema of the states, if the tables of its backend are in several schemas", async () => {
    const { client, setPath, url } = await database();
    await client.query(`${createTableSql()} CREATE SCHEMA app; ${createStoreTablesSql({ schema: "app" })}`);
    await setPath("app, public");
    await using parts = postgresBackend({ url, timeoutMs: 20_000 }).open({ system: "shop" });
    expect(await outcome(parts.discovery.lookup())).toMatch(/stop all nodes first. Then the option schema: "app"/);
    expect(await outcome(discoveryWith({ url }).lookup())).toEqual(REFUSED);
  });

  it("uses the tables if they are in the schema that the URL names", async () => {
    const { url } = await database("");
    for (const query of [
      "schema=public",
      "search_path=PUBLIC",
      'search_path="$user",public',
      "currentSchema=public,other",
      "options=-c%20search_path%3Dpg_catalog,public",
    ]) {
      expect(await keysIn({ url: `${url}?${query}` })).toEqual(["real"]);
    }
    const own = await database(`schema=${PREVIEW}`);
    const discovery = discoveryWith({ url: `${own.url}?schema=${PREVIEW}` });
    await discovery.lookup();
    expect(discovery.describeQuery?.()).toMatch(new RegExp(`, in the schema ${PREVIEW}$`));
  });

  const GRANTED = `${ALL_TABLES} GRANT ALL ON ALL TABLES IN SCHEMA public TO app;`;
  it.each([
    ["the path of Supabase", "CREATE SCHEMA extensions", '"\\$user", public, extensions'],
    ["the path of Heroku", "CREATE SCHEMA heroku_ext", '"$user", public, heroku_ext'],
    ["its tables in the schema of the user", "CREATE SCHEMA AUTHORIZATION app", "DEFAULT"],
    ["a schema of the user that is newer than the tables", `${GRANTED} CREATE SCHEMA AUTHORIZATION app`, "DEFAULT"],
    [
      "a first schema in which it cannot create",
      `${GRANTED} CREATE SCHEMA api; GRANT USAGE ON SCHEMA api TO app`,
      "api, public",
    ],
  ])("works with %s", async (_, sql, path) => {
    const { client, ofUser, setPath } = await database();
    await client.query(sql);
    await setPath(path);
    await warningsOf(async () => expect(await use({ url: ofUser })).toEqual(FINE));
  });

  it("works with the name of a schema that the server truncates", async () => {
    const { url, client } = await database();
    const name = `${"branch_".repeat(8)}プレビュー`;
    await client.query(`CREATE SCHEMA "${name}"`);
    await warningsOf(async () => {
      for (const query of [`schema=${name}`, `options=-c%20search_path%3D${name}`]) {
        expect(await use({ url: `${url}?${query}` })).toEqual(FINE);
      }
    });
  });

  it("of a preview does not join production, and its log has the advice", async () => {
    const { url } = await database();
    const logged: string[] = [];
    const log = (details: object, message: string) => void logged.push(`${message} ${Object(details).err?.message}`);
    const start = (query: string) =>
      ClusterSystem.start("shop", (settings) => {
        settings.node.host = "127.0.0.1";
        settings.node.port = 0;
        settings.logger = { debug() {}, info() {}, warn: log, error: log };
        settings.backend = postgresBackend({ url: `${url}${query}` });
      });
    await using production = await start("");
    await production.cluster.joined();
    await using preview = await start(`?schema=${PREVIEW}`);
    await expect.poll(() => logged.join("\n"), { timeout: 15_000 }).toContain("Set the option schema");
    expect([production, preview].map(({ cluster }) => cluster.membership.size)).toEqual([1, 1]);
  });

  describe("on the command line", () => {
    const exportOf = (url: string) => rollcall(["store", "export", url, "--system", "shop"]);
    const RENAME = ["--system", "shop", "--from", "cart", "--to", "basket"];

    it("is refused by each command, if the tables are in another schema than the URL names", async () => {
      const production = await database("");
      const file = exportOf(production.url).stdout;
      await production.client.query("UPDATE rollcall_states SET key = 'later' WHERE key = 'real'");
      const url = `${production.url}?search_path=${PREVIEW}`;
      for (const result of [
        exportOf(url),
        rollcall(["discover", `${url}&service=shop`]),
        rollcall(["store", "import", url, "--create", "--replace"], file),
        rollcall(["store", "rename", url, ...RENAME]),
      ]) {
        expect(result).toMatchObject({ status: 1, stderr: expect.stringContaining("another environment") });
      }
      expect(await keysIn({ url: production.url })).toEqual(["later"]);
    });

    it("creates no tables for an import that it refuses", async () => {
      const file = exportOf((await database("")).url).stdout;
      const { url, client } = await database();
      for (const [query, status] of Object.entries({ [`search_path=${PREVIEW}`]: 1, "database=other": 2 })) {
        expect(rollcall(["store", "import", `${url}?${query}`, "--create"], file)).toMatchObject({ status });
      }
      expect((await client.query("SELECT FROM pg_tables WHERE tablename LIKE 'rollcall%'")).rowCount).toBe(0);
    });

    it("can move the records to another schema, out of an open table that takes no import", async () => {
      const { url, client } = await database("");
      await client.query("CREATE SCHEMA app; GRANT SELECT ON rollcall_states TO PUBLIC");
      const file = exportOf(`${url}?schema=public`).stdout;
      const refused = { status: 1, stderr: expect.stringContaining("REVOKE") };
      expect(rollcall(["store", "import", url, "--replace"], file)).toMatchObject(refused);
      expect(rollcall(["store", "import", `${url}?schema=app`, "--create"], file)).toMatchObject({ status: 0 });
      expect(await keysIn({ url: `${url}?schema=app` })).toEqual(["real"]);
    });
  });
});
