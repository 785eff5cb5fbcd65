import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { Browser, type Chromium } from "./browser.ts";

export const READ_TOKEN = "a-read-token-for-this-test";

/** Starts one browser for the tests of a suite. @returns a function that opens a page until the end of a test */
export function useBrowser(chromium: Chromium | undefined): (url: string) => Promise<Page> {
  const ending = new AsyncDisposableStack();
  let browser: Browser;
  beforeAll(async () => {
    browser = await Browser.start(chromium as Chromium, [], (act) => ending.defer(act));
  });
  afterAll(() => ending.disposeAsync());
  return async (url) => {
    const { faults, page } = await browser.open(url, { viewport: { width: 1000, height: 640 } });
    // The page asks before it erases.
    page.on("dialog", (question) => void question.accept());
    onTestFinished(async () => {
      await page.context().close();
      expect(faults).toEqual([]);
    });
    return page;
  };
}

export async function signIn(page: Page, token: string): Promise<void> {
  await page.getByLabel("Token", { exact: true }).fill(token);
  await page.keyboard.press("Enter");
}

/** Waits until this part of the page shows a string. Hidden elements do not count. */
export async function shows(page: Page, selector: string, text: string | RegExp): Promise<void> {
  await expect.poll(() => page.locator(selector).innerText()).toMatch(text);
}

/** Saves the wait for the next round, because the page asks at once when its tab becomes visible. */
export async function askNow(page: Page): Promise<void> {
  await page.evaluate(`document.dispatchEvent(new Event("visibilitychange"))`);
}

/** Takes a picture if `ROLLCALL_SCREENS` names a folder. */
export async function takePicture(page: Page, name: string): Promise<void> {
  const { ROLLCALL_SCREENS: screens } = process.env;
  if (screens !== undefined) await page.screenshot({ path: join(screens, `${name}.png`) });
}
