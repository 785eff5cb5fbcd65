import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { readlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Clock } from "@rollcall/core";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { asProblem, readSettled } from "../src/settled-file.js";

const SETTLE_MS = 100;
const KNOWN = "a:1\n";

/** A clock that jumps to the next timer and runs the scripted events that are due by then. */
class ScriptedClock implements Clock {
  readonly #script: [atMs: number, act: () => void][];
  #now = 0;

  constructor(script: Record<number, () => void>) {
    this.#script = Object.entries(script).map(([at, act]) => [Number(at), act]);
  }

  now(): number {
    return this.#now;
  }

  schedule(delayMs: number, callback: () => void) {
    const immediate = setImmediate(() => {
      this.#now += delayMs;
      while (this.#script[0] && this.#script[0][0] <= this.#now) this.#script.shift()?.[1]();
      callback();
    });
    return { cancel: () => clearImmediate(immediate) };
  }
}

describe("reading a file that changes", () => {
  let directory: string;
  let file: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "rollcall-settled-"));
    file = join(directory, "nodes");
    writeFileSync(file, KNOWN);
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it("a read that is aborted at its start leaves the file closed", async ({ skip }) => {
    skip(process.platform !== "linux", "needs Linux for the list of open files");
    const options = {
      name: "static",
      file,
      clock: new ScriptedClock({}),
      settleMs: SETTLE_MS,
      looksCutOff: () => false,
    };
    expect(await readSettled({ ...options, signal: AbortSignal.abort() }, KNOWN)).toBeUndefined();
    // This read gives the aborted one the time to open the file.
    await readSettled({ ...options, signal: new AbortController().signal }, KNOWN);
    const targets = () => readdirSync("/proc/self/fd").map((fd) => readlink(`/proc/self/fd/${fd}`).catch(() => ""));
    await expect.poll(() => Promise.all(targets())).not.toContain(realpathSync(file));
  });

  const write = (text: string) => () => writeFileSync(file, text);

  /**
   * Returns the text and the time of the read, after `first` has happened and while the rest happens at the given
   * times.
   */
  async function read(
    first: () => void,
    script: Record<number, () => void> = {},
    signal = new AbortController().signal,
  ) {
    first();
    const clock = new ScriptedClock(script);
    const looksCutOff = (text: string) => !text.endsWith("\n");
    const options = { name: "static(nodes)", file, settleMs: SETTLE_MS, clock, signal, looksCutOff };
    return { text: await readSettled(options, KNOWN), atMs: clock.now() };
  }

  it("an unchanged file is read at once", async () => {
    expect(await read(() => {})).toEqual({ text: KNOWN, atMs: 0 });
  });

  it("a replaced file is read after settleMs", async () => {
    expect(await read(write("b:2\n"))).toEqual({ text: "b:2\n", atMs: SETTLE_MS });
  });

  it("a truncated file is not read while it is empty", async () => {
    expect(await read(write(""), { 300: write("a:1\nb:2\n") })).toEqual({ text: "a:1\nb:2\n", atMs: 400 });
  });

  it("a file is not read while its last line is incomplete", async () => {
    expect(await read(write("a:1\nb:73"), { 500: write("a:1\nb:7337\n") })).toEqual({
      text: "a:1\nb:7337\n",
      atMs: 600,
    });
  });

  it("a file is not read while lines are written", async () => {
    const script = Object.fromEntries([1, 2, 3, 4, 5].map((n) => [n * 50, write("a:1\n".repeat(n + 1))]));
    expect(await read(write("a:1\n\n"), script)).toEqual({ text: "a:1\n".repeat(6), atMs: 350 });
  });

  it("a file without a line break at its end is read after ten times settleMs", async () => {
    expect(await read(write("b:2"))).toEqual({ text: "b:2", atMs: 10 * SETTLE_MS });
  });

  it("a file that stays empty is read", async () => {
    expect(await read(write(""))).toEqual({ text: "", atMs: 10 * SETTLE_MS });
  });

  it("a file that is missing for a moment, as during an editor's two renames, is read afterwards", async () => {
    const away = () => renameSync(file, `${file}~`);
    expect(await read(away, { 200: write("b:2\n") })).toEqual({ text: "b:2\n", atMs: 300 });
  });

  it("a file that comes back unchanged is read without an error", async () => {
    expect(await read(write(""), { 50: write(KNOWN) })).toEqual({ text: KNOWN, atMs: 50 });
  });

  it("a file that stays away is a retryable error", async () => {
    await expect(read(() => rmSync(file))).rejects.toMatchObject({
      code: "MISCONFIGURED",
      retryable: true,
      message: expect.stringContaining(file),
      cause: { code: "ENOENT" },
    });
  });

  it("a directory in place of the file is an error", async () => {
    const replace = () => {
      rmSync(file);
      mkdirSync(file);
    };
    await expect(read(replace)).rejects.toMatchObject({ code: "MISCONFIGURED", retryable: false });
  });

  it("a file that never stops changing is read in the end, if it looks complete", async () => {
    const script = Object.fromEntries(Array.from({ length: 400 }, (_, n) => [n * 50, write(`a:${n + 1}\n`)]));
    const { text, atMs } = await read(write("b:2\n"), script);
    expect(text).toMatch(/^a:\d+\n$/);
    expect(atMs).toBe(100 * SETTLE_MS);
  });

  it("a file that never stops changing is not read while it looks incomplete", async () => {
    const script = Object.fromEntries(Array.from({ length: 202 }, (_, n) => [n * 50, write(`a:${n + 1}`)]));
    const reading = read(write("b:2"), { ...script, 10100: write("b:2\n") });
    expect(await reading).toEqual({ text: "b:2\n", atMs: 101 * SETTLE_MS });
  });

  it.each([
    ["was written long ago", -3600, undefined, 0],
    ["has a time in the future", 3600, undefined, SETTLE_MS],
    ["replaces a known one, and has an old time", -3600, "b:2\n", SETTLE_MS],
  ])("the age of a file counts only for the first read: a file that %s", async (_, seconds, known, atMs) => {
    const time = Date.now() / 1000 + seconds;
    utimesSync(file, time, time);
    const clock = new ScriptedClock({});
    await new Promise<void>((resolve) => clock.schedule(5000, resolve));
    const { signal } = new AbortController();
    await readSettled({ name: "static", file, settleMs: SETTLE_MS, clock, signal, looksCutOff: () => false }, known);
    expect(clock.now()).toBe(5000 + atMs);
  });

  it("a read ends without a result when the signal aborts", async () => {
    const abort = new AbortController();
    expect(await read(write(""), { 200: () => abort.abort() }, abort.signal)).toEqual({ text: undefined, atMs: 200 });
  });

  it("a file behind a swapped link, as in a ConfigMap of Kubernetes, is read", async ({ skip }) => {
    skip(process.platform === "win32", "needs Unix for symbolic links");
    const swap = () => {
      mkdirSync(join(directory, "..2"));
      writeFileSync(join(directory, "..2/nodes"), "b:2\n");
      symlinkSync("..2", join(directory, "..data.new"));
      renameSync(join(directory, "..data.new"), join(directory, "..data"));
    };
    mkdirSync(join(directory, "..1"));
    renameSync(file, join(directory, "..1/nodes"));
    symlinkSync("..1", join(directory, "..data"));
    symlinkSync("..data/nodes", file);
    expect(readFileSync(file, "utf8")).toBe(KNOWN);
    expect(await read(swap)).toEqual({ text: "b:2\n", atMs: SETTLE_MS });
  });
});

it.each([
  ["ENOTDIR", "MISCONFIGURED", true, /does not exist.*create it/],
  ["EISDIR", "MISCONFIGURED", false, /is a directory/],
  ["EACCES", "FORBIDDEN", false, /Allow reading it/],
  ["EPERM", "FORBIDDEN", false, /Allow reading it/],
  ["EIO", "UNAVAILABLE", true, /the system says EIO/],
])("the error %s of the system is %s, and names the file and the cause", (systemCode, code, retryable, why) => {
  const cause = Object.assign(new Error(`the system says ${systemCode}`), { code: systemCode });
  const message = expect.stringMatching(new RegExp(`/etc/nodes.*${why.source}`));
  expect(asProblem(cause, "static", "/etc/nodes")).toMatchObject({
    code,
    retryable,
    adapter: "static",
    cause,
    message,
  });
});
