/** Measures the time from saving a file to a response of the new code, under real watchers, with and without a node. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { freePort } from "../harness/ports.ts";
import { Child } from "../harness/processes/child.ts";
import { until } from "../harness/until.ts";
import { install } from "./development/install.ts";
import { type Count, counterModule, TOOLS, type Tool } from "./development/tools.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number, someOf } from "./lib/options.ts";
import { median } from "./lib/statistics.ts";
import { Table } from "./lib/table.ts";
import { verdicts } from "./lib/verdicts.ts";

const OPTIONS = {
  saves: number("saves under each tool", { usual: 5, quick: 2 }),
  only: someOf("measure these tools", Object.keys(TOOLS)),
  folder: {
    type: "string",
    about: "install the tools in this folder, and keep them",
    read: (given?: string) => given && resolve(given),
  },
} as const;
/** Watchers merge changes that follow each other closely. In milliseconds. */
const BETWEEN_SAVES_MS = 1_500;

/** @returns the seconds from each save until all keys have responded with the new code */
async function measure(project: string, tool: Tool, hasNode: boolean, saves: number): Promise<number[]> {
  const cwd = mkdtempSync(join(project, "app-"));
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  };
  const save = (edit: number) => write("src/counter.ts", counterModule(edit, hasNode));
  for (const [name, text] of Object.entries(tool.files(hasNode))) write(name, text);
  save(0);
  const port = await freePort();
  const env = { PORT: `${port}`, NODE_ENV: "development", NEXT_TELEMETRY_DISABLED: "1", NO_UPDATE_NOTIFIER: "1" };
  const watcher = new Child([process.execPath, ...tool.args], { cwd, env, isGroup: true });
  const responds = (edit: number) => async () => {
    const counts = await fetch(`http://127.0.0.1:${port}/`)
      .then((response) => response.json() as Promise<Count[]>)
      .catch(() => undefined);
    if (!Array.isArray(counts) || counts.some((count) => count.edit !== edit)) return false;
    if (hasNode && counts.some(({ seen }) => seen !== edit + 1)) throw new Error("A key has lost its state.");
    return true;
  };
  const output = () => watcher.lines.slice(-40).join("\n");
  const interrupt = () => {
    watcher.signalGroup("SIGKILL");
    process.exit(130);
  };
  process.once("SIGINT", interrupt);
  try {
    await until(responds(0), output);
    const seconds: number[] = [];
    for (let edit = 1; edit <= saves; edit++) {
      await pause(BETWEEN_SAVES_MS);
      const savedAt = performance.now();
      save(edit);
      await until(responds(edit), output);
      seconds.push((performance.now() - savedAt) / 1_000);
    }
    for (const line of watcher.lines) if (/\b(warn|warning|error)\b/i.test(line)) console.log(line);
    return seconds;
  } finally {
    process.off("SIGINT", interrupt);
    if (watcher.exit === undefined) watcher.signalGroup("SIGKILL");
    await watcher.exited;
    rmSync(cwd, { recursive: true, force: true });
  }
}

await benchmark(OPTIONS, async ({ folder, only, saves }) => {
  const project = folder || mkdtempSync(join(tmpdir(), "rollcall-development-"));
  if (!folder) process.once("exit", () => rmSync(project, { recursive: true, force: true }));
  await install(project);
  const table = new Table("seconds from save to response", ["plain", "with a node", "slowest with a node"]);
  for (const [name, tool] of Object.entries(TOOLS)) {
    if (only !== undefined && !only.includes(name)) continue;
    const plain = median(await measure(project, tool, false, saves));
    const times = await measure(project, tool, true, saves);
    table.row(name, [plain, median(times), Math.max(...times)]);
    verdicts.atMost(`${name}: a node adds`, median(times) - plain, 2, " s");
  }
  table.print();
});
