import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import type { DemoRun } from "./demo-run.ts";

export const command = [process.execPath, join(REPOSITORY, "packages/cli/dist/bin.js"), "demo", "rooms", "--json"];

/** Set this variable to a folder to get pictures of the page. */
const { ROLLCALL_SCREENS: screens } = process.env;

export async function say(page: Page, text: string): Promise<void> {
  await page.getByLabel("Message", { exact: true }).fill(text);
  await page.keyboard.press("Enter");
}

/** The name of the process that serves a page. */
export const servedBy = (page: Page) => page.locator("#connection .badge").textContent();

/** What visitors wrote, without the messages of the demo. */
export async function written(page: Page): Promise<string[]> {
  const lines = await page.locator("#messages li:not(.waiting)").allTextContents();
  return lines.filter((line) => !line.startsWith("demo"));
}

export async function takePictures(page: Page, name: string): Promise<void> {
  if (screens === undefined) return;
  mkdirSync(screens, { recursive: true });
  for (const [width, height, suffix] of [[1280, 800, ""] as const, [360, 740, "-phone"] as const]) {
    await page.setViewportSize({ width, height });
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: join(screens, `${name}${suffix}-${colorScheme}.png`) });
    }
  }
}

export const pidOf = (demo: DemoRun, name: string) =>
  Number(demo.events.findLast(({ event, node }) => event === "listening" && node === name)?.pid);

/** The name of the process in which the open room of a page lives. */
export const homeOf = async (page: Page) => String(await page.locator("#home .badge").textContent());

/** Ends a process of the chat. @returns a function that waits until another one has taken its place */
export function end(demo: DemoRun, name: string, signal: "SIGTERM" | "SIGKILL"): () => Promise<unknown> {
  process.kill(pidOf(demo, name), signal);
  const since = demo.events.at(-1)?.at ?? 0;
  return () => demo.until(({ at, event, node }) => event === "ready" && node === name && at > since);
}
