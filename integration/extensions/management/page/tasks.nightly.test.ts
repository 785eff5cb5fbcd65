/** A task is stored as an alarm, which an operator does not have to know. */

import { join } from "node:path";
import { DistributedActor, startTask } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { sqliteStore } from "@rollcall/sqlite";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { temporaryFolder } from "../../../harness/cleanup.ts";
import { startNode } from "../../../system/cluster/support/node.ts";
import { findChromium } from "./support/browser.ts";
import { TOKEN } from "./support/node.ts";
import { shows, signIn, takePicture, useBrowser } from "./support/operator.ts";

const chromium = await findServer("chromium", findChromium);

class Supplier extends DistributedActor.with("start", "remind") {
  start(task: string): void {
    startTask(this.context.storage, task);
  }

  remind(alarm: string): void {
    this.context.storage.setAlarm(alarm, Date.now() + 3_600_000);
  }

  onAlarm(): void {}

  async onTask(task: string, { signal }: { signal: AbortSignal }): Promise<void> {
    if (task === "broken") throw new Error("The supplier responds with 503.");
    if (task === "import") await new Promise((resolve) => signal.addEventListener("abort", resolve));
  }

  onTaskFailed(): void {}
}

describe.skipIf(chromium === undefined)("the page of a type with tasks", () => {
  const open = useBrowser(chromium);

  async function openSuppliers() {
    const store = sqliteStore({ path: join(temporaryFolder("suppliers", onTestFinished), "suppliers.db") });
    onTestFinished(async () => await store[Symbol.asyncDispose]());
    const system = await startNode((settings) => {
      settings.leadership.minimumMembers = 1;
    });
    const suppliers = entities(system).host("supplier", { actor: Supplier, store, maxAlarmAttempts: 1 });
    const server = await managementServer(system, { port: 0, token: TOKEN });
    onTestFinished(() => server.close());
    const page = await open(`${server.url}/`);
    await signIn(page, TOKEN);
    return { page, suppliers };
  }

  it("counts no task as an alarm that has fired, and does not say that an alarm was given up", async () => {
    const { page, suppliers } = await openSuppliers();
    const figure = (section: string, title: string) => `#work [data-key="${section}"] [data-title="${title}"]`;
    for (const key of ["a", "b", "c", "d", "e"]) await suppliers.get(key).start("quick");
    await suppliers.get("f").start("broken");
    await shows(page, figure("Tasks", "Finished"), /^5$/);
    await shows(page, figure("Tasks", "Given up"), /^1$/);
    expect.soft(await page.locator(figure("Alarms", "Fired")).innerText()).toBe("0");
    expect(await page.locator("#verdict").innerText()).toContain("Tasks of supplier have reached maxAlarmAttempts");
  });

  it("calls a task a task in its repairs, and an alarm an alarm whatever its name", async () => {
    const { page, suppliers } = await openSuppliers();
    await suppliers.get("acme").start("import");
    await suppliers.get("acme").remind("task:list");
    const questions: string[] = [];
    page.on("dialog", (question) => questions.push(question.message()));
    const press = (row: string, name: string) =>
      page.locator("#entity .fact", { hasText: row }).getByRole("button", { name }).click();
    await page.getByLabel("Key", { exact: true }).fill("acme");
    await page.getByRole("button", { name: "Look up" }).click();
    await press('"task:list"', "Delete");
    await shows(page, "#entity-outcome", 'The alarm "task:list" of supplier "acme" is deleted.');
    await press('"import"', "Run again");
    await shows(page, "#entity-outcome", /import/);
    expect
      .soft(await page.locator("#entity-outcome").innerText())
      .toBe('The task "import" of supplier "acme" runs again.');
    await press('"import"', "Delete");
    await shows(page, "#entity-outcome", /import.* is deleted/);
    await takePicture(page, "task-deleted");
    expect.soft(await page.locator("#entity-outcome").innerText()).toMatch(/^The task "import" of/);
    expect(questions.map((question) => question.split(" of ")[0])).toEqual([
      'The alarm "task:list"',
      'The task "import"',
    ]);
  });
});
