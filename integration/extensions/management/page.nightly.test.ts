import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { addressOf, findFaultyNetworks, nodeAt } from "../../harness/network/site.ts";
import { accessibilityProblems, Browser, type Chromium, findChromium, type OpenPage } from "./page/support/browser.ts";
import { PageCluster } from "./page/support/cluster.ts";
import { PROTECTED_PORT, TOKEN } from "./page/support/node.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const chromium = await findServer("chromium", findChromium);

const WELL = "The cluster is well: 5 members are up and reachable.";

/** Set this variable to a folder to get a picture of each state. */
const { ROLLCALL_SCREENS: screens } = process.env;

// Each test leaves a healthy cluster behind.
describe.skipIf(namespaces === undefined || chromium === undefined)("the page, opened on node 1 of 5,", () => {
  const ending = new AsyncDisposableStack();
  let cluster: PageCluster;
  let browser: Browser;
  let desktop: OpenPage;
  let phone: OpenPage;

  beforeAll(async () => {
    const onEnd = (act: () => void | PromiseLike<void>) => ending.defer(act);
    cluster = await PageCluster.start(5, onEnd);
    browser = await Browser.start(chromium as Chromium, cluster.site.machine(1).prefix, onEnd);
    desktop = await browser.open(cluster.pageOf(1), { viewport: { width: 1280, height: 900 } });
    phone = await browser.open(cluster.pageOf(1), { viewport: { width: 360, height: 740 } });
  });
  afterAll(() => ending.disposeAsync());

  /** Waits until both pages begin with this text, and takes their pictures. */
  async function shows(headline: string, name?: string): Promise<void> {
    for (const { page, faults } of [desktop, phone]) {
      await expect.poll(() => page.locator("#verdict .what").first().textContent()).toContain(headline);
      expect(faults).toEqual([]);
    }
    if (name === undefined || screens === undefined) return;
    mkdirSync(screens, { recursive: true });
    for (const colorScheme of ["light", "dark"] as const) {
      for (const [{ page }, suffix] of [[desktop, ""] as const, [phone, "-phone"] as const]) {
        await page.emulateMedia({ colorScheme });
        await page.screenshot({ path: join(screens, `${name}${suffix}-${colorScheme}.png`), fullPage: true });
      }
    }
  }

  /** The cells between two nodes in the table of reachability, both ways. */
  async function between(page: Page, one: number, other: number): Promise<(string | null)[]> {
    const cell = (row: number, column: number) =>
      page.locator(`#reachability tbody tr:nth-child(${row}) td:nth-child(${column + 1})`).getAttribute("class");
    return [await cell(one, other), await cell(other, one)];
  }

  it("says that the cluster is well, accessibly and without scrolling sideways", async () => {
    await shows(WELL, "healthy");
    for (const { page } of [desktop, phone]) {
      for (const colorScheme of ["light", "dark"] as const) {
        await page.emulateMedia({ colorScheme });
        expect(await accessibilityProblems(page)).toEqual([]);
      }
      const { width = 0 } = page.viewportSize() ?? {};
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
    }
  });

  it("shows how many workers run", async () => {
    await expect.poll(() => desktop.page.getByRole("table", { name: "Workers" }).textContent()).toContain("8 of 8");
  });

  it("shows the names that programs choose as text", async () => {
    await expect
      .poll(() => desktop.page.locator("#calls").textContent())
      .toContain("Stock<img src=x onerror=alert(1)>.reserve");
    expect(await desktop.page.locator("img").count()).toBe(0);
  });

  it("names a process that has ended, and notices that it is back", async () => {
    await cluster.kill(5);
    await shows(`The process of ${nodeAt(5)} has ended.`, "crash");
    await cluster.startNode(5);
    await shows(WELL);
  });

  it("shows a partition and its healing", async () => {
    await cluster.site.cut([1, 2, 3], [4, 5]);
    await shows(`2 of 5 members cannot be reached: ${nodeAt(4)} and ${nodeAt(5)}.`, "split");
    await expect.poll(() => between(desktop.page, 2, 5)).toEqual(["unreachable", "unknown"]);
    expect(await accessibilityProblems(desktop.page)).toEqual([]);
    await cluster.site.heal();
    await shows(WELL, "healed");
    // The log has the view of the member that has been up longest, which can be on either side.
    await expect
      .poll(() => desktop.page.locator("#events").textContent())
      .toMatch(new RegExp(`(${nodeAt(1)}|${nodeAt(4)}) is reachable again`));
  });

  it("shows a link between two other nodes that carries one direction only", async () => {
    await cluster.site.deafen(3, [4]);
    await shows(`The link between ${nodeAt(3)} and ${nodeAt(4)} is broken.`, "one-way");
    await expect.poll(() => between(desktop.page, 3, 4)).toContain("unanswered");
    await cluster.site.heal();
    await shows(WELL);
  });

  it("says that its own node is away, and continues after the restart", async () => {
    await cluster.kill(1);
    await shows("This page has had no response since", "away");
    await cluster.startNode(1);
    await shows(WELL);
    await expect.poll(() => desktop.page.locator("#events").textContent()).toContain(`${nodeAt(1)} is down`);
  });

  it("asks for the token, also after a wrong one", async () => {
    const { page, faults } = await browser.open(`http://127.0.0.1:${PROTECTED_PORT}/`);
    const field = page.getByLabel("Token", { exact: true });
    await expect.poll(() => page.evaluate("document.activeElement.id")).toBe("token");
    expect(await accessibilityProblems(page)).toEqual([]);
    await page.keyboard.type("a-token-of-another-cluster\n");
    await expect.poll(() => page.getByRole("alert").textContent()).toBe("The node does not accept this token.");
    await field.fill(TOKEN);
    await page.keyboard.press("Enter");
    await expect.poll(() => page.locator("#verdict").textContent()).toContain(WELL);
    expect(faults).toEqual([]);
    await page.getByRole("button", { name: "Forget token" }).click();
    await expect.poll(() => field.isVisible()).toBe(true);
  });

  it("asks nothing while it is hidden or paused", async () => {
    const { page } = await browser.open("about:blank");
    await page.clock.install();
    await page.goto(cluster.pageOf(1));
    await expect.poll(() => page.locator("#verdict").textContent()).toContain(WELL);
    let requests = 0;
    const open = new Set<unknown>();
    page.on("request", (request) => {
      requests++;
      open.add(request);
    });
    page.on("requestfinished", (request) => open.delete(request));
    page.on("requestfailed", (request) => open.delete(request));
    const minutePasses = async () => {
      // A look that is under way would repeat its request, if the minute passed before the response.
      await expect.poll(() => open.size).toBe(0);
      requests = 0;
      await page.clock.runFor(60_000);
      return requests;
    };
    expect(await minutePasses()).toBeGreaterThan(0);
    await page.getByRole("button", { name: "Pause" }).click();
    expect(await minutePasses()).toBe(0);
    await page.getByRole("button", { name: "Continue" }).click();
    await expect.poll(() => page.locator("#freshness").textContent()).toContain("Live");
    await page.evaluate(`Object.defineProperty(document, "hidden", { value: true, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"))`);
    expect(await minutePasses()).toBe(0);
    await page.evaluate(`delete document.hidden; document.dispatchEvent(new Event("visibilitychange"))`);
    expect(await minutePasses()).toBeGreaterThan(0);
  });

  it("names a node with another secret, and what to do about it", async () => {
    await cluster.startNode(6, "the secret of the nodes of another test");
    await shows(`A node at ${addressOf(6)} cannot join: it does not have the secret of the members.`, "refused");
    await cluster.kill(6);
  });
});
