import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFailed, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { Browser, type Chromium, findChromium } from "../../extensions/management/page/support/browser.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";

const EXAMPLE = join(REPOSITORY, "examples/agent");
const chromium = await findServer("chromium", findChromium);

const countTo = (length: number) => Array.from({ length }, (_, at) => `${at + 1} `).join("");

it("the entity of the agent has under 40 lines", () => {
  expect(readFileSync(join(EXAMPLE, "src/chat.ts"), "utf8").split("\n").length).toBeLessThan(40);
});

it.skipIf(chromium === undefined)(
  "an answer can be stopped, and outlasts a reload, a deploy and a crash",
  { timeout: 300_000 },
  async () => {
    const path = join(temporaryFolder("agent", onTestFinished), "data/chats.db");
    const start = async (port: number) => {
      const program = startProgram(join(EXAMPLE, "dist/main.js"), { args: [`${port}`, path] });
      onTestFailed(() => console.log(program.stderr));
      await program.nextLine();
      return program;
    };
    const ports = await Promise.all([0, 1, 2].map(() => freePort()));
    const first = await Promise.all(ports.map(start));
    const browser = await Browser.start(chromium as Chromium, [], onTestFinished);
    const { faults, page } = await browser.open(`http://127.0.0.1:${ports[0]}/`);
    const count = (role: string) => page.locator(`.${role}`).count();
    const answer = async () => (await page.locator(".assistant").last().textContent()) ?? "";
    const ask = async (question: string) => {
      const before = await count("assistant");
      await page.getByLabel("Question").fill(question);
      await page.getByRole("button", { name: "Ask" }).click();
      await expect.poll(() => count("assistant")).toBe(before + 1);
    };

    await ask("<b>数えて</b> to 1000");
    await page.reload();
    await expect.poll(answer).toContain(countTo(10));
    await page.getByRole("button", { name: "Stop" }).click();
    await page.getByText("Stopped.").waitFor();
    expect(await page.locator(".user").textContent()).toBe("<b>数えて</b> to 1000");
    expect(countTo(999).startsWith(await answer())).toBe(true);

    await ask("Count to 80, through a deploy");
    // The model could continue an answer, so only the stored attempt shows whether the task was interrupted.
    using database = new DatabaseSync(path, { readOnly: true, timeout: 60_000 });
    const attempt = database.prepare(
      "SELECT state ->> '$.attempts[0].nextAt' AS at FROM rollcall_states WHERE at NOT NULL",
    );
    const attempts = new Set(attempt.all().map(({ at }) => at));
    // All old processes leave together, so that the owner of the chat is among them while the answer runs.
    for (const old of first) old.signal("SIGTERM");
    const deploying = Promise.all(
      first.map(async (old, at) => ({ exit: await old.exited, program: await start(ports[at] as number) })),
    );
    const isAnswered = async () => {
      for (const { at } of attempt.all()) attempts.add(at);
      return (await count("end")) === 2;
    };
    await expect.poll(isAnswered).toBe(true);
    const second = await deploying;
    expect([await answer(), attempts.size, second.map(({ exit }) => exit.code)]).toEqual([countTo(80), 1, [0, 0, 0]]);

    await ask("Count to 50, through a crash");
    for (const { program } of second) program.signal("SIGKILL");
    await Promise.all(second.map(({ program }) => program.exited));
    await start(ports[0] as number);
    await expect.poll(() => count("end")).toBe(3);
    expect([await answer(), faults]).toEqual([countTo(50), []]);
    await page.screenshot({ path: join(REPOSITORY, ".cache/screenshots/agent.png") });
  },
);
