/** What an operator sees of an outage of each database, during which a run of a job is in progress. */
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { freePort } from "../../../harness/ports.ts";
import { NodeProcess } from "../../../harness/processes/node-process.ts";
import { findMysql } from "../../../harness/servers/install/mysql.ts";
import { findMongodb, MongodbServer } from "../../../harness/servers/mongodb.ts";
import { MysqlServer } from "../../../harness/servers/mysql.ts";
import { findPostgres, PostgresServer } from "../../../harness/servers/postgres.ts";
import { findChromium } from "./support/browser.ts";
import { type BackendSetup, TOKEN } from "./support/node.ts";
import { shows, signIn, takePicture, useBrowser } from "./support/operator.ts";

const chromium = await findServer("chromium", findChromium);
const mongodb = await findServer("mongodb", findMongodb);
const mysql = await findServer("mysql", findMysql);
const postgres = await findServer("postgres", findPostgres);

const PROGRAM = `${import.meta.dirname}/programs/backend-node.ts`;

/** Each function starts a server for one test. It is undefined if the server is not available. */
const DATABASES = {
  PostgreSQL:
    postgres &&
    (async () => {
      const server = await PostgresServer.start(postgres);
      return { server, url: server.url(), process: { kill: server.stopImmediately, start: server.start } };
    }),
  MySQL:
    mysql &&
    (async () => {
      const server = await MysqlServer.start(mysql);
      return { server, url: server.url(), process: server.process };
    }),
  MongoDB:
    mongodb &&
    (async () => {
      const server = await MongodbServer.start(mongodb);
      return { server, url: `mongodb://${server.address}/shop`, process: server.process };
    }),
};

async function startNode(url: string, hasJob: boolean): Promise<string> {
  const setup: BackendSetup = { url, hasJob, httpPort: await freePort() };
  const child = new NodeProcess(PROGRAM, { setup });
  onTestFinished(async () => void (await child.kill()));
  await child.line((line) => line === "up");
  return `http://127.0.0.1:${setup.httpPort}/`;
}

describe.skipIf(chromium === undefined)("the page", () => {
  const open = useBrowser(chromium);

  it.for(Object.entries(DATABASES))(
    "names %s as the cause of an outage and of a run that it cut short, and shows the recovery",
    { timeout: 240_000 },
    async ([name, start], { skip }) => {
      if (start === undefined) return skip();
      const { process, server, url } = await start();
      onTestFinished(async () => await server[Symbol.asyncDispose]());
      const [address] = await Promise.all([startNode(url, false), startNode(url, true)]);
      const page = await open(address);
      const toBackend = () => page.locator('#members [data-title="To backend"]').allInnerTexts();
      const problems = () => page.locator("#verdict :is(.critical, .warning) .what").allInnerTexts();
      await signIn(page, TOKEN);
      await shows(page, "#verdict", "The cluster is well: 2 members");
      await shows(page, '#work [data-key="Jobs"]', "running for");

      await process.kill();
      await shows(page, "#verdict .headline .what", new RegExp(`are suspended on .* cannot use ${name}\\.$`));
      await shows(page, "#verdict .headline", `Check that ${name} runs`);
      await expect.poll(toBackend).toEqual(["fails", "fails"]);
      await shows(page, "#verdict", "JOB_INTERRUPTED");
      await takePicture(page, `outage-${name}`);
      expect.soft(await page.locator("body").innerText()).not.toMatch(/crashed|cut off|the registry|secret-of/);

      await process.start();
      await expect.poll(toBackend).toEqual(Array(2).fill(expect.stringMatching(/ms$/)));
      await expect.poll(problems).toEqual([expect.stringContaining("The last run of the job export")]);
      await takePicture(page, `after-outage-${name}`);
      expect(await problems()).toEqual([`The last run of the job export was cut short by an outage of ${name}.`]);
    },
  );
});
