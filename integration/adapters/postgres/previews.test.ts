import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ClusterSystem } from "@rollcall/cluster";
import { createStoreTablesSql, type PostgresStoreOptions, postgresBackend } from "@rollcall/postgres";
import { describe, expect, it } from "vitest";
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
  [`options=-c%20SEARCH_PATH%3D${PREVIEW},public`, "options"],
];
const STATE = '{"format":1,"migrations":0,"values":{}}';
const REFUSED = expect.stringMatching(/^MISCONFIGURED: .*created with another URL.*Set the option schema: "public"/);
const ELSEWHERE =
  /^ROLLCALL_URL_OTHER_PLACE: postgres: the tables are in the schema public.*"public" keeps the present/;

/** Makes a request with discovery, leases and the store, and returns the three outcomes. */
async function use(options: PostgresStoreOptions): Promise<string[]> {
  return [
    await outcome(discoveryWith(options).lookup()),
    await outcome(leaseWith(options).check?.()),
    await outcome(storeWith(options).claim([])),
  ];
}
const FINE = ["fine", "fine", "fine"];

const urlWarningsOf = async (action: () => unknown) =>
  (await warningsOf(action)).filter((warning) => warning.startsWith("ROLLCALL_URL_"));

const keysIn = (options: PostgresStoreOptions) =>
  storeWith(options).keys({ collection: "shop/cart", from: "", limit: 9 });

function rollcall(args: readonly string[], input = "") {
  const program = join(REPOSITORY, "packages/cli/dist/bin.js");
  return spawnSync(process.execPath, [program, ...args], { encoding: "utf8", input, timeout: 30_000 });
}

describe.skipIf(!postgres)("a URL of PostgreSQL that names a schema", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);
  let databases = 0;

  /** A new database with the schema of the preview. @param query that of production, which then writes a cart */
  async function database(query?: string) {
    const name = `shop_${++databases}`;
    await admin.query(`CREATE DATABASE ${name}`);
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
    return { url, client };
  }

  async function removeComments({ client }: Awaited<ReturnType<typeof database>>): Promise<void> {
    for (const table of ["rollcall", "rollcall_lease", "rollcall_states"]) {
      await client.query(`COMMENT ON TABLE ${table} IS NULL`);
    }
  }

  it.each(FORMS)("with %s stays out of production's tables, until the option schema decides", async (query, name) => {
    const url = `${(await database("")).url}?${query}`;
    const warnings = await urlWarningsOf(async () => {
      const outcomes = await use({ url });
      expect(outcomes).toEqual([REFUSED, REFUSED, REFUSED]);
      expect(outcomes.join()).toContain(`the parameter ${name} in the URL`);
      expect(outcomes.join()).not.toContain(PREVIEW);
      expect(await keysIn({ url, schema: PREVIEW })).toEqual([]);
      expect(await keysIn({ url, schema: "public" })).toEqual(["real"]);
    });
    expect(warnings).toEqual([]);
  });

  it.each(FORMS)("with %s uses tables without a comment, with one warning", async (query) => {
    const production = await database("");
    await removeComments(production);
    const url = `${production.url}?${query}`;
    const warnings = await urlWarningsOf(async () => {
      expect(await use({ url })).toEqual(FINE);
      expect(await keysIn({ url })).toEqual(["real"]);
    });
    expect(warnings).toEqual([expect.stringMatching(ELSEWHERE)]);
    expect(warnings.join()).not.toContain(PREVIEW);
  });

  it.each(["schema=public", "currentSchema=prod", "schema=missing"])(
    "stays out of the tables of a production with %s, which goes on using them",
    async (query) => {
      const { url } = await database(query);
      expect(await use({ url: `${url}?schema=${PREVIEW}` })).toEqual([REFUSED, REFUSED, REFUSED]);
      const warnings = await urlWarningsOf(async () =>
        expect(await keysIn({ url: `${url}?${query}` })).toEqual(["real"]),
      );
      expect(warnings).toEqual(query === "schema=public" ? [] : [expect.stringMatching(ELSEWHERE)]);
    },
  );

  it("stays out with a pool, with createTable: false, and after a second question mark", async () => {
    const { url } = await database("");
    const preview = `${url}?schema=${PREVIEW}`;
    const pool = poolWith({ connectionString: preview });
    await warningsOf(async () => {
      for (const options of [
        { pool },
        { url: preview, createTable: false },
        { url: `${url}?pgbouncer=true?schema=${PREVIEW}` },
      ]) {
        expect(await use(options)).toEqual([REFUSED, REFUSED, REFUSED]);
      }
    });
  });

  it("causes no warning if the tables are in that schema, or if the URL names none", async () => {
    const { url } = await database("");
    const queries = ["schema=public", "search_path=PUBLIC", 'search_path="$user",public', "currentSchema=public,other"];
    const own = await database(`schema=${PREVIEW}`);
    const warnings = await urlWarningsOf(async () => {
      for (const query of queries) expect(await keysIn({ url: `${url}?${query}` })).toEqual(["real"]);
      expect(await keysIn({ url: `${own.url}?schema=${PREVIEW}` })).toEqual(["real"]);
    });
    expect(warnings).toEqual([]);
  });

  it("causes no warning for a name that the server truncates", async () => {
    const { url, client } = await database();
    const name = `${"branch_".repeat(8)}プレビュー`;
    await client.query(`CREATE SCHEMA "${name}"`);
    const warnings = await urlWarningsOf(async () => {
      for (const query of [`schema=${name}`, `options=-c%20search_path%3D${name}`]) {
        expect(await use({ url: `${url}?${query}` })).toEqual(FINE);
      }
    });
    expect(warnings).toEqual([]);
  });

  it("lets the program that has created the first table keep all tables", async () => {
    const { url } = await database();
    const [shop, billing] = [{ url: `${url}?currentSchema=shop` }, { url: `${url}?currentSchema=billing` }];
    await warningsOf(async () => {
      await discoveryWith(shop).lookup();
      expect([await use(billing), await use(shop)]).toEqual([[REFUSED, REFUSED, REFUSED], FINE]);
    });
  });

  it("lets a program use the tables that it has created beside those of another prefix", async () => {
    const { url } = await database("");
    await warningsOf(async () => {
      expect(await outcome(storeWith({ url: `${url}?schema=billing`, tablePrefix: "billing" }).claim([]))).toBe("fine");
    });
  });

  it("accepts a search path that leads to the schema of the user", async () => {
    const { url, client } = await database();
    await client.query("CREATE SCHEMA AUTHORIZATION CURRENT_USER");
    const warnings = await urlWarningsOf(async () => {
      expect(await use({ url })).toEqual(FINE);
      expect(await use({ url: `${url}?options=-c%20search_path%3D$user,${PREVIEW},public` })).toEqual(FINE);
    });
    expect(warnings).toEqual([]);
  });

  it("keeps no program out of a new table, if the earlier tables have no comment", async () => {
    const production = await database("");
    await removeComments(production);
    await production.client.query("DROP TABLE rollcall_states, rollcall_alarms");
    await warningsOf(async () => {
      for (const name of ["shop", "billing"]) {
        expect(await use({ url: `${production.url}?currentSchema=${name}` })).toEqual(FINE);
      }
    });
  });

  it("writes no comment on the tables of an administrator, and no swallowed password into its own", async () => {
    const { url, client } = await database(`currentSchema=public?password=${HIDDEN}`);
    await client.query(createStoreTablesSql({ tablePrefix: "granted" }));
    await storeWith({ url, tablePrefix: "granted" }).claim([]);
    const { rows } = await client.query(
      "SELECT obj_description('granted_states'::regclass) AS granted, obj_description('rollcall_states'::regclass) AS own",
    );
    expect(rows).toEqual([{ granted: null, own: "Rollcall created this table for URLs with the schema: public" }]);
  });

  it("keeps the schema that Prisma creates after a second question mark, and says how to keep its data", async () => {
    const { url, client } = await database();
    await client.query('CREATE SCHEMA "app?sslmode=require"');
    const warnings = await urlWarningsOf(async () =>
      expect(await use({ url: `${url}?schema=app?sslmode=require` })).toEqual(FINE),
    );
    expect(warnings).toEqual([expect.stringMatching(/^ROLLCALL_URL_TLS.*first set the option schema/)]);
  });

  it("is described by the schema in which the table was found", async () => {
    const discovery = discoveryWith({ url: `${(await database("schema=missing")).url}?schema=missing` });
    await warningsOf(() => discovery.lookup());
    expect(discovery.describeQuery?.()).toMatch(/, in the schema public$/);
  });

  it("keeps a node from joining production, and its log has the advice", async () => {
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

    it("is refused by export and discover, if the tables belong to another URL", async () => {
      const url = `${(await database("")).url}?search_path=${PREVIEW}`;
      for (const result of [exportOf(url), rollcall(["discover", `${url}&service=shop`])]) {
        expect(result).toMatchObject({ status: 1, stderr: expect.stringContaining("created with another URL") });
      }
    });

    it("lets export and discover warn, and import and rename refuse, if the tables have no comment", async () => {
      const production = await database("");
      await removeComments(production);
      const url = `${production.url}?search_path=${PREVIEW}`;
      const warned = { status: 0, stderr: expect.stringContaining("ROLLCALL_URL_OTHER_PLACE") };
      const exported = exportOf(url);
      expect(exported).toMatchObject(warned);
      expect(rollcall(["discover", `${url}&service=shop`]).stderr).toEqual(warned.stderr);
      await production.client.query("UPDATE rollcall_states SET key = 'later' WHERE key = 'real'");
      const refused = { status: 1, stderr: expect.stringContaining("This run has changed no record") };
      expect(rollcall(["store", "import", url, "--create", "--replace"], exported.stdout)).toMatchObject(refused);
      expect(rollcall(["store", "rename", url, ...RENAME])).toMatchObject(refused);
      expect(await keysIn({ url: production.url })).toEqual(["later"]);
    });

    it("restores records for nodes whose URL names another schema, and keeps their previews out", async () => {
      const file = exportOf((await database("")).url).stdout;
      const { url } = await database();
      expect(rollcall(["store", "import", `${url}?schema=public`, "--create"], file)).toMatchObject({ status: 0 });
      await warningsOf(async () => {
        expect(await use({ url: `${url}?currentSchema=app` })).toEqual(FINE);
        expect(await keysIn({ url: `${url}?currentSchema=app` })).toEqual(["real"]);
        expect(await use({ url: `${url}?schema=${PREVIEW}` })).toEqual([REFUSED, REFUSED, "fine"]);
      });
    });

    it("creates no tables for an import that it refuses", async () => {
      const file = exportOf((await database("")).url).stdout;
      const { url, client } = await database();
      for (const query of [`search_path=${PREVIEW}`, "database=other"]) {
        expect(rollcall(["store", "import", `${url}?${query}`, "--create"], file)).toMatchObject({ status: 1 });
      }
      expect((await client.query("SELECT FROM pg_tables WHERE tablename LIKE 'rollcall%'")).rowCount).toBe(0);
    });

    it("says where the nodes with the same URL have their tables, and can move the records from there", async () => {
      const { url, client } = await database("schema=app");
      await client.query("CREATE SCHEMA app");
      const hint = { status: 1, stderr: expect.stringContaining("have their tables in the schema public") };
      expect(exportOf(`${url}?schema=app`)).toMatchObject(hint);
      expect(rollcall(["discover", `${url}?schema=app&service=shop`])).toMatchObject(hint);
      const file = exportOf(`${url}?schema=public`).stdout;
      expect(rollcall(["store", "import", `${url}?schema=app`, "--create"], file)).toMatchObject({ status: 0 });
      expect(await keysIn({ url, schema: "app" })).toEqual(["real"]);
    });
  });
});
