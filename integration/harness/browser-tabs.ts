import type { Page } from "playwright-core";

/** A headless browser shows all tabs at once, so this tells a page what a browser with a window would tell it. */
async function setHidden(page: Page, isHidden: boolean): Promise<void> {
  await page.evaluate(`
    Object.defineProperty(document, "hidden", { value: ${isHidden}, configurable: true });
    document.dispatchEvent(new Event("visibilitychange", { bubbles: true }));
  `);
}

/** Opens the address of a page in further tabs of its window, until there are `count`. Each tab hides the one before. */
export async function openTabs(first: Page, count: number) {
  let last = first;
  for (let open = 1; open < count; open++) {
    await setHidden(last, true);
    last = await first.context().newPage();
    await last.goto(first.url());
  }
  async function showFirst(): Promise<void> {
    await setHidden(last, true);
    await setHidden(first, false);
  }
  return { last, showFirst };
}
