import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { ClusterSystem } from "@rollcall/cluster";
import { managementHandler } from "@rollcall/management";
import type { Page, Route } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { freePort } from "../../../harness/ports.ts";
import { findNginx, type Nginx, startNginx } from "../../../harness/servers/http/nginx.ts";
import { startCluster } from "../../../system/cluster/support/node.ts";
import { BalancedCluster } from "./support/balanced-cluster.ts";
import { Browser, type Chromium, findChromium } from "./support/browser.ts";
import { TOKEN } from "./support/node.ts";

const nginx = await findServer("nginx", findNginx);
const chromium = await findServer("chromium", findChromium);

const WELL = "The cluster is well: 3 members are up and reachable.";
const { ROLLCALL_SCREENS: screens } = process.env;
const onEnd = (end: () => void | PromiseLike<void>) => onTestFinished(async () => await end());

async function signIn(page: Page): Promise<void> {
  await page.getByLabel("Token", { exact: true }).fill(TOKEN);
  await page.keyboard.press("Enter");
  await expect.poll(() => verdictOf(page)).toContain(WELL);
}

async function open(url: string) {
  const browser = await Browser.start(chromium as Chromium, [], onEnd);
  const opened = await browser.open(url, { viewport: { width: 1280, height: 900 } });
  await signIn(opened.page);
  return opened;
}

/** Three nodes in this process. The server of the first one outlives its node, as that of an application can. */
async function mounted() {
  const systems = (await startCluster(3)) as [ClusterSystem, ClusterSystem, ClusterSystem];
  const [handler] = systems.map((system) => managementHandler(system, { token: TOKEN }));
  const server = createServer(handler);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const close = () => server.close().closeAllConnections();
  onTestFinished(close);
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return { systems, url, close, ...(await open(url)) };
}

const verdictOf = (page: Page) => page.locator("#verdict").innerText();

/** Oldest first. */
const logOf = async (page: Page) => (await page.locator("#events li span").allTextContents()).reverse();

async function screenshot(page: Page, name: string): Promise<void> {
  if (screens !== undefined) await page.screenshot({ path: join(screens, `${name}.png`), fullPage: true });
}

/** Waits until the page shows this many members that are up, and no other one. */
async function settled(page: Page, count: number): Promise<void> {
  const statuses = () => page.locator("#members tbody tr > :nth-child(2)").allTextContents();
  await expect.poll(statuses).toEqual(Array(count).fill("up"));
}

/**
 * The log has each start and end that the test has caused, and the nodes that have led by their own word, in order.
 * It may also have the steps between, which gossip can skip.
 */
async function expectRealEvents(page: Page, cluster: BalancedCluster): Promise<void> {
  const isStep = (line: string) => / (joins|is leaving|is unreachable|has been removed)$/.test(line);
  const isLeader = (line: string) => line.endsWith(" leads");
  // The first two start together.
  const inOrder = (lines: readonly string[]) => [...lines.slice(0, 2).sort(), ...lines.slice(2)];
  const changes = async () => inOrder((await logOf(page)).filter((line) => !isStep(line) && !isLeader(line)));
  await expect.poll(changes).toEqual(inOrder(cluster.changes));
  await expect.poll(async () => (await logOf(page)).filter(isLeader)).toEqual(cluster.leaders);
  const log = await logOf(page);
  const times = (lines: readonly string[], text: string) => lines.filter((line) => line === text).length;
  const CAUSES = {
    joins: "is up",
    "is leaving": "has left",
    "is unreachable": "is down",
    "has been removed": "is down",
  };
  for (const line of log.filter(isStep)) {
    const [, address, step] = /^(\S+) (.*)$/.exec(line) ?? [];
    const cause = `${address} ${CAUSES[step as keyof typeof CAUSES]}`;
    expect(times(log, line), line).toBeLessThanOrEqual(times(cluster.changes, cause));
  }
}

describe.skipIf(nginx === undefined || chromium === undefined)("the page", () => {
  it("logs the real events of a rolling deploy and a kill behind a load balancer, and raises no false alarm", async () => {
    const cluster = await BalancedCluster.start(3, onEnd);
    const port = await freePort();
    const servers = cluster.setups.map(({ httpPort }) => `server 127.0.0.1:${httpPort} max_fails=0;`);
    const config = `upstream nodes { ${servers.join(" ")} }
      server { listen 127.0.0.1:${port}; location / { proxy_pass http://nodes; } }`;
    const proxy = await startNginx(nginx as Nginx, port, config);
    onTestFinished(() => proxy[Symbol.asyncDispose]());
    const { page, faults } = await open(`http://127.0.0.1:${port}/cluster/`);
    await page.evaluate(`window.said = new Set();
      new MutationObserver(() => {
        for (const { textContent } of document.querySelectorAll("#verdict .critical .what")) said.add(textContent);
      }).observe(document.getElementById("verdict"), { subtree: true, childList: true, characterData: true })`);

    const sources = new Set<string | null>();
    await expect.poll(async () => sources.add(await page.locator("#source").textContent()).size).toBeGreaterThan(1);
    expect((await logOf(page)).join("\n")).not.toContain("restarted");

    for (const place of [0, 1, 2]) {
      await cluster.stop(place, "SIGTERM");
      await cluster.startNode(place);
      await expect
        .poll(async () => (await logOf(page)).filter((line) => line.endsWith("is up")).length)
        .toBe(4 + place);
    }
    await expectRealEvents(page, cluster);
    expect(await page.evaluate("[...said]")).toEqual([]);

    await cluster.stop(0, "SIGKILL");
    await settled(page, 2);
    await cluster.startNode(0);
    await settled(page, 3);
    await expectRealEvents(page, cluster);
    await screenshot(page, "balanced");
    expect(faults).toEqual([]);
  });

  it("logs no leader that never led, after each member was replaced and its own node has restarted", async () => {
    const cluster = await BalancedCluster.start(3, onEnd);
    const { page } = await open(`http://127.0.0.1:${cluster.setups[2]?.httpPort}/cluster/`);
    for (const [place, signal] of [
      [1, "SIGTERM"],
      [0, "SIGKILL"],
      [2, "SIGTERM"],
    ] as const) {
      await cluster.stop(place, signal);
      if (place !== 2) await settled(page, 2);
      await cluster.startNode(place);
      await settled(page, 3);
    }
    await expectRealEvents(page, cluster);
  });

  it("does not say that the other members leave when its own node has left", async () => {
    const { page, systems } = await mounted();
    await systems[0].shutdown();
    await expect.poll(() => verdictOf(page)).toContain(`${systems[0].cluster.self.address} has left the cluster.`);
    await screenshot(page, "left");
    expect(await page.locator("#members").textContent()).not.toMatch(/it is leaving/);
    expect(await page.locator("#members").textContent()).toContain("this node is leaving");
    expect(await page.getByText("Not up to date").isVisible()).toBe(true);
  });

  it("stays signed in if one node behind a load balancer refuses the token", async () => {
    const { page, systems } = await mounted();
    let requests = 0;
    const json = { error: { code: "UNAUTHORIZED", message: "This node does not accept the token." } };
    await page.route("**/nodes?*", (route) =>
      requests++ % 2 ? route.continue() : route.fulfill({ status: 403, json }),
    );
    await systems[2].shutdown();
    await expect.poll(() => page.locator("body").innerText()).toMatch(/2 members|asks for its token/);
    expect(await page.locator("#sign-in").isVisible()).toBe(false);
  });

  it("works in ten tabs", async () => {
    const { page, systems, url } = await mounted();
    const tabs = [page];
    while (tabs.length < 10) {
      const tab = await page.context().newPage();
      await tab.goto(url);
      await signIn(tab);
      tabs.push(tab);
    }
    await systems[2].shutdown();
    for (const tab of tabs) await expect.poll(() => verdictOf(tab)).toContain("The cluster is well: 2 members");
  });

  it("says that the browser is offline, and does not blame the node", async () => {
    const { page } = await mounted();
    await page.context().setOffline(true);
    await expect.poll(() => verdictOf(page)).toMatch(/offline|responded/);
    expect(await verdictOf(page)).toContain("This browser is offline");
    expect(await verdictOf(page)).not.toContain("Critical");
    await page.context().setOffline(false);
    await expect.poll(() => verdictOf(page)).toContain(WELL);
  });

  it("asks again two seconds after a slow response", async () => {
    const { page } = await mounted();
    const slow = Promise.withResolvers<Route>();
    await page.route("**/nodes?*", slow.resolve, { times: 1 });
    const route = await slow.promise;
    // The delay is the fault. It is shorter than the time after which the page sends a second request.
    await delay(2_500);
    await Promise.all([page.waitForEvent("requestfinished"), route.continue()]);
    const respondedAt = performance.now();
    await page.waitForRequest("**/nodes?*");
    expect(performance.now() - respondedAt).toBeLessThan(6_000);
  });

  it("stops saying Live while its requests hang, before they time out", async () => {
    const { page } = await mounted();
    await page.route("**/nodes?*", () => {});
    const freshness = page.locator("#freshness");
    await expect.poll(() => freshness.innerText()).not.toMatch(/^Live/);
    expect(await freshness.innerText()).toMatch(/^Waiting/);
    expect(await page.title()).toBe("Not up to date – orders");
    await screenshot(page, "waiting");
  });

  it("says that its own node is starting after a restart, and not that the cluster is in a critical state", async () => {
    const cluster = await BalancedCluster.start(3, onEnd);
    const { page } = await open(`http://127.0.0.1:${cluster.setups[2]?.httpPort}/cluster/`);
    await cluster.stop(2, "SIGKILL");
    await expect.poll(() => verdictOf(page)).toContain("This page has had no response");
    // The members accept connections and do not respond, so the start lasts until the page has shown it.
    for (const place of [0, 1]) cluster.signal(place, "SIGSTOP");
    const started = cluster.startNode(2);
    await expect.poll(() => verdictOf(page)).not.toContain("This page has had no response");
    await screenshot(page, "starting");
    expect.soft(await verdictOf(page)).toContain(`${cluster.address(2)} is starting`);
    expect.soft(await verdictOf(page)).not.toMatch(/Critical|is well/);
    for (const place of [0, 1]) cluster.signal(place, "SIGCONT");
    await started;
    await settled(page, 3);
  });

  it("marks what it shows as old while it is paused or gets no response", async () => {
    const { close, page } = await mounted();
    const old = page.getByText(/^Not up to date: this is the state of \d\d:\d\d:\d\d\.$/);
    expect(await old.isVisible()).toBe(false);
    await page.getByRole("button", { name: "Pause" }).click();
    await expect.poll(() => old.isVisible()).toBe(true);
    expect(await page.title()).toBe("Not up to date – orders");
    await page.getByRole("button", { name: "Continue" }).click();
    await expect.poll(() => old.isVisible()).toBe(false);
    close();
    await expect.poll(() => verdictOf(page)).toContain("This page has had no response since");
    expect(await old.isVisible()).toBe(true);
    await screenshot(page, "no-response");
  });
});
