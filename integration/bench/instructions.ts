/** Counts the instructions of a remote call with Valgrind. Unlike times, the count hardly depends on other processes. */
import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { findRelease, type Packages, TODAY } from "../released/support/released-packages.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number } from "./lib/options.ts";
import { verdicts } from "./lib/verdicts.ts";

const PROGRAM = stripTypeScriptTypes(readFileSync(new URL("calls/counted-calls.ts", import.meta.url), "utf8"));
const VALGRIND = ["--tool=callgrind", "--zero-before=uv_loadavg", "--callgrind-out-file=/dev/null"];
/** V8 would take the slow process for an idle one, and collect its whole heap. */
const V8 = ["--single-threaded", "--no-memory-reducer"];
const OPTIONS = { calls: number("counted calls", { usual: 300_000 }) };

/** Of both nodes, without the kernel and the warm-up. */
async function instructionsPerCall({ folder }: Packages, kind: "plain" | "key", calls: number): Promise<number> {
  const file = join(folder, ".cache/counted-calls.mjs");
  mkdirSync(join(folder, ".cache"), { recursive: true });
  writeFileSync(file, PROGRAM);
  const command = [...VALGRIND, process.execPath, ...V8, file, kind, `${calls}`];
  const { stderr } = await promisify(execFile)("valgrind", command);
  const each = Number(/I +refs: +([\d,]+)/.exec(stderr)?.[1]?.replaceAll(",", "")) / calls;
  verdicts.report(`${kind} call, ${folder === TODAY.folder ? "today" : "22bdf717"}`, each, " instructions");
  return each;
}

await benchmark(OPTIONS, async ({ calls }) => {
  const released = await instructionsPerCall(await findRelease("22bdf717"), "plain", calls);
  const plain = await instructionsPerCall(TODAY, "plain", calls);
  verdicts.aim("a plain call", plain / released, 1, " × 22bdf717");
  verdicts.aim("a call by key", (await instructionsPerCall(TODAY, "key", calls)) / plain, 1.4, " × a plain call");
});
