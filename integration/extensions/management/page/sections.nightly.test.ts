import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { type Cleanup, temporaryFolder } from "../../../harness/cleanup.ts";
import { findFaultyNetworks, nodeAt } from "../../../harness/network/site.ts";
import { accessibilityProblems, Browser, type Chromium, findChromium } from "./support/browser.ts";
import { startWorkCluster } from "./support/work-cluster.ts";
import { BREAK, type WorkOptions } from "./support/work-node.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const chromium = await findServer("chromium", findChromium);
const cannotRun = namespaces === undefined || chromium === undefined;

const DESKTOP = { width: 1280, height: 900 };
const PHONE = { width: 360, height: 740 };

/** Set this variable to a folder to get a picture of each state. */
const { ROLLCALL_SCREENS: screens } = process.env;

/** Starts a cluster whose registry is in a folder, and opens the page of its last node. */
async function start(size: number, optionsIn: (folder: string) => WorkOptions, onEnd: Cleanup) {
  const folder = temporaryFolder("sections", onEnd);
  const { nodes, site } = await startWorkCluster(size, optionsIn(folder), onEnd);
  const open = async (number: number) => {
    const browser = await Browser.start(chromium as Chromium, site.machine(number).prefix, onEnd);
    const { page } = await browser.open(nodes[number - 1]?.url ?? "", { viewport: DESKTOP });
    await says(page, `The cluster is well: ${size} member`);
    return page;
  };
  return { folder, nodes, open, page: await open(size), site };
}

const sqliteIn = (folder: string) => ({ database: join(folder, "shop.db") });
const verdict = (page: Page) => page.locator("#verdict").innerText();
const finding = (page: Page, text: string) => page.locator(".finding", { hasText: text });
const section = (page: Page, name: string) =>
  page.locator("section", { has: page.getByRole("heading", { name, exact: true }) }).innerText();
const row = (page: Page, table: string, name: string) =>
  page.getByRole("table", { name: table, exact: true }).getByRole("row", { name }).innerText();

/** Waits until the findings contain a text, and returns them. Unlike `expect.poll`, this works in a hook. */
function says(page: Page, text: string): Promise<string> {
  const check = async () => {
    const findings = await verdict(page);
    expect(findings).toContain(text);
    return findings;
  };
  return vi.waitFor(check, { timeout: 60_000, interval: 200 });
}

/** Pauses the page, so that several tests can look at one state, and takes its pictures. */
async function hold(page: Page, name: string): Promise<void> {
  await page.getByRole("button", { name: "Pause" }).click();
  if (screens === undefined) return;
  for (const viewport of [PHONE, DESKTOP]) {
    await page.setViewportSize(viewport);
    await page.screenshot({ path: join(screens, `${name}-${viewport.width}.png`), fullPage: true });
  }
}

describe.skipIf(cannotRun)("the page, during a partition between node 1 and nodes 2 and 3,", () => {
  const ending = new AsyncDisposableStack();
  let majority: Page;
  let minority: Page;

  beforeAll(async () => {
    const options = (folder: string) => ({ registry: sqliteIn(folder), isPatient: true });
    const { open, page, site } = await start(3, options, (act) => ending.defer(act));
    [majority, minority] = [page, await open(1)];
    await majority.getByRole("row", { name: "feed 6 of 6" }).waitFor();
    await site.cut([1], [2, 3]);
    await says(majority, `No member reaches ${nodeAt(1)}.`);
    // That finding can appear while node 1 is only suspected, and still leads.
    await majority.getByRole("row", { name: new RegExp(`^${nodeAt(2)} ?leader`) }).waitFor();
    await says(majority, "downs members that stay unreachable");
    await says(minority, "reaches none of the other members");
    await hold(majority, "majority");
    await hold(minority, "minority");
  });
  afterAll(() => ending.disposeAsync());

  it("says in each section whose figures are missing", async () => {
    for (const name of ["Stores", "Tasks", "Jobs", "Pools", "Leases", "Topics", "Singletons and entities", "Calls"]) {
      expect(await section(majority, name)).toContain(`Incomplete: there is no report from ${nodeAt(1)}.`);
      expect(await section(minority, name)).toContain(`there is no report from ${nodeAt(2)} and ${nodeAt(3)}.`);
    }
    expect(await accessibilityProblems(majority)).toEqual([]);
  });

  it("does not call the leader this node on the page of another member", async () => {
    expect(await verdict(majority)).toContain(`The leader, ${nodeAt(2)}, downs`);
  });

  it("does not speak for all members", async () => {
    expect(await section(majority, "Not in the cluster")).toContain("works on 2 of 2 members that have reported");
    expect(await row(majority, "Members of the cluster", nodeAt(2))).toContain("1 of 1");
  });

  it("counts the workers of which it knows nothing", async () => {
    expect(await row(majority, "Workers", "feed")).toMatch(/4 of 6.*no report on 2/s);
  });

  it("does not say that a lease of the other side is free", async () => {
    expect(await row(majority, "Leases", "shop/billing")).toContain("no member that has reported");
  });

  it("does not say that a singleton still runs on the other side", async () => {
    expect(await row(majority, "Singletons", "invoices")).toContain(`last known on ${nodeAt(1)}`);
    expect(await row(majority, "Members of the cluster", nodeAt(1))).not.toContain("invoices");
  });

  it("promises no run of a job that no known node has", async () => {
    expect(await row(majority, "Jobs", "reminders")).toContain("if a node has the job");
  });
});

describe.skipIf(cannotRun)("the page, while all kinds of work fail,", () => {
  const ending = new AsyncDisposableStack();
  let page: Page;

  beforeAll(async () => {
    const options = (folder: string) => ({ registry: sqliteIn(folder) });
    const cluster = await start(2, options, (act) => ending.defer(act));
    page = cluster.page;
    for (const { child } of cluster.nodes) child.signal(BREAK);
    for (const code of ["SINGLETON_NOT_RUNNING", "ALARM_FAILING", "JOB_FAILING", "MESSAGES_DROPPED", "Pricer.total"]) {
      await says(page, code);
    }
    await hold(page, "trouble");
  });
  afterAll(() => ending.disposeAsync());

  it("does not blame slow actors for an empty pool", async () => {
    expect(await finding(page, "Calls to Pricer.total").innerText()).toContain("Start a node that registers an actor");
    expect(await verdict(page)).not.toContain("slow or busy");
  });

  it("does not call a failing task an alarm", async () => {
    expect(await finding(page, "ALARM_FAILING").innerText()).toMatch(/(An alarm or task|Alarms or tasks) of import/);
  });

  it("names the time zone of a job", async () => {
    expect(await row(page, "Jobs", "report")).toContain("Europe/Berlin");
  });

  it("keeps the name of a singleton on one line beside a long error", async () => {
    const lines = await page.evaluate(`{
      const range = document.createRange();
      range.selectNodeContents(document.querySelector('#owned [data-key="schedule:reminders"] th'));
      range.getClientRects().length;
    }`);
    expect(lines).toBe(1);
  });

  it("tells singletons, entities and workers apart on a phone", async () => {
    await page.setViewportSize(PHONE);
    const boxes = await Promise.all((await page.locator("#owned caption").all()).map((each) => each.boundingBox()));
    expect(boxes.filter((box) => (box?.height ?? 0) > 10)).toHaveLength(3);
  });

  it("fits a phone, with all findings aligned", async () => {
    await page.setViewportSize(PHONE);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(PHONE.width);
    const boxes = await Promise.all((await page.locator(".line .what").all()).map((each) => each.boundingBox()));
    expect(new Set(boxes.map((box) => box?.x)).size).toBe(1);
  });
});

describe.skipIf(cannotRun)("the page, after a member was removed and then the folder of SQLite,", () => {
  const ending = new AsyncDisposableStack();
  let page: Page;
  let afterRemoval: string;

  beforeAll(async () => {
    const options = (folder: string) => ({ registry: sqliteIn(folder) });
    const cluster = await start(3, options, (act) => ending.defer(act));
    page = cluster.page;
    await cluster.site.cut([1], [2, 3]);
    afterRemoval = await says(page, "MEMBER_LOST, CALLS_FAILING");
    rmSync(cluster.folder, { recursive: true });
    for (const code of ["SUSPENDED_BY_REGISTRY", "STORE_FAILING, LEASES_FAILING, DISCOVERY_FAILING", "SINGLETON_NOT"]) {
      await says(page, code);
    }
    await hold(page, "suspended");
  });
  afterAll(() => ending.disposeAsync());

  it("has counted the failed calls once, and apart from the facts of the member", () => {
    expect(afterRemoval.match(/Failed calls to/g)).toHaveLength(1);
    expect(afterRemoval).toContain("At the same time: ");
  });

  it("gives advice that fits a file", async () => {
    for (const code of ["SUSPENDED_BY_REGISTRY", "STORE_FAILING"]) {
      expect(await finding(page, code).innerText()).toContain("Check that the SQLite file");
    }
  });

  it("lists suspended singletons with the suspension, and says why they do not run", async () => {
    expect(await finding(page, "SINGLETON_NOT_RUNNING").allInnerTexts()).toEqual([
      expect.stringMatching(/are suspended on .*The singletons invoices, /s),
    ]);
    expect(await row(page, "Singletons", "invoices")).toMatch(
      /:7337 has no confirmation from SQLite|its hosts have suspended/,
    );
  });
});

describe.skipIf(cannotRun)("the page of a node without actors", () => {
  it("says plainly that leases and discovery fail without the folder of SQLite", async ({ onTestFinished }) => {
    const { folder, page } = await start(1, (folder) => ({ registry: sqliteIn(folder), isIdle: true }), onTestFinished);
    rmSync(folder, { recursive: true });
    await says(page, "LEASES_FAILING, DISCOVERY_FAILING");
    const text = await finding(page, "LEASES_FAILING").innerText();
    expect(text).toContain(`gives no leases to ${nodeAt(1)}. Discovery fails too.`);
    expect(text).toContain("Check that the SQLite file");
  });

  it.for([
    ["is missing", (file: string) => rmSync(file), /nodes\.json does not exist/],
    ["has broken JSON", (file: string) => writeFileSync(file, '["10.0.0.1:7337" "'), /nodes\.json is not usable.*JSON/],
  ] as const)(
    "has the cause in its advice if the file of a static list %s",
    async ([, damage, cause], { onTestFinished }) => {
      const options = (folder: string) => {
        const list = join(folder, "nodes.json");
        writeFileSync(list, JSON.stringify([nodeAt(1), nodeAt(2)]));
        return { registry: { list }, isIdle: true };
      };
      const { folder, page } = await start(2, options, onTestFinished);
      damage(join(folder, "nodes.json"));
      await says(page, "DISCOVERY_FAILING");
      await hold(page, "static-list");
      expect(await finding(page, "DISCOVERY_FAILING").locator("p", { hasText: "What to do" }).innerText()).toMatch(
        cause,
      );
      expect(await verdict(page)).not.toMatch(/credentials|Check that the file/);
    },
  );
});
