import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { sqliteStore } from "@rollcall/sqlite";
import { build } from "esbuild";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../../harness/cleanup.ts";
import type { NodeProcess } from "../../harness/processes/node-process.ts";
import { startProgram } from "../../harness/processes/start-program.ts";

const WRITER = join(import.meta.dirname, "programs/writer.ts");
const KEYS = ["a", "b", "c", "d"];

let folder: string;
let path: string;
beforeEach(() => {
  folder = temporaryFolder("sqlite", onTestFinished);
  path = join(folder, "data/store.db");
});

const start = (key: string, last = Infinity, file = WRITER) => startProgram(file, { args: [path, key, `${last}`] });

async function read(keys: readonly string[]) {
  await using store = sqliteStore({ path, timeoutMs: 100_000 });
  return await store.claim(keys.map((key) => ({ collection: "test/counter", key })));
}

async function expectQuietEnd(program: NodeProcess): Promise<void> {
  expect({ ...(await program.exited), stderr: program.stderr }).toEqual({ code: 0, signal: null, stderr: "" });
}

it("processes that start at once on a missing file all write, and end without disposing their stores", async () => {
  await Promise.all(KEYS.map((key) => expectQuietEnd(start(key, 50))));
  expect((await read(KEYS)).map(({ state }) => state)).toEqual(KEYS.map(() => "50"));
});

it("every confirmed write is there, with its alarm, after all writers were killed", async () => {
  const writers = KEYS.map((key) => start(key));
  for (const writer of writers) while (Number(await writer.nextLine()) < 20);
  for (const writer of writers) writer.signal("SIGKILL");
  await Promise.all(writers.map(({ exited }) => exited));
  for (const [index, { alarms, state }] of (await read(KEYS)).entries()) {
    const confirmed = Number(writers[index]?.stdout.trim().split("\n").at(-1));
    expect(Number(state)).toBeGreaterThanOrEqual(confirmed);
    expect(alarms).toEqual([{ name: "count", at: Number(state) }]);
  }
});

it("a process that is paused with the write lock blocks no event loop, and its kill frees the lock", async () => {
  const writer = start("a");
  await writer.nextLine();
  using probe = new DatabaseSync(path);
  const claimBriefly = async () => {
    await using hasty = sqliteStore({ path, timeoutMs: 300 });
    await hasty.claim([]);
  };
  const isPausedWithLock = async () => {
    writer.signal("SIGCONT");
    const { length } = writer.stdout;
    await expect.poll(() => writer.stdout.length, { interval: 1 }).toBeGreaterThan(length);
    writer.signal("SIGSTOP");
    // The signal takes some time.
    await Promise.allSettled([claimBriefly()]);
    try {
      probe.exec("BEGIN IMMEDIATE; COMMIT");
      return false;
    } catch {
      return true;
    }
  };
  await expect.poll(isPausedWithLock).toBe(true);

  const waiting = read(["b"]);
  await expect(claimBriefly()).rejects.toMatchObject({ code: "TIMED_OUT" });
  // Only this event loop can end the writer.
  writer.signal("SIGKILL");
  expect(await waiting).toMatchObject([{ state: null }]);
});

it.each(["esm", "cjs"] as const)("a minified bundle as %s needs no other file", async (format) => {
  const outfile = join(folder, format === "esm" ? "writer.mjs" : "writer.cjs");
  await build({
    entryPoints: [WRITER],
    outfile,
    format,
    bundle: true,
    minify: true,
    keepNames: true,
    // As for packages in node_modules, about which esbuild does not warn.
    logLevel: "error",
    platform: "node",
  });
  const writer = start("a", 2, outfile);
  await expectQuietEnd(writer);
  expect(writer.stdout).toBe("1\n2\n");
});
