import { describe, expect, it } from "vitest";
import { openTabs } from "../../harness/browser-tabs.ts";
import { chromium, openAgent } from "./support/agent.ts";

describe.skipIf(chromium === undefined)("the page of the agent", () => {
  it("works in eight tabs, and a hidden tab catches up when it is shown", async () => {
    const { ask, page, shows } = await openAgent();
    await ask("Count to 2");
    await expect.poll(() => page.locator(".answer").textContent()).toContain("2");
    const { last, showFirst } = await openTabs(page, 8);
    await last.getByLabel("Question").fill("Count to 3");
    await last.getByRole("button", { name: "Ask" }).click();
    await expect.poll(() => last.locator(".answer").nth(1).textContent()).toContain("3");
    await showFirst();
    await shows("Count to 2", expect.stringContaining("2"), "Count to 3", expect.stringContaining("3"));
  });

  it("opens with a query in its address", async () => {
    const { page } = await openAgent();
    expect((await page.goto(new URL("/?x=1", page.url()).href))?.status()).toBe(200);
  });
});
