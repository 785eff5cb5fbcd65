import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { startProgram } from "../../harness/processes/start-program.ts";

const PROGRAM = join(REPOSITORY, "packages/cli/dist/bin.js");
const STALLING = join(import.meta.dirname, "programs/stalling-store.ts");
const KEYS = Array.from({ length: 50 }, (_, at) => String(100 + at));

let cwd: string;
const recordsOf = (type: string) =>
  KEYS.map((key) => JSON.stringify({ type, key, state: "{}", alarms: [{ name: "a", at: 1 }] }));
const recordsIn = (text: string) => text.trim().split("\n").slice(1, -1);

beforeEach(() => {
  cwd = temporaryFolder("store", onTestFinished);
  const header = { export: "rollcall-store", format: 1, system: "shop", types: ["cart"], isWhole: true };
  const end = { records: KEYS.length, alarms: KEYS.length, bytes: 6 * KEYS.length };
  writeFileSync(
    join(cwd, "in.jsonl"),
    [JSON.stringify(header), ...recordsOf("cart"), JSON.stringify({ end })].join("\n"),
  );
});

async function succeed(...args: string[]): Promise<string> {
  const program = startProgram(PROGRAM, { args: ["store", ...args], cwd, env: { ROLLCALL_STORE: "shop.db" } });
  expect((await program.exited).code, program.stderr).toBe(0);
  return program.stdout;
}

/** Sends a signal to a command in the middle of its work. */
async function interrupt(signal: NodeJS.Signals, ...args: string[]) {
  const program = startProgram(PROGRAM, { args: ["store", ...args, STALLING], cwd });
  await program.line((line) => line === "stalled");
  return { ...(await program.kill(signal)), stderr: program.stderr };
}

it("an import and a rename that were killed are complete after they are repeated", async () => {
  await interrupt("SIGKILL", "import", "--file", "in.jsonl");
  await succeed("import", "--file", "in.jsonl");
  const rename = ["rename", "--system", "shop", "--from", "cart", "--to", "basket"];
  await interrupt("SIGKILL", ...rename);
  await succeed(...rename);
  expect(recordsIn(await succeed("export", "--system", "shop"))).toEqual(recordsOf("basket"));
});

it("an export that was killed or interrupted leaves the earlier file, and the next one removes its remains", async () => {
  await succeed("import", "--file", "in.jsonl", "--create");
  const earlier = readFileSync(join(cwd, "in.jsonl"));
  const args = ["export", "--system", "shop", "--file", "in.jsonl"];
  await interrupt("SIGKILL", ...args);
  expect(await interrupt("SIGINT", ...args)).toMatchObject({
    code: 130,
    stderr: expect.stringContaining("interrupted"),
  });
  expect(readFileSync(join(cwd, "in.jsonl"))).toEqual(earlier);
  expect(readdirSync(cwd).filter((name) => name.startsWith("in."))).toEqual(["in.jsonl"]);
});

it("Ctrl-C ends an export that waits for its snapshot", async () => {
  const module = join(import.meta.dirname, "programs/stalling-snapshot.ts");
  const program = startProgram(PROGRAM, { args: ["store", "export", module, "--system", "shop"], cwd });
  await program.line((line) => line === "stalled");
  expect(await program.kill("SIGINT")).toMatchObject({ code: 130 });
});

it("Ctrl-C ends an import that waits for its input, and leaves no copy of it", async () => {
  const args = [PROGRAM, "store", "import", "shop.db", "--create"];
  const child = spawn(process.execPath, args, { cwd, env: { TMPDIR: cwd }, stdio: ["pipe", "ignore", "ignore"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  // More than a pipe holds, so the command has begun to read.
  await new Promise((resolve) => child.stdin.write(Buffer.alloc(2 ** 22, "\n"), resolve));
  child.kill("SIGINT");
  expect(await once(child, "exit")).toEqual([130, null]);
  expect(readdirSync(cwd)).toEqual(["in.jsonl"]);
});
