import { readdirSync } from "node:fs";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { pauseProcess } from "../../harness/processes/pause.ts";
import { accessibilityProblems, Browser, type Chromium, findChromium } from "../management/page/support/browser.ts";
import { DemoRun } from "./support/demo-run.ts";
import { command, end, homeOf, pidOf, say, servedBy, takePictures, written } from "./support/rooms.ts";

const chromium = await findServer("chromium", findChromium);

it("the processes of rollcall demo rooms are restarted and killed in turn, and the rooms keep their messages", async () => {
  await using demo = new DemoRun(["--pause", "3"], { command });
  for (const [end, source] of [["restarting", "handover"] as const, ["killed", "file"] as const]) {
    const { at } = await demo.until(({ event }) => event === end);
    const next = await demo.until((each) => each.event === "opened" && each.at > at && each.source === source);
    expect(next.messages).toBeGreaterThan(0);
  }
  demo.signal("SIGINT");
  expect(await demo.exited).toEqual({ code: 0, signal: null });
  expect(demo.stderr).toBe("");
  expect(demo.survivors).toEqual([]);
});

it("a killed process of rollcall demo rooms loses no confirmed message, and Ctrl-C removes the SQLite file", async () => {
  await using demo = new DemoRun(["--pause", "3600"], { command });
  const { url } = await demo.until(({ event }) => event === "page");
  const ids = Array.from({ length: 20 }, (_, index) => `message-${index}`);
  for (const id of ids) {
    const body = JSON.stringify({ room: "lobby", message: { id, author: "Ada", text: "Hello" } });
    const request = { method: "POST", headers: { "content-type": "application/json" }, body };
    await expect.poll(async () => (await fetch(`${url}say`, request)).status).toBe(200);
  }
  const home = demo.events.findLast(({ event, room }) => event === "opened" && room === "lobby");
  end(demo, String(home?.node), "SIGKILL");
  const next = await demo.until(
    ({ at, room, source }) => room === "lobby" && source === "file" && at > Number(home?.at),
  );
  // The demo writes a greeting, too.
  expect([ids.length, ids.length + 1]).toContain(next.messages);
  const files = () => readdirSync(demo.folder, { recursive: true });
  expect(files()).toContainEqual(expect.stringMatching(/rooms\.db$/));

  demo.signalGroup("SIGINT");
  expect(await demo.exited).toEqual({ code: 0, signal: null });
  expect(files()).toEqual([]);
});

describe.skipIf(chromium === undefined)("rollcall demo rooms", () => {
  it("two users in different processes see each other's messages through a restart and a kill", async () => {
    await using demo = new DemoRun(["--pause", "3600"], { command });
    const { url } = await demo.until(({ event }) => event === "page");
    const browser = await Browser.start(chromium as Chromium, [], onTestFinished);
    const ada = await browser.open(String(url));
    await expect.poll(() => servedBy(ada.page)).toMatch(/[ABC]/);
    const bo = await browser.open(String(url));
    await expect.poll(() => servedBy(bo.page)).toMatch(/[ABC]/);
    const [first, second] = [await servedBy(ada.page), await servedBy(bo.page)];
    expect(first).not.toBe(second);
    await ada.page.getByLabel("Your name").fill("Ada");
    await bo.page.getByLabel("Your name").fill("Bo");
    const all: string[] = [];
    /** Both write at once, and both see it. */
    const talk = async (text: string) => {
      await Promise.all([say(ada.page, text), say(bo.page, text)]);
      all.push(`Ada ${text}`, `Bo ${text}`);
      for (const { page } of [ada, bo]) {
        await expect.poll(async () => (await written(page)).sort()).toEqual([...all].sort());
      }
      expect(await written(ada.page)).toEqual(await written(bo.page));
    };

    await talk("This is <b>text</b>");
    await takePictures(bo.page, "open");
    // After a kill, a room can be back before a page has asked for it. A paused room stays away until a page shows that.
    const home = await homeOf(ada.page);
    const { page: elsewhere } = home === first ? bo : ada;
    pauseProcess(pidOf(demo, home));
    try {
      await expect.poll(() => elsewhere.locator("#home").textContent()).toBe("moving…");
      await takePictures(elsewhere, "moving");
    } finally {
      process.kill(pidOf(demo, home), "SIGCONT");
    }
    await talk("The process of this room was paused");
    const restarted = end(demo, String(first), "SIGTERM");
    await talk("The process of Ada restarts");
    await restarted();
    const replaced = end(demo, String(await servedBy(bo.page)), "SIGKILL");
    await talk("The process of Bo was killed");
    await replaced();
    end(demo, await homeOf(ada.page), "SIGKILL");
    await talk("The process of this room was killed");
    expect([...ada.faults, ...bo.faults]).toEqual([]);

    demo.signalGroup("SIGINT");
    expect(await demo.exited).toEqual({ code: 0, signal: null });
    expect(demo.survivors).toEqual([]);
  });

  it("the page is accessible, and fits a phone", async () => {
    await using demo = new DemoRun(["--pause", "3600"], { command });
    const { url } = await demo.until(({ event }) => event === "page");
    const browser = await Browser.start(chromium as Chromium, [], onTestFinished);
    const { page } = await browser.open(String(url), { viewport: { width: 360, height: 740 } });
    await expect.poll(() => page.locator("#processes a").count()).toBe(6);
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      expect(await accessibilityProblems(page)).toEqual([]);
    }
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(360);
    await page.getByRole("link", { name: "garden" }).click();
    await expect.poll(() => page.locator("#room").textContent()).toBe("garden");
    // The list of rooms is drawn again with each message, and keeps the focus.
    await page.getByLabel("Message", { exact: true }).fill("Hello");
    await page.getByRole("link", { name: "garden" }).focus();
    await page.evaluate("document.querySelector('#form').requestSubmit()");
    await expect.poll(() => written(page)).toHaveLength(1);
    expect(await page.evaluate("document.activeElement.hash")).toBe("#garden");
  });
});
