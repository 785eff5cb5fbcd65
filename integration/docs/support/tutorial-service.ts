import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFailed, onTestFinished } from "vitest";
import { examplesIn } from "../../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";

export const TUTORIAL = readFileSync(join(REPOSITORY, "docs/start/tutorial.md"), "utf8");

export function replaced(text: string, from: string | RegExp, to: string): string {
  expect(text).toMatch(from);
  return text.replace(from, to);
}

/** Saves the files of the tutorial. @returns their folder */
export function release(change = (_name: string, code: string) => code): string {
  mkdirSync(join(REPOSITORY, "integration/.cache/guide"), { recursive: true });
  const folder = mkdtempSync(join(REPOSITORY, "integration/.cache/guide/tutorial-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const { code } of examplesIn(TUTORIAL)) {
    const name = /^\/\/ (\S+)/.exec(code)?.[1] as string;
    writeFileSync(join(folder, name), change(name, code));
  }
  return folder;
}

/** Changes a file for a test, which stays on loopback, and has no load balancer that needs time. */
export function forTests(file: string, code: string, database = "postgres"): string {
  if (file === "show.ts")
    return replaced(code, "HOLD_MS = 600_000", "HOLD_MS = Number(process.env.HOLD_MS ?? 600_000)");
  if (file !== "main.ts") return code;
  const own = code.replaceAll("postgres", database).replace("sqliteBackend({ url:", "sqliteBackend({ path:");
  const local = replaced(own, "DATABASE_URL });", 'DATABASE_URL });\n  settings.node.host = "127.0.0.1";');
  const quick = replaced(local, "graceMs: 10_000", "graceMs: 60_000, drainMs: 0");
  return replaced(quick, "listen(Number(PORT))", 'listen(Number(PORT), "127.0.0.1")');
}

/** Starts a process of a release, and waits until `/ready` has a code. */
export async function startService(folder: string, env: NodeJS.ProcessEnv, code = "UP") {
  const [port, management] = [await freePort(), await freePort()];
  const ports = { PORT: `${port}`, MANAGEMENT_PORT: `${management}` };
  const program = startProgram(join(folder, "main.ts"), { env: { ...env, ...ports }, cwd: folder });
  onTestFailed(() => console.error(`stderr of the node at port ${port}:\n${program.stderr}`));
  const report = async (path: string) => await (await fetch(`http://127.0.0.1:${management}/${path}`)).json();
  const post = async (path: string) => (await fetch(`http://127.0.0.1:${port}/${path}`, { method: "POST" })).status;
  await expect.poll(() => report("ready")).toMatchObject({ code });
  return { program, post, report };
}
