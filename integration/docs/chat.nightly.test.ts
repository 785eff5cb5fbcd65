/** Runs the files of the page on the chat, with SQLite and Chromium. */
import { randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFailed, onTestFinished } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Browser, type Chromium, findChromium } from "../extensions/management/page/support/browser.ts";
import { openTabs } from "../harness/browser-tabs.ts";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";

const chromium = await findServer("chromium", findChromium);

/** Saves each block of the page under the name in its first line. @returns the folder */
function saveFiles(): string {
  mkdirSync(join(REPOSITORY, "integration/.cache/guide"), { recursive: true });
  const folder = mkdtempSync(join(REPOSITORY, "integration/.cache/guide/chat-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "public"));
  const guide = readFileSync(join(REPOSITORY, "examples/chat/README.md"), "utf8");
  for (const [, code = "", name = ""] of guide.matchAll(/^```\w+\n((?:\/\/|<!--) (\S+).*?)^```/gms)) {
    // Other tests can use the default port of a node.
    writeFileSync(join(folder, name), code.replace("settings.backend =", "settings.node.port = 0;\n$&"));
  }
  return folder;
}

async function startServer(folder: string, port: number) {
  const env = { DATABASE_PATH: join(folder, "data/chat.db"), HOST: "127.0.0.1", PORT: `${port}` };
  const program = startProgram(join(folder, "main.ts"), { env });
  onTestFailed(() => console.log(program.stdout, program.stderr));
  const url = `http://127.0.0.1:${port}/`;
  await expect.poll(async () => (await fetch(url)).status).toBe(200);
  async function post(id: string, text: string): Promise<number> {
    const [headers, body] = [{ "content-type": "application/json" }, JSON.stringify({ id, author: "Bob", text })];
    return (await fetch(`${url}rooms/lobby/messages`, { method: "POST", headers, body })).status;
  }
  return { program, url, post };
}

it.skipIf(!chromium)(
  "the chat of the guide shows each message once and in order after a crash, a lost response and a deploy",
  { timeout: 240_000 },
  async () => {
    const [folder, port] = [saveFiles(), await freePort()];
    const first = await startServer(folder, port);
    const other = await startServer(folder, await freePort());
    const browser = await Browser.start(chromium as Chromium, [], (end) => onTestFinished(async () => await end()));
    const { faults, page } = await browser.open(first.url);
    const expected: string[] = [];
    const showsAll = () => expect.poll(() => page.locator("li").allTextContents()).toEqual(expected);
    async function postAsBob(text: string): Promise<string> {
      const id = randomUUID();
      await expect.poll(() => other.post(id, text)).toBe(200);
      expected.push(`Bob: ${text}`);
      return id;
    }
    await expect.poll(() => page.getByRole("status").textContent()).toBe("Connected");

    // The browser has seen no message yet. It misses more than a new visitor gets, and more than a page of the list.
    await first.program.kill();
    for (let count = 1; count <= 70; count++) await postAsBob(`message ${count}`);
    const second = await startServer(folder, port);
    await showsAll();

    await page.route("**/messages", (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await page.getByLabel("Name").fill("Ada");
    await page.getByLabel("Message").fill("the <b>response</b> is lost");
    await page.keyboard.press("Enter");
    await expect.poll(() => page.getByLabel("Message").inputValue()).toBe("");
    expected.push("Ada: the <b>response</b> is lost");
    const id = await postAsBob("live");
    expect([await other.post(id, "another text"), await other.post(randomUUID(), "")]).toEqual([422, 400]);
    await showsAll();

    // During the deploy, a proxy responds with 502, which ends an EventSource for good.
    await page.route("**/messages", (route) => route.fulfill({ status: 502 }));
    second.program.signal("SIGTERM");
    expect(await second.program.exited).toEqual({ code: 0, signal: null });
    await postAsBob("during the deploy");
    await startServer(folder, port);
    await showsAll();

    const visitor = await browser.open(other.url);
    await expect.poll(() => visitor.page.locator("li").allTextContents()).toEqual(expected.slice(-50));
    expect([...faults, ...visitor.faults]).toEqual([]);
  },
);

describe.skipIf(!chromium)("the page of the guide's chat", () => {
  async function open() {
    const server = await startServer(saveFiles(), await freePort());
    const browser = await Browser.start(chromium as Chromium, [], (end) => onTestFinished(async () => await end()));
    return { ...server, ...(await browser.open(server.url)) };
  }

  it("works in eight tabs, and a hidden tab catches up when it is shown", async () => {
    const { page, post } = await open();
    const { last, showFirst } = await openTabs(page, 8);
    await expect.poll(() => post(randomUUID(), "Hello")).toBe(200);
    await expect.poll(() => last.locator("li").allTextContents()).toEqual(["Bob: Hello"]);
    await showFirst();
    await expect.poll(() => page.locator("li").allTextContents()).toEqual(["Bob: Hello"]);
  });

  it("says what is wrong with the name of a room", async () => {
    const { page, url } = await open();
    await page.goto(`${url}?room=100%`);
    await expect.poll(() => page.getByRole("status").textContent()).toMatch(/name of a room/);
  });

  it("warns before it is closed with an unconfirmed message", async () => {
    const { page } = await open();
    const dialogs: string[] = [];
    page.on("dialog", (dialog) => dialogs.push(dialog.type()));
    await page.route("**/messages", (route) => route.abort());
    await page.getByLabel("Name").fill("Ada");
    await page.getByLabel("Message").fill("Hello");
    await page.getByRole("button").click();
    await page.close({ runBeforeUnload: true });
    await expect.poll(() => dialogs).toEqual(["beforeunload"]);
  });
});
