import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import axe, { type AxeResults } from "axe-core";
import { type BrowserContextOptions, chromium, type Page, type Browser as PlaywrightBrowser } from "playwright-core";
import type { Cleanup } from "../../../../harness/cleanup.ts";
import { temporaryFolder } from "../../../../harness/cleanup.ts";
import { run, which } from "../../../../harness/servers/run.ts";

/** Keep the browser from opening connections of its own. Playwright adds others, and an empty profile. */
const ARGUMENTS = [
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

export interface Chromium {
  readonly description: string;
  readonly path: string;
}

/** @throws Error if Chromium is not available, with the reason */
export async function findChromium(): Promise<Chromium> {
  const path = which("chromium");
  if (path === undefined) throw new Error("The program chromium is missing. Install the package chromium.");
  return { path, description: `${(await run([path, "--version"])).trim()}, ${path}` };
}

/** A page, and what it must not do: throw errors, break its own policy, or send requests to other origins. */
export interface OpenPage {
  readonly page: Page;
  readonly faults: readonly string[];
}

/** A browser on one machine of a test, which can reach only that machine's network. */
export class Browser {
  readonly #browser: PlaywrightBrowser;

  private constructor(browser: PlaywrightBrowser) {
    this.#browser = browser;
  }

  /** @param prefix the command that runs a program on the machine */
  static async start({ path }: Chromium, prefix: readonly string[], onEnd: Cleanup): Promise<Browser> {
    const folder = temporaryFolder("browser", onEnd);
    const command = join(folder, "chromium");
    await writeFile(command, `#!/bin/sh\nexec ${[...prefix, path].join(" ")} "$@"\n`, { mode: 0o755 });
    const browser = await chromium.launch({ executablePath: command, args: ARGUMENTS });
    onEnd(() => browser.close());
    return new Browser(browser);
  }

  async open(url: string, options: BrowserContextOptions = {}): Promise<OpenPage> {
    const context = await this.#browser.newContext({ locale: "en-GB", timezoneId: "UTC", ...options });
    const page = await context.newPage();
    const faults: string[] = [];
    page.on("pageerror", (error) => faults.push(String(error)));
    page.on("request", (request) => {
      if (!request.url().startsWith(url)) faults.push(`request to ${request.url()}`);
    });
    page.on("console", (message) => {
      // The browser reports each failed request, as while a node is away.
      const isExpected = message.text().startsWith("Failed to load resource");
      if (message.type() === "error" && !isExpected) faults.push(message.text());
    });
    await page.goto(url);
    return { page, faults };
  }
}

/** Violations of the rules for accessibility that a program can find, such as contrast, names and landmarks. */
export async function accessibilityProblems(page: Page): Promise<string[]> {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate<AxeResults>("axe.run()");
  return violations.map(({ help, nodes }) => `${help}: ${nodes.map(({ html }) => html).join(", ")}`);
}
