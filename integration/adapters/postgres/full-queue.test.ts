import { describe, expect, it } from "vitest";
import { postgres } from "./programs.ts";
import { discoveryWith, SELF, serverWithAdmin } from "./support.ts";

describe.skipIf(!postgres)("a server whose queue of notifications is full", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);

  it("still registers and removes an instance", async () => {
    // The queue of PostgreSQL 15 has 8 GB. This is the error of `PreCommit_Notify` in its `commands/async.c`.
    await admin.query(`CREATE OR REPLACE FUNCTION pg_catalog.pg_notify(text, text) RETURNS void LANGUAGE plpgsql AS $$
      BEGIN RAISE 'too many notifications in the NOTIFY queue' USING ERRCODE = 'program_limit_exceeded'; END $$`);
    const discovery = discoveryWith({ url: server.url() });
    const announcement = await discovery.announce(SELF);
    expect(await discovery.lookup()).toMatchObject([SELF]);
    await announcement[Symbol.asyncDispose]();
    expect(await discovery.lookup()).toEqual([]);
  });
});
