import { postgresBackend } from "@rollcall/postgres";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { warningsOf } from "../../../packages/core/test/support/url-forms.ts";
import { postgres } from "./programs.ts";
import { cart, clientOf, serverWithAdmin, writesTo } from "./support.ts";

describe.skipIf(!postgres)("the first start on PostgreSQL", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);
  await admin.query("CREATE USER app PASSWORD 'secret'; CREATE ROLE keeper");
  const urlOf = (database: string) => new URL(`/${database}`, server.url({ name: "app", secret: "secret" })).href;

  /** A new database of the user, with a connected administrator. */
  async function database(name: string) {
    await admin.query(`CREATE DATABASE ${name} OWNER app`);
    return await clientOf(new URL(`/${name}`, server.url()).href);
  }

  /** Uses all parts of a backend. @returns the warnings, apart from those of new tables */
  async function start(url: string, options: { schema?: string } = {}): Promise<string[]> {
    const warn = vi.fn();
    const ofProcess = await warningsOf(async () => {
      const node = { system: "shop", onCreated() {} };
      await using parts = postgresBackend({ url, timeoutMs: 20_000, ...options }).open(node);
      const store = parts.store as NonNullable<typeof parts.store>;
      await parts.discovery.lookup();
      await parts.lease?.values?.read("record");
      await store.claim([], { logger: { warn } });
      const writes = await writesTo(store, [cart(1)], { state: "{}", alarms: [{ name: "expire", at: 1 }] });
      expect(await store.commit(writes)).toEqual(["ok"]);
    });
    return [...ofProcess, ...warn.mock.calls.map(([, message]) => message)];
  }

  it.each([
    ["plain", "", {}],
    ["parameter", "?schema=public", {}],
    ["option", "", { schema: "public" }],
  ])("neither reads nor writes a comment, so pg_description may be revoked (%s)", async (name, query, options) => {
    const client = await database(`of_${name}`);
    await client.query("REVOKE ALL ON pg_description FROM PUBLIC");
    expect(await start(urlOf(`of_${name}`) + query, options)).toEqual([]);
    const comments = "SELECT FROM pg_description JOIN pg_class ON oid = objoid WHERE relname LIKE 'rollcall%'";
    expect((await client.query(comments)).rowCount).toBe(0);
  });

  it("works if an event trigger gives new tables to another owner, and logs the index for that owner", async () => {
    const client = await database("handed");
    await client.query(`CREATE FUNCTION hand_over() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
      DECLARE name text; BEGIN
        FOR name IN SELECT object_identity FROM pg_event_trigger_ddl_commands() WHERE object_type = 'table' LOOP
          EXECUTE format('ALTER TABLE %1$s OWNER TO keeper; GRANT ALL ON %1$s TO app', name);
        END LOOP; END $$;
      CREATE EVENT TRIGGER hand_over ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION hand_over()`);
    const warnings = await start(urlOf("handed"));
    expect(warnings).toEqual([expect.stringContaining("Let its owner run: CREATE INDEX")]);
    await client.query(warnings.join().replace(/.* run: /, ""));
    expect((await client.query("SELECT FROM pg_indexes WHERE indexname = 'rollcall_alarms_due'")).rowCount).toBe(1);
    expect(await start(urlOf("handed"))).toEqual([]);
  });

  it("with PGDATABASE and no database in the URL uses that database, without a warning", async () => {
    const client = await database("staging");
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv("PGDATABASE", "staging");
    expect(await start(urlOf(""))).toEqual([]);
    expect((await client.query("SELECT FROM rollcall_states")).rowCount).toBe(1);
  });
});
