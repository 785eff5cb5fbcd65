/** Plays the recipes of "Staging and previews", and blue and green of "Deploys", with the service of the tutorial. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { PostgresServer } from "../harness/servers/postgres.ts";
import { follow } from "./support/backup-steps.ts";
import { postgresWithClients } from "./support/postgres-clients.ts";
import { forTests, release, replaced, startService } from "./support/tutorial-service.ts";

const page = readFileSync(join(REPOSITORY, "docs/production/staging.md"), "utf8");
const deploys = readFileSync(join(REPOSITORY, "docs/production/deploys.md"), "utf8");
const example = (word: string) => examplesIn(page + deploys).find(({ code }) => code.includes(word))?.code as string;
const SHOWS = Array.from({ length: 20 }, (_, at) => `show-${at}`);

type Service = Awaited<ReturnType<typeof startService>>;

/** Holds a seat of each show. @returns the distinct statuses */
async function hold(service: Service, seat: string, customer: string): Promise<number[]> {
  return [...new Set(await Promise.all(SHOWS.map((show) => service.post(`hold/${show}/${seat}/${customer}`))))];
}

/** Starts production, in which Ada holds the seat A1 of each show. */
async function prepare(signal: AbortSignal) {
  const { clientEnv, ...postgres } = postgresWithClients as NonNullable<typeof postgresWithClients>;
  const server = await PostgresServer.start(postgres);
  onTestFinished(() => server[Symbol.asyncDispose]());
  const admin = new pg.Client(server.url());
  await admin.connect();
  onTestFinished(() => admin.end());
  await admin.query("CREATE DATABASE other");
  const [url, otherUrl] = [server.url(), server.url().replace(/postgres$/, "other")];
  const folder = release(forTests);
  const start = (DATABASE_URL: string, env = {}) => startService(folder, { DATABASE_URL, RELEASE: "blue", ...env });
  const env = { ...clientEnv, PRODUCTION_URL: url, PREVIEW_URL: otherUrl, STAGING_URL: otherUrl };
  const step = (heading: string) => follow(heading, { cwd: folder, env, signal }, page);
  const production = await start(url);
  expect(await hold(production, "A1", "ada")).toEqual([200]);
  return { admin, folder, otherUrl, production, start, step, url };
}

describe.skipIf(postgresWithClients === undefined)("the page on staging", { timeout: 180_000 }, () => {
  it("starts a preview that has the state of production, and does not change it", async ({ signal }) => {
    const { otherUrl, production, start, step } = await prepare(signal);
    await step("Dump production");
    await step("Fill the preview");
    const copy = new pg.Client(otherUrl);
    await copy.connect();
    const tables = "SELECT relname FROM pg_stat_user_tables ORDER BY 1";
    const { rows } = await copy.query(tables).finally(() => copy.end());
    expect(rows).toEqual([{ relname: "rollcall_alarms" }, { relname: "rollcall_states" }]);
    const preview = await start(otherUrl);
    expect([await hold(preview, "A1", "bob"), await hold(preview, "A2", "bob")]).toEqual([[409], [200]]);
    expect(await hold(production, "A2", "eve")).toEqual([200]);
  });

  it("restores production into a running staging, which serves after a rolling restart", async ({ signal }) => {
    const { otherUrl, start, step } = await prepare(signal);
    const old = [await start(otherUrl), await start(otherUrl)] as const;
    expect(await hold(old[0], "A2", "bob")).toEqual([200]);
    await step("Dump production");
    await step("Replace the state of staging");
    await start(otherUrl);
    await old[0].program.kill("SIGTERM");
    const staging = await start(otherUrl);
    await old[1].program.kill("SIGTERM");
    await expect.poll(() => hold(staging, "A1", "bob")).toEqual([409]);
    expect(await hold(staging, "A2", "eve")).toEqual([200]);
  });

  it("keeps the entities on blue until green is promoted and blue has stopped", async ({ signal }) => {
    const { production: blue, url } = await prepare(signal);
    const check = /promoted: .*?"\)/.exec(example("promoted"))?.[0];
    const folder = release((file, code) => {
      const own = forTests(file, code);
      if (file === "main.ts") return `import { existsSync } from "node:fs";${replaced(own, "ready: {", `$&${check},`)}`;
      // Green shows itself by refusing each seat.
      return own.replace("const { storage }", "return false; $&");
    });
    const green = await startService(folder, { DATABASE_URL: url, RELEASE: "green" }, "CHECK_FAILED");
    expect(await hold(blue, "A1", "ada")).toEqual([200]);
    writeFileSync(join(folder, "promoted"), "");
    await expect.poll(() => green.report("ready")).toMatchObject({ ready: true });
    expect(await hold(green, "A1", "ada")).toEqual([200]);
    await blue.program.kill("SIGTERM");
    expect(await hold(green, "A1", "ada")).toEqual([409]);
  });

  it("runs a script as a client", async ({ signal }) => {
    const { folder, production, url } = await prepare(signal);
    const code = example("settings.client").replace(
      /^.*?(?=import \{ ClusterSystem)/s,
      'import { Show } from "./show.ts";\n',
    );
    writeFileSync(join(folder, "script.ts"), code);
    const script = startProgram(join(folder, "script.ts"), { env: { DATABASE_URL: url } });
    expect([await script.exited, script.stdout]).toEqual([{ code: 0, signal: null }, "true\n"]);
    expect(await production.post("hold/premiere/A9/bob")).toBe(409);
  });

  it("leaves the database idle at zero nodes, and keeps states and alarms", async ({ signal }) => {
    const { admin, production, start, url } = await prepare(signal);
    const sessions = "SELECT FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()";
    await production.program.kill("SIGTERM");
    const last = await start(url, { HOLD_MS: "2000" });
    expect(await hold(last, "A2", "bob")).toEqual([200]);
    await last.program.kill("SIGTERM");
    await expect.poll(async () => (await admin.query(sessions)).rowCount).toBe(0);
    const next = await start(url);
    expect(await hold(next, "A1", "eve")).toEqual([409]);
    await expect.poll(() => hold(next, "A2", "eve")).toEqual([200]);
  });
});
