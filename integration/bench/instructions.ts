/** Counts the instructions of a remote call with Valgrind. Unlike times, the count hardly depends on other processes. */
import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { LAST_RELEASE } from "../released/releases.ts";
import { findRelease, type Packages, TODAY } from "../released/support/released-packages.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number } from "./lib/options.ts";
import { median } from "./lib/statistics.ts";
import { verdicts } from "./lib/verdicts.ts";

const PROGRAM = stripTypeScriptTypes(readFileSync(new URL("calls/counted-calls.ts", import.meta.url), "utf8"));
const VALGRIND = ["--tool=callgrind", "--dump-before=uv_loadavg", "--combine-dumps=yes"];
/** V8 would take the slow process for an idle one, and collect its whole heap. */
const V8 = ["--single-threaded", "--no-memory-reducer"];
const CALLS_OF_ROUND = 20_000;
/** After so many rounds, V8 has compiled the code of a call. */
const WARM_UP = 6;
const OPTIONS = { rounds: number("counted rounds of 20,000 calls", { usual: 13 }) };

/** Of both nodes, without the kernel. In most rounds V8 still compiles a rare function, so the cheapest round counts. */
async function instructionsPerCall({ folder }: Packages, kind: "plain" | "key", rounds: number): Promise<number> {
  const counts = join(folder, ".cache/counted-calls.out");
  const file = join(folder, ".cache/counted-calls.mjs");
  mkdirSync(join(folder, ".cache"), { recursive: true });
  writeFileSync(file, PROGRAM);
  const program = [process.execPath, ...V8, file, kind, `${CALLS_OF_ROUND}`, `${WARM_UP + rounds}`];
  await promisify(execFile)("valgrind", [...VALGRIND, `--callgrind-out-file=${counts}`, ...program]);
  const totals = [...readFileSync(counts, "utf8").matchAll(/^totals: (\d+)/gm)].slice(WARM_UP, WARM_UP + rounds);
  rmSync(counts);
  const each = totals.map(([, total]) => Number(total) / CALLS_OF_ROUND);
  const what = `${kind} call, ${folder === TODAY.folder ? "today" : LAST_RELEASE} (median round: ${Math.round(median(each))})`;
  verdicts.report(what, Math.min(...each), " instructions");
  return Math.min(...each);
}

await benchmark(OPTIONS, async ({ rounds }) => {
  const released = await instructionsPerCall(await findRelease(LAST_RELEASE), "plain", rounds);
  const plain = await instructionsPerCall(TODAY, "plain", rounds);
  verdicts.aim("a plain call", plain / released, 1, ` × ${LAST_RELEASE}`);
  verdicts.aim("a call by key", (await instructionsPerCall(TODAY, "key", rounds)) / plain, 1.4, " × a plain call");
});
