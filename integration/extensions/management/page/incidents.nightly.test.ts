/** What an operator sees of a cluster on PostgreSQL while the database or a node stops. */
import { join } from "node:path";
import { managementServer, type NodesReport } from "@rollcall/management";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import { freePort } from "../../../harness/ports.ts";
import { NodeProcess } from "../../../harness/processes/node-process.ts";
import { findNginx, type Nginx, startNginx } from "../../../harness/servers/http/nginx.ts";
import { findPostgres, PostgresServer } from "../../../harness/servers/postgres.ts";
import { run } from "../../../harness/servers/run.ts";
import { startNode } from "../../../system/cluster/support/node.ts";
import { accessibilityProblems, Browser, type Chromium, findChromium } from "./support/browser.ts";
import { type BackendSetup, TOKEN } from "./support/node.ts";
import { shows, signIn, takePicture } from "./support/operator.ts";

const chromium = await findServer("chromium", findChromium);
const nginx = await findServer("nginx", findNginx);
const postgres = await findServer("postgres", findPostgres);

const PROGRAM = `${import.meta.dirname}/programs/backend-node.ts`;
const WELL = "The cluster is well: 3 members";

/** Starts PostgreSQL, three nodes and a browser for the tests of a suite. */
function useCluster() {
  const ending = new AsyncDisposableStack();
  const nodes: { readonly child: NodeProcess; readonly httpPort: number }[] = [];
  const cluster = {
    ending,
    nodes,
    database: undefined as unknown as PostgresServer,
    browser: undefined as unknown as Browser,
    async add(): Promise<void> {
      const setup: BackendSetup = { url: cluster.database.url(), httpPort: await freePort() };
      const child = new NodeProcess(PROGRAM, { setup });
      ending.defer(async () => void (await child.kill()));
      await child.line((line) => line === "up");
      nodes.push({ child, httpPort: setup.httpPort });
    },
    async open(port = nodes[0]?.httpPort): Promise<Page> {
      const { page } = await cluster.browser.open(`http://127.0.0.1:${port}/`, {
        viewport: { width: 1280, height: 900 },
      });
      await signIn(page, TOKEN);
      await page.locator("#details").waitFor();
      return page;
    },
    async explain(): Promise<string> {
      const command = [process.execPath, join(REPOSITORY, "packages/cli/dist/bin.js"), "explain"];
      const options = ["--url", `http://127.0.0.1:${nodes[0]?.httpPort}`];
      // Its exit code is 1 if something is wrong.
      return await run(["sh", "-c", `ROLLCALL_TOKEN=${TOKEN} "$@" || true`, "sh", ...command, ...options]);
    },
  };
  beforeAll(async () => {
    cluster.database = ending.use(await PostgresServer.start(postgres as NonNullable<typeof postgres>));
    cluster.browser = await Browser.start(chromium as Chromium, [], (act) => ending.defer(act));
    while (nodes.length < 3) await cluster.add();
  });
  afterAll(() => ending.disposeAsync());
  return cluster;
}

const headlineOf = (page: Page) => page.locator("#verdict .headline .what").innerText();
const toBackend = (page: Page) => page.locator('#members [data-title="To backend"]').allInnerTexts();
const cannotRun = chromium === undefined || nginx === undefined || postgres === undefined;

describe.skipIf(cannotRun)("the page of a cluster whose PostgreSQL stops", () => {
  const cluster = useCluster();
  let page: Page;

  it.each([768, 900, 1_024])("is no wider than a window of %i pixels, and breaks no name", async (width) => {
    page ??= await cluster.open();
    await shows(page, "#members", "reconciliation");
    await page.setViewportSize({ width, height: 900 });
    await takePicture(page, `members-${width}`);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
    const lines = `(() => {
      const text = [...document.querySelectorAll('#members [data-title="Singletons"]')].find((cell) => cell.textContent).firstChild;
      const range = new Range();
      range.setStart(text, text.data.indexOf("reconciliation"));
      range.setEnd(text, text.data.length);
      return range.getClientRects().length;
    })()`;
    expect(await page.evaluate(lines)).toBe(1);
    expect(await accessibilityProblems(page)).toEqual([]);
  });

  it("shows no time to the backend during the outage, and neither does rollcall explain", async () => {
    await page.setViewportSize({ width: 1280, height: 900 });
    await expect.poll(() => toBackend(page)).toEqual(Array(3).fill(expect.stringMatching(/ms$/)));
    await cluster.database.stopImmediately();
    cluster.nodes[0]?.child.signal("SIGUSR2");
    await shows(page, "#verdict", "SUSPENDED_BY_REGISTRY");
    await takePicture(page, "outage");
    expect(await toBackend(page)).toEqual(["fails", "fails", "fails"]);
    expect(await cluster.explain()).not.toContain("a round trip takes");
  });

  it("names PostgreSQL as the cause, and does not blame the network", async () => {
    expect(await headlineOf(page)).toMatch(/PostgreSQL\.$/);
    await shows(page, "#owned", /PostgreSQL|its hosts have suspended/);
    await page.getByLabel("Key", { exact: true }).fill("customer-1");
    await page.getByRole("button", { name: "Look up" }).click();
    await shows(page, "#entity", /PostgreSQL|cut off|did not respond/);
    expect(await page.locator("#entity").innerText()).toContain("PostgreSQL");
    await takePicture(page, "outage-dialog");
    expect(await page.locator("body").innerText()).not.toMatch(/cut off|the registry/);
    await page.keyboard.press("Escape");
    expect(await cluster.explain()).toMatch(/suspended on .*PostgreSQL/s);
  });

  it("is well again as soon as calls work, although discovery still waits for its next attempt", async () => {
    const readNodes = async () => {
      const response = await fetch(`http://127.0.0.1:${cluster.nodes[0]?.httpPort}/nodes`, {
        headers: { authorization: `Bearer ${TOKEN}` },
      });
      return ((await response.json()) as NodesReport).nodes.map(
        ({ explanation }) => explanation?.join.discovery?.retryInMs ?? 0,
      );
    };
    await expect.poll(async () => Math.max(...(await readNodes())), { timeout: 90_000 }).toBeGreaterThan(24_000);
    await cluster.database.start();
    await expect.poll(() => headlineOf(page), { timeout: 20_000 }).toContain(WELL);
    await takePicture(page, "after-the-outage");
    expect(await page.locator("#verdict").innerText()).toMatch(/Counter\.audit.* have failed, and no longer do/);
  });
});

describe.skipIf(cannotRun)("the page of a cluster in which a node is stopped", () => {
  const cluster = useCluster();
  let pages: [direct: Page, balanced: Page];
  let stoppedAt: number;

  beforeAll(async () => {
    const port = await freePort();
    const servers = cluster.nodes.map(({ httpPort }) => `server 127.0.0.1:${httpPort} max_fails=0;`);
    const config = `upstream nodes { ${servers.join(" ")} }
      server { listen 127.0.0.1:${port}; location / { proxy_pass http://nodes; } }`;
    cluster.ending.use(await startNginx(nginx as Nginx, port, config));
    pages = [await cluster.open(), await cluster.open(port)];
  });

  it("keeps refreshing while the node is silent, also behind a load balancer", async () => {
    const [direct, balanced] = pages;
    await shows(balanced, "#verdict", WELL);
    await balanced.evaluate(`window.said = new Set();
      new MutationObserver(() => said.add(announcement.textContent)).observe(announcement, { childList: true })`);
    const askedAt: number[] = [];
    direct.on("request", () => void askedAt.push(performance.now()));
    let responses = 0;
    balanced.on("response", () => void responses++);
    stoppedAt = Date.now();
    cluster.nodes[2]?.child.signal("SIGSTOP");
    await shows(direct, "#verdict", "MEMBER_LOST");
    const before = responses;
    await expect.poll(() => responses).toBeGreaterThan(before + 3);
    // The node itself waits two seconds for the silent one.
    expect.soft(Math.max(...askedAt.slice(1).map((at, index) => at - (askedAt[index] as number)))).toBeLessThan(6_000);
    expect(String(await balanced.evaluate("[...said]"))).not.toContain("no response");
  });

  it("gives a time near the stop, keeps it while the witnesses are replaced, and logs the events in order", async () => {
    const [direct] = pages;
    const timeIn = async (page: Page) =>
      /stopped responding before (\S+?)[ .,]/.exec(await page.locator("#verdict").innerText())?.[1];
    const said = await timeIn(direct);
    const nextSeconds = Array.from({ length: 7 }, (_, second) =>
      new Date(stoppedAt + 1_000 * second).toISOString().slice(11, 19),
    );
    expect.soft(nextSeconds).toContain(said);
    const log = await direct.locator("#events li span").allTextContents();
    expect
      .soft(
        log
          .slice(
            0,
            log.findIndex((line) => line.endsWith("is down")),
          )
          .join(),
      )
      .not.toContain("is unreachable");

    await cluster.nodes[2]?.child.kill();
    for (const { child } of cluster.nodes.slice(0, 2)) {
      await cluster.add();
      child.signal("SIGTERM");
      await child.exited;
    }
    await cluster.add();
    const later = await cluster.open(cluster.nodes.at(-1)?.httpPort);
    await shows(later, "#verdict", "RECENT_CRASHES");
    expect(await timeIn(later)).toBe(said);
  });
});

it.skipIf(cannotRun)("two clusters behind one host name never receive the token of the other", async () => {
  const tokens = { orders: "the-token-of-the-orders", billing: "the-token-of-the-billing" };
  const locations: string[] = [];
  for (const [name, token] of Object.entries(tokens)) {
    const server = await managementServer(await startNode(), { port: 0, token });
    onTestFinished(() => server.close());
    locations.push(`location /${name}/ { proxy_pass ${server.url}/; }`);
  }
  const port = await freePort();
  await using _proxy = await startNginx(
    nginx as Nginx,
    port,
    `server { listen 127.0.0.1:${port}; ${locations.join(" ")} }`,
  );
  const browser = await Browser.start(chromium as Chromium, [], onTestFinished);
  const { page } = await browser.open(`http://127.0.0.1:${port}/orders/`);
  const sent = new Set<string>();
  page.on("request", (request) => {
    const token = request.headers()["x-rollcall-token"];
    if (token) sent.add(`${new URL(request.url()).pathname.split("/")[1]} ${token}`);
  });
  for (const [name, token] of Object.entries(tokens)) {
    await page.goto(`http://127.0.0.1:${port}/${name}/`);
    await signIn(page, token);
    await page.locator("#details").waitFor();
  }
  await page.goto(`http://127.0.0.1:${port}/orders/`);
  await shows(page, "body", /Forget token|asks for its token/);
  expect([...sent]).toEqual(Object.entries(tokens).map(([name, token]) => `${name} ${token}`));
  expect(await page.locator("#sign-in").isVisible()).toBe(false);
});
