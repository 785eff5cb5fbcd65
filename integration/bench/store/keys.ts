import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { CLI } from "../lib/cli.ts";
import { Processes } from "../lib/processes.ts";
import { Table } from "../lib/table.ts";
import { verdicts } from "../lib/verdicts.ts";
import type * as Node from "./keys-node.ts";

const NODE = new URL("keys-node.ts", import.meta.url);
const PRINT_PEAK = `data:text/javascript,process.on("exit",()=>console.log(process.resourceUsage().maxRSS))`;
/** The default of `maxLive`, so the node leaves with as many entities at both sizes. */
const STEP = 100_000;

/** Compares the time and the memory of each job for 100,000 stored keys and for `count`. */
export async function measureKeys(url: string, count: number): Promise<void> {
  const [few, many] = [await measure(url, STEP), await measure(url, count)];
  const table = new Table("stored keys", [`${STEP}`, `${count}`]);
  for (const [what, value] of few) table.row(what, [value, many.get(what) as number]);
  table.print();
  for (const [what, value] of few) {
    const growth = (many.get(what) as number) / value / (count / STEP);
    verdicts.atMost(`${what} for each key, with ${count} keys`, growth, 2, ` × that with ${STEP}`);
  }
}

async function measure(url: string, count: number): Promise<Map<string, number>> {
  const figures = new Map<string, number>();
  async function timed<Result>(what: string, job: () => Promise<Result>): Promise<Result> {
    const begun = performance.now();
    const result = await job();
    figures.set(`${what}, s`, (performance.now() - begun) / 1_000);
    return result;
  }
  await using processes = new Processes();
  const node = processes.fork<typeof Node>(NODE, { flags: ["--expose-gc"] });
  await node.call.start(url, `keys_${count}`);
  await timed("start and write each", async () => {
    for (let from = 0; from < count; from += STEP) await node.call.write(from, Math.min(from + STEP, count));
  });
  figures.set("heap of the node, MB", (await node.call.heapBytes()) / 1e6);
  const listed = await timed("keys()", () => node.call.countKeys());
  verdicts.isSo(`keys() lists ${listed} of ${count}`, listed === count);
  await timed("leave", () => node.call.leave());
  await node.end();

  await using ends = new AsyncDisposableStack();
  const folder = ends.adopt(await mkdtemp(join(tmpdir(), "rollcall-")), (path) => rm(path, { recursive: true }));
  const file = ["--file", join(folder, "export.jsonl")];
  const commands = {
    export: [`${url}?tablePrefix=keys_${count}`, "--system", "bench", ...file],
    import: [`${url}?tablePrefix=copy_${count}`, "--create", ...file],
    rename: [`${url}?tablePrefix=copy_${count}`, "--system", "bench", "--from", "document", "--to", "paper"],
  };
  for (const [name, words] of Object.entries(commands)) {
    const run = () => promisify(execFile)(process.execPath, ["--import", PRINT_PEAK, CLI, "store", name, ...words]);
    const { stdout } = await timed(`store ${name}`, run);
    figures.set(`store ${name}, peak MB`, Number(stdout.trim().split("\n").at(-1)) / 1_000);
  }
  return figures;
}
