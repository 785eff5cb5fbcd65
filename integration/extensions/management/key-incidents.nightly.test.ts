import { join } from "node:path";
import type { NodesReport } from "@rollcall/management";
import { summariseCalls } from "@rollcall/management/internal";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { findPostgres, type Postgres, PostgresServer } from "../../harness/servers/postgres.ts";
import { quotedFor } from "./incidents/support/guide.ts";
import { READ_TOKEN, Seats, TOKEN } from "./incidents/support/seats.ts";
import { accessibilityProblems, Browser, type Chromium, findChromium } from "./page/support/browser.ts";
import { signIn } from "./page/support/operator.ts";

const chromium = await findServer("chromium", findChromium);
const postgres = await findServer("postgres", findPostgres);

/** Text for a page, a shell and a terminal. */
const ODD_KEY = "-初日 <img src=x onerror=alert(1)> '$(id)' \\u0041\u001b[2J\n";

// Each test leaves a healthy cluster behind, and follows the table of incidents.
describe.skipIf(!chromium || !postgres)("the operator of three processes with one database", () => {
  const ending = new AsyncDisposableStack();
  let database: PostgresServer;
  let seats: Seats;
  let browser: Browser;

  beforeAll(async () => {
    const onEnd = (act: () => void | PromiseLike<void>) => ending.defer(act);
    database = ending.use(await PostgresServer.start(postgres as Postgres));
    seats = new Seats(database.url(), onEnd);
    browser = await Browser.start(chromium as Chromium, [], onEnd);
    await seats.deploy();
  });
  afterAll(() => ending.disposeAsync());

  /** Opens the page with the read token, so that a repair asks for the full token. */
  async function openPage() {
    const opened = await browser.open(seats.url);
    await signIn(opened.page, READ_TOKEN);
    return opened;
  }

  const get = (path: string) => fetch(seats.url + path, { headers: { authorization: `Bearer ${READ_TOKEN}` } });

  /** Checks the page. `ROLLCALL_SCREENS` is a folder for its pictures. */
  async function check(page: Page, picture: string): Promise<void> {
    expect(await accessibilityProblems(page)).toEqual([]);
    for (const [colorScheme, width] of [["dark", 360] as const, ["light", 1280] as const]) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height: 900 });
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(width);
      const { ROLLCALL_SCREENS: folder } = process.env;
      if (folder) await page.screenshot({ path: join(folder, `${picture}-${width}.png`), fullPage: true });
    }
  }

  it("is told of a hot key, and all tools count what its callers got", async () => {
    await seats.all("storm", "premiere");
    const { command } = await seats.explains(...quotedFor("hot key"));
    expect((await seats.run(`${command}`)).text).toMatch(/Handling +pay.*\nMailbox +[\d,]+ calls wait/);
    expect((await seats.run("rollcall keys")).text).toMatch(
      /Failed calls\n +[\d,]+ {2}premiere\n.*Most calls\n +[\d,]+ {2}premiere/s,
    );
    const { faults, page } = await openPage();
    await page.locator("#keys button", { hasText: "premiere" }).first().waitFor();
    await check(page, "hot-key");

    const counts = await seats.all("pause");
    const [made, failed] = (["made", "failed"] as const).map((name) =>
      counts.reduce((sum, each) => sum + each[name], 0),
    );
    const { nodes } = (await (await get("/nodes")).json()) as NodesReport;
    expect(summariseCalls({ reports: nodes })).toMatchObject({ calls: made, errors: failed });
    const number = (text = "") => Number(text.replaceAll(",", ""));
    const top = [...(await seats.run("rollcall top")).text.matchAll(/^Show\.\w+ +[\d,]+ +([\d,]+)/gm)];
    expect(top.reduce((sum, [, errors]) => sum + number(errors), 0)).toBe(failed);
    await expect
      .poll(async () => number((await page.locator("#calls").textContent())?.match(/([\d,]+) errors since/)?.[1]))
      .toBe(failed);
    const metrics = await (await get("/metrics")).text();
    const outcomes = [...metrics.matchAll(/^rollcall_call_outcomes_total.*outcome="[A-Z_]+".* (\d+)$/gm)];
    expect(outcomes.reduce((sum, [, value]) => sum + number(value), 0)).toBe(counts[0]?.failed);
    expect([metrics.includes("premiere"), faults]).toEqual([false, []]);
    await page.close();
    await seats.deploy();
  });

  it("is told of a type that cannot start, until it is deployed with what it needs", async () => {
    await seats.deploy({ lacksConfiguration: true });
    const { command, more } = await seats.explains(...quotedFor("cannot start"));
    expect(more).toContain("PRICE_SERVICE is not set");
    expect((await seats.run(`${command}`)).text).toContain("in start: PRICE_SERVICE is not set");
    await seats.deploy({ migrations: 1 });
    await seats.explains();
  });

  it("is told of a rollback, until the program says that it reads the later states", async () => {
    // The finding names the nodes that have met a later state, so each node has to meet one.
    await expect.poll(() => seats.nodes[0]?.ask("bookTour")).toBe(0);
    await seats.deploy();
    await seats.nodes[0]?.ask("tour");
    expect((await seats.explains(...quotedFor("rollback"))).more).toContain("readsUpToMigration: 1");
    await seats.deploy({ readsUpToMigration: 1 });
    await seats.explains();
  });

  it("ends a failing alarm with the command that is printed, whatever the key", async () => {
    await seats.nodes[0]?.ask("hold", "premiere", "ada");
    await seats.explains(...quotedFor("failing alarm"));
    expect(await seats.run("rollcall entity show premiere --delete-alarm expire --yes")).toMatchObject({ code: 0 });

    await seats.nodes[0]?.ask("hold", ODD_KEY, "ada");
    const title = `show "-初日 <img src=x onerror=alert(1)> '$(id)' \\u0041 [2J\\n"`;
    const { command } = await seats.explains(`An alarm of ${title} fails.`);
    const { text } = await seats.run(`${command} --values`);
    expect(text).toMatch(/in onAlarm: cannot refund ada.*Alarm +"expire".*\d attempt.*"customer": "ada"/s);
    expect(text + (await seats.run("rollcall keys")).text).not.toContain("\u001b");
    expect(await seats.run(`${command} --delete-alarm expire --yes`)).toMatchObject({ code: 0 });
    await seats.explains();
  });

  it("gives up a call that hangs, reads values and erases a key on the page, with the token", async () => {
    await seats.nodes[1]?.ask("hang", ODD_KEY);
    const { faults, page } = await openPage();
    page.on("dialog", (dialog) => void (dialog.type() === "confirm" ? dialog.accept() : dialog.dismiss()));
    const press = (name: string) => page.getByRole("button", { name }).click();
    const outcome = () => page.locator("#entity-outcome").textContent();
    await press("Open it here");
    await expect.poll(() => page.locator("#entity-facts").textContent()).toContain("hang, for");
    await page.getByLabel("Give up a call").check();
    await press("Restart");
    await page.getByLabel("Token of the node").fill(TOKEN);
    await check(page, "entity-token");
    await press("Continue");
    await expect.poll(outcome).toContain("has stopped");
    await seats.nodes[1]?.ask("hold", ODD_KEY, "<b>bob</b>");
    await page.getByRole("button", { name: "Fire now" }).waitFor();
    await press("Show values");
    await expect.poll(() => page.locator("#entity-json").textContent()).toContain('"customer": "<b>bob</b>"');
    await check(page, "entity");
    await press("Erase");
    await expect.poll(outcome).toContain("is erased");
    await expect.poll(() => page.locator("#entity-facts").textContent()).toContain("nothing is kept");
    expect([await page.locator("img, b").count(), faults]).toEqual([0, []]);
    await page.close();
    await seats.deploy({ migrations: 1 });
  });

  it("delivers and drops single sends, on the page and with the command", async () => {
    // The first calls to new processes can time out on a busy machine, and the next call must not be repeated.
    await expect.poll(() => seats.nodes[0]?.ask("bookTour")).toBe(0);
    await seats.nodes[0]?.ask("cancel", "gala", ODD_KEY);
    const { faults, page } = await openPage();
    page.on("dialog", (dialog) => void (dialog.type() === "confirm" ? dialog.accept() : dialog.dismiss()));
    const press = (name: string) => page.getByRole("button", { name }).first().click();
    const outcome = () => page.locator("#entity-outcome").textContent();
    await page.locator('button[data-entity="gala"]', { hasText: "Open it here" }).first().click();
    await press("Deliver again");
    await page.getByLabel("Token of the node").fill(TOKEN);
    await press("Continue");
    await expect.poll(outcome).toContain("is queued for delivery");
    await page.getByRole("button", { name: "Deliver again" }).waitFor();
    await check(page, "sends");
    await press("Drop");
    await expect.poll(outcome).toContain("is dropped");
    expect([await page.locator("img").count(), faults]).toEqual([0, []]);
    await page.close();

    const { text } = await seats.run("rollcall entity show gala");
    expect(text).not.toContain("\u001b");
    const drop = `rollcall entity show gala --drop-send ${text.match(/\(id\s+(\S+)\)/)?.[1]}`;
    expect(await seats.run(drop)).toMatchObject({ code: 2 });
    expect(await seats.run(`${drop} --yes --json`)).toEqual({ code: 0, text: expect.stringContaining('"dropSend"') });
    expect(await seats.run(`${drop} --yes`)).toEqual({ code: 1, text: expect.stringContaining("has no send") });
    expect((await seats.run("rollcall explain")).text).not.toContain("Sends from");
  });

  it("is told of an outage of the database as one problem, until it is back", async () => {
    await database.stopImmediately();
    // Calls wait for the database before they fail, so the finding is there before it lists them.
    const details = async () => (await seats.explains(...quotedFor("database down"))).more;
    await expect.poll(details, { interval: 500 }).toMatch(/Failed calls to Show.book/);
    await database.start();
    await seats.explains();
  });
});
