/** What visitors do to the page of `rollcall demo rooms`, and what their networks do to it. */
import { randomUUID } from "node:crypto";
import type { Page } from "playwright-core";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { Browser, type Chromium, findChromium } from "../management/page/support/browser.ts";
import { DemoRun } from "./support/demo-run.ts";
import { command, end, homeOf, say, servedBy, takePictures, written } from "./support/rooms.ts";

const chromium = await findServer("chromium", findChromium);

/** The number of pixels of the list that are below its visible part, as an expression for the page. */
const BELOW = "(messages.scrollHeight - messages.scrollTop - messages.clientHeight)";

/** Starts the demo, and opens its lobby as Ada. */
async function openChat() {
  const demo = new DemoRun(["--pause", "3600"], { command });
  onTestFinished(() => demo[Symbol.asyncDispose]());
  const url = String((await demo.until(({ event }) => event === "page")).url);
  const browser = await Browser.start(chromium as Chromium, [], onTestFinished);
  const { faults, page } = await browser.open(url, { viewport: { width: 1280, height: 800 } });
  await expect.poll(() => page.locator("#processes a").count()).toBe(6);
  await page.getByLabel("Your name").fill("Ada");
  /** Writes messages into the lobby, as another visitor. */
  async function fill(count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      const body = JSON.stringify({ room: "lobby", message: { id: randomUUID(), author: "Bo", text: `${index}` } });
      const request = { method: "POST", headers: { "content-type": "application/json" }, body };
      await expect.poll(async () => (await fetch(`${url}say`, request)).ok).toBe(true);
    }
  }
  return { demo, url, page, faults, fill };
}

const waiting = (page: Page) => page.locator("#messages .waiting").allTextContents();

describe.skipIf(chromium === undefined)("the page of rollcall demo rooms", () => {
  it("stores the messages of one sender in the order sent, through a cut of the network and a kill", async () => {
    const { demo, page } = await openChat();
    // Only the first message meets the cut.
    let isCut = true;
    await page.route("**/say", (route) =>
      isCut && route.request().postData()?.includes('"one"') ? route.abort() : route.continue(),
    );
    for (const text of ["one", "two", "three"]) await say(page, text);
    isCut = false;
    end(demo, await homeOf(page), "SIGKILL");
    for (const text of ["four", "five"]) await say(page, text);
    await expect.poll(() => written(page)).toHaveLength(5);
    expect(await written(page)).toEqual(["Ada one", "Ada two", "Ada three", "Ada four", "Ada five"]);
  });

  it("repeats a request that never gets a response", async () => {
    const { page } = await openChat();
    await page.route("**/say", () => {}, { times: 1 });
    await say(page, "one");
    await say(page, "two");
    await expect.poll(() => written(page)).toEqual(["Ada one", "Ada two"]);
  });

  it("stores a message once if its response is lost, and a hundred others arrive before it is repeated", async () => {
    const { fill, page } = await openChat();
    // A page that sees its message in the room does not repeat it.
    await page.route("**/state", (route) => route.abort());
    let filled: Promise<void> | undefined;
    await page.route("**/say", async (route) => {
      const isFirst = filled === undefined;
      filled ??= route.fetch().then(() => fill(100));
      await filled;
      await (isFirst ? route.abort() : route.continue());
    });
    const repeated = page.waitForResponse("**/say");
    await say(page, "one");
    await repeated;
    await page.unroute("**/state");
    await say(page, "two");
    await expect.poll(() => written(page)).toContain("Ada two");
    expect(await written(page)).not.toContain("Ada one");
    expect(await waiting(page)).toEqual([]);
  });

  it("sends the messages that were waiting at a reload", async () => {
    const { page } = await openChat();
    await page.route("**/say", (route) => route.abort());
    await say(page, "one");
    await say(page, "two");
    await page.reload();
    await expect.poll(() => waiting(page)).toEqual(["Ada one", "Ada two"]);
    await page.unrouteAll();
    await expect.poll(() => written(page)).toEqual(["Ada one", "Ada two"]);
  });

  it("warns before it is closed with a waiting message", async () => {
    const { page } = await openChat();
    const dialogs: string[] = [];
    page.on("dialog", (dialog) => dialogs.push(dialog.type()));
    await page.route("**/say", (route) => route.abort());
    await say(page, "one");
    await page.close({ runBeforeUnload: true });
    await expect.poll(() => dialogs).toEqual(["beforeunload"]);
  });

  it("says that a message was refused, and sends the next one", async () => {
    const { page } = await openChat();
    await page.route("**/say", (route) => route.fulfill({ status: 413 }), { times: 1 });
    await say(page, "one");
    await say(page, "two");
    await expect.poll(() => written(page)).toEqual(["Ada two"]);
    expect(await page.locator("#messages .refused").allTextContents()).toEqual(["Ada one (not sent: status 413)"]);
    await takePictures(page, "refused");
  });

  it("follows new messages while one process takes all rooms", async () => {
    const { demo, fill, page } = await openChat();
    await fill(60);
    await expect.poll(() => written(page)).toHaveLength(60);
    await page.evaluate(`
      var worst = { below: 0, rooms: 0 };
      new MutationObserver(() => {
        worst.below = Math.max(worst.below, ${BELOW});
        for (const list of processes.querySelectorAll("ul")) worst.rooms = Math.max(worst.rooms, list.children.length);
      }).observe(document.body, { childList: true, subtree: true });
    `);
    const serving = await servedBy(page);
    for (const name of ["A", "B", "C"]) if (name !== serving) end(demo, name, "SIGTERM");
    await expect.poll(() => page.evaluate("worst.rooms")).toBeGreaterThanOrEqual(4);
    expect(await page.evaluate("worst.below")).toBeLessThan(2);
    await takePictures(page, "full");
  });

  it("leaves a reader who has scrolled up alone, until the reader writes", async () => {
    const { fill, page } = await openChat();
    await fill(60);
    await expect.poll(() => written(page)).toHaveLength(60);
    await page.evaluate("messages.scrollTop = 100");
    await fill(1);
    await expect.poll(() => written(page)).toHaveLength(61);
    expect(await page.evaluate("messages.scrollTop")).toBe(100);
    await say(page, "one");
    await expect.poll(() => page.evaluate(BELOW)).toBeLessThan(2);
    await page.setViewportSize({ width: 1280, height: 600 });
    await expect.poll(() => page.evaluate(BELOW)).toBeLessThan(2);
  });

  it("opens a room whatever the case of its name", async () => {
    const { page, url } = await openChat();
    await page.goto(`${url}#Garden`);
    await say(page, "one");
    await expect.poll(() => written(page)).toEqual(["Ada one"]);
    expect(await page.locator("#room").textContent()).toBe("garden");
  });

  it("says that a room does not exist, and takes no message for it", async () => {
    const { faults, page, url } = await openChat();
    for (const name of ["100%", "cellar", "__proto__", "küche"]) {
      await page.goto(`${url}#${name}`);
      await page.reload();
      expect(faults).toEqual([]);
      await expect.poll(() => page.locator("#room").textContent()).toBe("No such room");
      expect(await page.getByRole("button", { name: "Send" }).isDisabled()).toBe(true);
    }
    await takePictures(page, "no-room");
    await page.getByRole("link", { name: "garden" }).click();
    await expect.poll(() => page.locator("#room").textContent()).toBe("garden");
    await say(page, "one");
    await expect.poll(() => written(page)).toEqual(["Ada one"]);
  });

  it("opens with a query or a user name in its address, and other addresses say where the chat is", async () => {
    const { page, url } = await openChat();
    for (const address of [`${url}?x=1`, url.replace("//", "//ada:secret@")]) {
      expect((await page.goto(address))?.status()).toBe(200);
      await expect.poll(() => page.locator("#processes a").count()).toBe(6);
    }
    for (const address of [`${url}lobby`, `${url}/`, `${url}100%`, url.replace("127.0.0.1", "chat.localhost")]) {
      await page.goto(address);
      expect(await page.locator("body").textContent()).toMatch(/The chat is at /);
    }
  });

  it("works in eight tabs", async () => {
    const { page, url } = await openChat();
    const tabs = [page];
    while (tabs.length < 8) {
      const tab = await page.context().newPage();
      await tab.goto(url);
      await expect.poll(() => tab.locator("#processes a").count()).toBe(6);
      tabs.push(tab);
    }
    await say(page, "one");
    for (const tab of tabs) await expect.poll(() => written(tab)).toEqual(["Ada one"]);
  });

  it("does not blame a process while the browser is offline", async () => {
    const { page } = await openChat();
    await page.context().setOffline(true);
    await say(page, "one");
    await expect.poll(() => page.locator("#connection").textContent()).toBe("No connection. Trying again…");
    await takePictures(page, "offline");
    await page.context().setOffline(false);
    await expect.poll(() => written(page)).toEqual(["Ada one"]);
  });

  it("opens a room although a message arrives while its link is pressed", async () => {
    const { fill, page } = await openChat();
    await page.locator('#processes a:not([href="#lobby"])').first().click();
    const count = page.locator('a[href="#lobby"] .count');
    await count.hover();
    await page.mouse.down();
    const before = await count.textContent();
    await fill(1);
    await expect.poll(() => count.textContent()).not.toBe(before);
    await page.mouse.up();
    await expect.poll(() => page.locator("#room").textContent(), { timeout: 5_000 }).toBe("lobby");
  });

  it("leaves the text where it is while a visitor reads older messages of a full room", async () => {
    const { fill, page } = await openChat();
    await fill(110);
    await expect.poll(() => written(page)).toContain("Bo 109");
    const read = page.locator("#messages li").filter({ hasText: /^Bo 60$/ });
    await read.scrollIntoViewIfNeeded();
    const { y } = (await read.boundingBox()) ?? {};
    await fill(5);
    await expect.poll(async () => (await written(page)).at(-1)).toBe("Bo 4");
    expect((await read.boundingBox())?.y).toBeCloseTo(Number(y), -1);
  });

  it.each([1280, 360])("keeps the list in place while one process takes all rooms, %i pixels wide", async (width) => {
    const { demo, page } = await openChat();
    await page.setViewportSize({ width, height: 800 });
    await page.evaluate(`
      var seen = { tops: new Set([messages.getBoundingClientRect().top]), rooms: 0 };
      new MutationObserver(() => {
        seen.tops.add(messages.getBoundingClientRect().top);
        for (const list of processes.querySelectorAll("ul")) seen.rooms = Math.max(seen.rooms, list.children.length);
      }).observe(document.body, { childList: true, subtree: true });
    `);
    const serving = await servedBy(page);
    for (const name of ["A", "B", "C"]) if (name !== serving) end(demo, name, "SIGTERM");
    await expect.poll(() => page.evaluate("seen.rooms")).toBeGreaterThanOrEqual(4);
    expect(await page.evaluate("[...seen.tops]")).toHaveLength(1);
    await takePictures(page, "crowded");
  });

  it("keeps the list in place when the connection breaks in a narrow window", async () => {
    const { page } = await openChat();
    const tops = async () => {
      const found: unknown[] = [];
      for (let width = 360; width <= 640; width += 20) {
        await page.setViewportSize({ width, height: 800 });
        found.push((await page.locator("#messages").boundingBox())?.y);
      }
      return found;
    };
    const before = await tops();
    await page.context().setOffline(true);
    await expect.poll(() => page.locator("#connection").textContent()).toContain("No connection");
    expect(await tops()).toEqual(before);
  });

  it("keeps the oldest messages of a full room while a visitor reads them, and drops them afterwards", async () => {
    const { fill, page } = await openChat();
    await fill(110);
    await expect.poll(() => written(page)).toContain("Bo 109");
    const first = await page.evaluate("messages.scrollTop = 0, messages.firstChild.textContent");
    await fill(5);
    await expect.poll(async () => (await written(page)).at(-1)).toBe("Bo 4");
    expect(await page.evaluate("[messages.scrollTop, messages.firstChild.textContent]")).toEqual([0, first]);
    const lines = await written(page);
    expect(new Set(lines).size).toBe(lines.length);
    await say(page, "one");
    await expect.poll(() => written(page)).toContain("Ada one");
    await expect.poll(() => page.locator("#messages li").count()).toBe(100);
  });

  it("keeps the place of a visitor who reads older messages when the window changes", async () => {
    const { fill, page } = await openChat();
    await fill(60);
    await expect.poll(() => written(page)).toHaveLength(60);
    const twoFrames = "new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))";
    await page.evaluate(`messages.scrollTop = 100, ${twoFrames}`);
    await page.setViewportSize({ width: 700, height: 600 });
    await page.evaluate(twoFrames);
    expect(await page.evaluate("messages.scrollTop")).toBe(100);
  });

  it("keeps the name that it gave to a guest at a reload", async () => {
    const { page, url } = await openChat();
    const guest = await page.context().newPage();
    // Each load would choose another number.
    await guest.addInitScript(
      `Math.random = () => (performance.getEntriesByType("navigation")[0].type === "reload" ? 0.1 : 0.9)`,
    );
    await guest.goto(url);
    const name = await guest.getByLabel("Your name").inputValue();
    await guest.reload();
    expect(await guest.getByLabel("Your name").inputValue()).toBe(name);
  });

  it("works in a browser that forbids storage", async () => {
    const { faults, page } = await openChat();
    await page.addInitScript(`Object.defineProperty(window, "sessionStorage", {
      get() { throw new DOMException("Access is denied", "SecurityError"); },
    })`);
    await page.reload();
    expect(faults).toEqual([]);
    await page.getByLabel("Your name").fill("Ada");
    await say(page, "one");
    await expect.poll(() => written(page)).toEqual(["Ada one"]);
  });
});
