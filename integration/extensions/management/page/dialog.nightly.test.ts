import { join } from "node:path";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { type ManagementOptions, managementServer } from "@rollcall/management";
import { sqliteStore } from "@rollcall/sqlite";
import type { Page, Route } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { temporaryFolder } from "../../../harness/cleanup.ts";
import { startNode } from "../../../system/cluster/support/node.ts";
import { accessibilityProblems, findChromium } from "./support/browser.ts";
import { TOKEN } from "./support/node.ts";
import { askNow, READ_TOKEN, shows, signIn, takePicture, useBrowser } from "./support/operator.ts";

const chromium = await findServer("chromium", findChromium);

const REFUSED = "The node does not accept this token.";
const ERASE = /\/entity\/erase$/;
const FACTS = /\/entity\?[^&]*&key=[^&]*$/;
const VALUES = /&values=true$/;

class Cart extends DistributedActor.with("put", "hang") {
  static endOfTest: Promise<void>;

  put(item: string): void {
    this.context.storage.set("item", item);
  }

  hang(): Promise<void> {
    return Cart.endOfTest;
  }
}

const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
const dialogText = (page: Page) => page.locator("#entity").innerText();

async function lookUp(page: Page, key: string): Promise<void> {
  await page.keyboard.press("Escape");
  await page.getByLabel("Key", { exact: true }).fill(key);
  await press(page, "Look up");
}

async function enterToken(page: Page, token: string): Promise<void> {
  await page.getByLabel("Token of the node").fill(token);
  await page.keyboard.press("Enter");
}

/**
 * Holds back the response to the next request to this address, which `cause` makes the page send.
 *
 * @returns a function that delivers the response, or fails the request, and resolves when the page has handled that
 */
async function holdBack(page: Page, url: RegExp, cause: () => Promise<unknown>) {
  const caught = Promise.withResolvers<Route>();
  await page.route(url, caught.resolve, { times: 1 });
  await cause();
  const route = await caught.promise;
  const response = await route.fetch();
  return async (how: "deliver" | "fail" = "deliver") => {
    const isHeld = (request: unknown) => request === route.request();
    if (how === "fail") await Promise.all([page.waitForEvent("requestfailed", isHeld), route.abort()]);
    else await Promise.all([page.waitForEvent("requestfinished", isHeld), route.fulfill({ response })]);
    await page.evaluate("new Promise((resolve) => requestIdleCallback(resolve))");
  };
}

describe.skipIf(chromium === undefined)("the dialog of a key", () => {
  const open = useBrowser(chromium);

  /** Opens the dialog of the cart `ann`. There is also a cart `bob`. @param token with which the operator signs in */
  async function openDialog(token: string | undefined, options: ManagementOptions = {}) {
    const store = sqliteStore({ path: join(temporaryFolder("carts", onTestFinished), "carts.db") });
    onTestFinished(async () => await store[Symbol.asyncDispose]());
    const system = await startNode((settings) => {
      settings.leadership.minimumMembers = 1;
    });
    const carts = entities(system).host("cart", { actor: Cart, store, exposeValues: true });
    const end = Promise.withResolvers<void>();
    Cart.endOfTest = end.promise;
    onTestFinished(() => end.resolve());
    await Promise.all([carts.get("ann").put("apples"), carts.get("bob").put("beans")]);
    const tokens = { token: TOKEN, readToken: READ_TOKEN, requireToken: token !== undefined };
    const server = await managementServer(system, { port: 0, ...tokens, ...options });
    onTestFinished(() => server.close());
    const page = await open(`${server.url}/`);
    if (token !== undefined) await signIn(page, token);
    await lookUp(page, "ann");
    await shows(page, "#entity", "Status");
    return { carts, page, server };
  }

  /** Stops the rounds of the page, so that no refresh covers up what a late response has done. */
  const pause = (page: Page) => page.locator("#pause").dispatchEvent("click");

  it("leaves the outcome of an erase to the page if another key is open by then", async () => {
    const { carts, page } = await openDialog(TOKEN);
    const hanging = carts.get("ann").hang();
    hanging.catch(() => "The call may be given up.");
    await press(page, "Erase");
    await lookUp(page, "bob");
    await shows(page, "body", /"ann" was not repaired/);
    expect(await dialogText(page)).not.toContain("ann");
    await takePicture(page, "late-outcome-behind-dialog");
    await press(page, "Close");
    expect(await accessibilityProblems(page)).toEqual([]);
    await takePicture(page, "late-outcome");
    await press(page, "Dismiss");
    expect(await page.locator("body").innerText()).not.toContain("was not repaired");
  });

  it("names the checkbox as it is labelled if a call hangs, and erases with it without a second token", async () => {
    const { carts, page } = await openDialog(READ_TOKEN);
    const hanging = carts.get("ann").hang();
    hanging.catch(() => "The call is given up.");
    await press(page, "Erase");
    await enterToken(page, TOKEN);
    await shows(page, "#entity-outcome", "use force");
    expect(await page.getByLabel("use force").count()).toBe(1);
    await page.getByLabel("use force").check();
    await press(page, "Erase");
    await shows(page, "#entity-outcome", "is erased");
  });

  it.each([
    ["it is closed", (page: Page) => press(page, "Close")],
    ["the same key is opened again", (page: Page) => lookUp(page, "ann")],
    ["another button is pressed", (page: Page) => press(page, "Restart")],
  ])("leaves the outcome of an erase to the page if %s meanwhile", async (_, act) => {
    const { page } = await openDialog(TOKEN);
    const release = await holdBack(page, ERASE, () => press(page, "Erase"));
    await act(page);
    await release();
    expect(await page.locator("#entity").textContent()).not.toContain("is erased");
    await shows(page, "body", /"ann" is erased/);
  });

  it.each([
    ["no response", (route: Route) => route.abort()],
    ["only the timeout of a load balancer", (route: Route) => route.fulfill({ status: 504, body: "" })],
  ])("says that an erase may have happened if it gets %s", async (_, respond) => {
    const { page } = await openDialog(TOKEN);
    await page.route(ERASE, respond);
    await press(page, "Erase");
    await shows(page, "#entity-outcome", "The repair may have been made");
  });

  it("does not ask for the token for an erase of the key that was open before", async () => {
    const { page } = await openDialog(READ_TOKEN);
    const release = await holdBack(page, ERASE, () => press(page, "Erase"));
    await lookUp(page, "bob");
    await release();
    expect(await page.getByLabel("Token of the node").isVisible()).toBe(false);
    await shows(page, "body", /"ann".*only reads reports/);
  });

  it("does not keep a half-typed token for the next key", async () => {
    const { page } = await openDialog(READ_TOKEN);
    await press(page, "Erase");
    await page.getByLabel("Token of the node").fill("a-tok");
    await lookUp(page, "bob");
    expect(await page.getByLabel("Token of the node").inputValue()).toBe("");
  });

  it("does not show the error of a refresh of the key that was open before", async () => {
    const { page } = await openDialog(TOKEN);
    await pause(page);
    const release = await holdBack(page, FACTS, () => lookUp(page, "ann"));
    await lookUp(page, "bob");
    await shows(page, "#entity", "Status");
    await release("fail");
    expect(await dialogText(page)).toContain("Status");
    expect(await dialogText(page)).not.toMatch(/respon/);
  });

  it("does not show the error of a request for the values of the key that was open before", async () => {
    const { page } = await openDialog(TOKEN);
    const release = await holdBack(page, VALUES, () => press(page, "Show values"));
    await lookUp(page, "bob");
    await release("fail");
    expect(await dialogText(page)).not.toMatch(/respon/);
  });

  it("keeps the facts after an erase if a slower node then delivers those from before it", async () => {
    const { page } = await openDialog(TOKEN);
    await pause(page);
    const release = await holdBack(page, FACTS, () => lookUp(page, "ann"));
    await press(page, "Erase");
    await shows(page, "#entity", "not running");
    await release();
    expect(await dialogText(page)).toContain("not running");
  });

  it("waits for a slow refresh before it begins the next, so that the page keeps its connections", async () => {
    const { page } = await openDialog(TOKEN);
    let waiting = 0;
    await page.route(FACTS, () => void waiting++);
    for (let round = 0; round < 4; round++) await Promise.all([page.waitForResponse(/\/nodes/), askNow(page)]);
    expect(waiting).toBe(1);
  });

  it("says when the values were read, and that they are not refreshed", async () => {
    const { carts, page } = await openDialog(TOKEN);
    await press(page, "Show values");
    await shows(page, "#entity", "apples");
    await carts.get("ann").put("apricots");
    expect(await dialogText(page)).toMatch(/values were read at \d\d:\d\d:\d\d, and are not refreshed/);
    await takePicture(page, "values");
    await press(page, "Show values");
    await shows(page, "#entity", "apricots");
  });

  it("marks the facts as old while the node does not respond", async () => {
    const { page } = await openDialog(TOKEN);
    await press(page, "Show values");
    await shows(page, "#entity", "apples");
    await page.route("**/*", (route) => route.abort());
    await askNow(page);
    await shows(page, "#entity", /These facts are old.*\d\d:\d\d:\d\d.*No response.*Status/s);
    expect(await accessibilityProblems(page)).toEqual([]);
    await takePicture(page, "old-facts");
    await page.unrouteAll();
    await askNow(page);
    await expect.poll(() => dialogText(page)).not.toContain("are old");
  });

  it.each([
    ["is mistyped", `${TOKEN}x`],
    ["has curly quotes", `“${TOKEN}”`],
  ])("keeps the operator signed in with the read token if the full token %s", async (_, wrong) => {
    const { page } = await openDialog(READ_TOKEN);
    await press(page, "Restart");
    await enterToken(page, wrong);
    await shows(page, "#entity", REFUSED);
    await takePicture(page, "wrong-token");
    const [refresh] = await Promise.all([page.waitForResponse(FACTS, { timeout: 10_000 }), askNow(page)]);
    expect(refresh.status()).toBe(200);
    await enterToken(page, TOKEN);
    await shows(page, "#entity", "has stopped");
  });

  it("closes and drops the values when the token is rotated", async () => {
    let token = TOKEN;
    const { page } = await openDialog(TOKEN, { token: () => token });
    await press(page, "Show values");
    await shows(page, "#entity", "apples");
    token = "the-next-token-for-this-test";
    await askNow(page);
    await shows(page, "body", "asks for its token");
    expect(await page.locator("#entity").isVisible()).toBe(false);
    await expect
      .poll(() => page.locator("body > :not(script)").allTextContents())
      .not.toContainEqual(expect.stringContaining("apples"));
    await page.keyboard.type(`${token}\n`);
    await shows(page, "body", "Forget token");
  });

  it.each([
    ["no token at all", undefined],
    ["only a read token", READ_TOKEN],
  ])("says that a token has to be set first if the node has %s", async (_, readToken) => {
    const { page } = await openDialog(readToken, { token: undefined, readToken });
    await press(page, "Restart");
    await shows(page, "#entity", /has no token.*Set ROLLCALL_TOKEN/);
    expect(await page.getByLabel("Token of the node").isVisible()).toBe(false);
  });
});
