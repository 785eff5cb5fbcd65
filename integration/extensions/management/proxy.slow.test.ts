import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { managementServer } from "@rollcall/management";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { findNginx, type Nginx, startNginx } from "../../harness/servers/http/nginx.ts";
import { startCluster } from "../../system/cluster/support/node.ts";
import { Browser, type Chromium, findChromium } from "./page/support/browser.ts";
import { TOKEN } from "./page/support/node.ts";

const nginx = await findServer("nginx", findNginx);
const chromium = await findServer("chromium", findChromium);

const COMMAND = join(REPOSITORY, "packages/cli/dist/bin.js");

/** Two nodes, and the page and `rollcall events` of the first one behind nginx. @param directives besides `proxy_pass` */
async function behindNginx(directives: string, login = "") {
  const [first, second] = await startCluster(2);
  if (first === undefined || second === undefined) throw new Error("The cluster has fewer than two nodes.");
  const management = await managementServer(first, { port: 0, token: TOKEN });
  onTestFinished(() => management.close());
  const port = await freePort();
  const config = `server { listen 127.0.0.1:${port}; location / { proxy_pass ${management.url}; ${directives} } }`;
  const proxy = await startNginx(nginx as Nginx, port, config);
  onTestFinished(() => proxy[Symbol.asyncDispose]());
  const url = `http://127.0.0.1:${port}/`;
  const events = startProgram(COMMAND, {
    args: ["events", "--url", url],
    env: { ROLLCALL_TOKEN: TOKEN, ROLLCALL_PROXY_LOGIN: login },
  });
  const browser = await Browser.start(chromium as Chromium, [], (end) => onTestFinished(async () => await end()));
  const { page } = await browser.open(url.replace("//", `//${login}@`), { viewport: { width: 1280, height: 900 } });
  await page.getByLabel("Token", { exact: true }).fill(TOKEN);
  await page.keyboard.press("Enter");
  await expect.poll(() => page.locator("#verdict").textContent()).toContain("2 members");
  return { events, page, second, url, left: `${second.cluster.self.address} has left` };
}

describe.skipIf(nginx === undefined || chromium === undefined)("the page and rollcall events", () => {
  it("receive events through a plain nginx", async () => {
    const { events, left, page, second } = await behindNginx("");
    await events.line((line) => line.includes("has 2 members"));
    await second.shutdown();
    await events.line((line) => line.endsWith(left));
    await expect.poll(() => page.locator("#events").textContent()).toContain(left);
    await expect.poll(() => page.locator("#freshness").textContent()).toMatch(/^Live/);
  });

  it("work behind auth_basic, and the command says how to log in", async () => {
    const users = join(temporaryFolder("users", onTestFinished), "users");
    writeFileSync(users, "ops:{PLAIN}example\n");
    const { events, left, page, second, url } = await behindNginx(
      `auth_basic ops; auth_basic_user_file ${users};`,
      "ops:example",
    );
    await events.line((line) => line.includes("has 2 members"));
    await second.shutdown();
    await expect.poll(() => page.locator("#events").textContent()).toContain(left);
    await expect.poll(() => page.locator("#freshness").textContent()).toMatch(/^Live/);
    const members = startProgram(COMMAND, { args: ["members", "--url", url], env: { ROLLCALL_TOKEN: TOKEN } });
    const { code } = await members.exited;
    expect([code, members.lines.join(" ")]).toEqual([3, expect.stringContaining("Set ROLLCALL_PROXY_LOGIN")]);
    const { ROLLCALL_SCREENS: screens } = process.env;
    if (screens !== undefined) await page.screenshot({ path: join(screens, "auth-basic.png"), fullPage: true });
  });

  it("show each change behind a proxy that holds events back, or say that it does", async () => {
    const { events, left, page, second } = await behindNginx("proxy_ignore_headers X-Accel-Buffering;");
    await second.shutdown();
    await expect.poll(() => page.locator("#events").textContent()).toContain(left);
    const { code } = await events.exited;
    expect([code, events.lines.join(" ")]).toEqual([3, expect.stringContaining("turn off its buffering")]);
  });
});
