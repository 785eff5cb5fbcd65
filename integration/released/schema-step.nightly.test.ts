import { postgresBackend } from "@rollcall/postgres";
import { expect, it, onTestFinished } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { numbersTo } from "../harness/registries/numbers.ts";
import { findPostgres, type Postgres, PostgresServer } from "../harness/servers/postgres.ts";
import { IN_TIME_MS } from "../harness/timeouts.ts";
import { LAST_RELEASE } from "./releases.ts";
import { queryPostgres } from "./stored/support/databases.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";
import { Service } from "./support/service.ts";

/** The query of the step in CHANGELOG.md. */
const WHERE_ARE_THE_TABLES = "SELECT DISTINCT schemaname FROM pg_tables WHERE tablename LIKE 'rollcall%'";

const postgres = await findServer("postgres", findPostgres);
const release = await findRelease(LAST_RELEASE);

it.skipIf(!postgres)(
  `a service of release ${LAST_RELEASE} whose tables are further along the search_path sets the option schema, and rolls without a failed call`,
  { timeout: 300_000 },
  async () => {
    const database = await PostgresServer.start(postgres as Postgres);
    onTestFinished(() => database[Symbol.asyncDispose]());
    const url = `${database.url()}?schema=app`;
    const service = new Service(url);
    const { left, servers } = service;
    while (servers.length < 3) await (await service.addServer(release)).process.ask("keepCalling");
    await service.untilAllHaveCalled();
    // The first migration of the application has come after the first node.
    await queryPostgres(database.url(), "CREATE SCHEMA app");

    await using unchanged = postgresBackend({ url, timeoutMs: IN_TIME_MS }).open({ system: "orders" });
    await expect(unchanged.discovery.lookup()).rejects.toThrow('Set the option schema: "public"');

    const schemas = () => queryPostgres(database.url(), WHERE_ARE_THE_TABLES) as Promise<{ schemaname: string }[]>;
    const schema = (await schemas())[0]?.schemaname;
    for (const _ of numbersTo(servers.length)) {
      await (await service.addServer(TODAY, schema)).process.ask("keepCalling");
      await service.untilAllHaveCalled();
      await service.removeOldest(servers);
      await service.untilAllHaveCalled();
    }
    while (servers.length > 0) await service.removeOldest(servers);

    expect(left.flatMap(({ failures, name }) => failures.map((failure) => `${name}: ${failure}`))).toEqual([]);
    // No node is left that could have a count in its memory.
    const stored = await (await service.addServer(TODAY, schema)).process.ask("read");
    for (const [counter, count] of Object.entries(stored)) {
      const returned = left.flatMap(({ counts }) => counts[counter] ?? []).sort((a, b) => a - b);
      expect(returned, `the counts of ${counter}`).toEqual(numbersTo(returned.length));
      if (!counter.startsWith("handed-over")) expect(count, `the stored count of ${counter}`).toBe(returned.length);
    }
    expect(await schemas()).toEqual([{ schemaname: "public" }]);
  },
);
