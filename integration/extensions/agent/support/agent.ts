import { join } from "node:path";
import { expect, onTestFailed, onTestFinished } from "vitest";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../../../harness/cleanup.ts";
import { freePort } from "../../../harness/ports.ts";
import { startProgram } from "../../../harness/processes/start-program.ts";
import { until } from "../../../harness/until.ts";
import { Browser, type Chromium, findChromium } from "../../management/page/support/browser.ts";
import { type Completion, type Payment, startServices } from "./services.ts";

export const chromium = await findServer("chromium", findChromium);

/** The variables of a developer's shell must not lead the example to real servers. */
const UNSET = { DATABASE_URL: "", MODEL_URL: "", REFUND_URL: "", MANAGEMENT_PORT: "", HTTP_HOST: "127.0.0.1" };

export const newDatabase = () => join(temporaryFolder("agent", onTestFinished), "data/chats.db");

/** One process of the example with SQLite. */
export async function startAgent(env: NodeJS.ProcessEnv, path = newDatabase()) {
  const port = await freePort();
  const args = [`${port}`, path];
  const start = async () => {
    const started = startProgram(join(REPOSITORY, "examples/agent/dist/main.js"), { args, env: { ...UNSET, ...env } });
    onTestFailed(() => console.log(started.stderr));
    await started.nextLine();
    return started;
  };
  let program = await start();
  return {
    origin: `http://127.0.0.1:${port}`,
    async restart(signal: NodeJS.Signals) {
      const exit = await program.kill(signal);
      program = await start();
      return exit;
    },
  };
}

/** The same, with a browser that shows a chat. */
export async function openAgent(env: NodeJS.ProcessEnv = {}) {
  const { origin, restart } = await startAgent(env);
  const browser = await Browser.start(chromium as Chromium, [], onTestFinished);
  const { faults, page } = await browser.open(`${origin}/`);
  page.on("dialog", (dialog) => dialog.accept());
  const click = (name: string) => page.getByRole("button", { name }).click();
  return {
    page,
    faults,
    click,
    restart,
    url: page.url().replace("#", "chats/"),
    shows: (...texts: unknown[]) => expect.poll(() => page.locator("p").allTextContents()).toEqual(texts),
    async ask(question: string) {
      await expect.poll(() => page.getByLabel("Question").inputValue()).toBe("");
      await page.getByLabel("Question").fill(question);
      await click("Ask");
    },
  };
}

/** The same, with a model and a payment service whose responses the test writes. */
export async function openScriptedAgent() {
  const completions: Completion[] = [];
  const payments: Payment[] = [];
  const { env, server } = await startServices(
    "127.0.0.1",
    (one) => completions.push(one),
    (one) => payments.push(one),
  );
  onTestFinished(() => server.close().closeAllConnections());
  const next = async <Request>(requests: Request[]) => {
    await until(() => requests.length > 0, "the example sends a request");
    return requests.shift() as Request;
  };
  return { ...(await openAgent(env)), nextCompletion: () => next(completions), nextPayment: () => next(payments) };
}
