import { setTimeout as sleep } from "node:timers/promises";
import { Processes } from "../lib/processes.ts";
import { Table } from "../lib/table.ts";
import { verdicts } from "../lib/verdicts.ts";
import type * as Node from "./memory-node.ts";

const NODE = new URL("memory-node.ts", import.meta.url);
/** What Node.js chooses in a container of 512 MB. */
const SMALL_HEAP = ["--max-old-space-size=256", "--max-semi-space-size=4"];
/** Leaves 100 MB for the shards of further types. */
const MOST_MB = 156;
const SAMPLE = 4_000;
const STEP = 10_000;
const TYPES = 30;
const SHARDS = 1_024;
/** A node keeps unused locks, and the shards of a stopped type, for up to a minute and a half. */
const FORGETS_MS = 95_000;

/** Compares what `maxLiveBytes` counts for an entity with the growth of the heap. */
export async function measureFootprints(url: string): Promise<void> {
  await using processes = new Processes();
  const { call } = processes.fork<typeof Node>(NODE, { flags: ["--expose-gc", "--max-old-space-size=4096"] });
  const table = new Table("bytes of an entity", ["heap", "counted"]);
  const sample = async (type: string) => {
    await call.visit([type], SAMPLE);
    return { heap: (await call.heapBytes()) / SAMPLE, counted: (await call.countedBytes()) / SAMPLE };
  };
  for (const type of (await call.start(url, "footprints")).stored) {
    // The first sample also pays for the shards.
    const [before, after] = [await sample(type), await sample(type)];
    const [heap, counted] = [after.heap - before.heap, after.counted - before.counted];
    table.row(type, [heap, counted]);
    verdicts.atMost(`error of the estimate for "${type}"`, 100 * Math.abs(counted / heap - 1), 25, " %");
  }
  table.print();
}

/** Measures what types and their shards add to the heap of a single node. */
export async function measureTypes(url: string): Promise<void> {
  await using processes = new Processes();
  const { call } = processes.fork<typeof Node>(NODE, { flags: ["--expose-gc", "--max-old-space-size=4096"] });
  await call.start(url, "types");
  const growthOf = async (work: () => Promise<unknown>) => {
    const before = await call.heapBytes();
    await work();
    return (await call.heapBytes()) - before;
  };
  const table = new Table("bytes", ["heap"]);
  // The first round also pays for compiled code, which weighs little beside the workers.
  for (const kind of ["workers", "entities"] as const) {
    await call.hostTypes(kind, [kind]);
    const names = Array.from({ length: TYPES }, (_, at) => `${kind}-${at}`);
    const started = await growthOf(() => call.hostTypes(kind, names));
    const hosted = started + (await growthOf(() => sleep(kind === "workers" ? FORGETS_MS : 0)));
    const stopped = await growthOf(() => call.stopTypes(kind, names).then(() => sleep(FORGETS_MS)));
    if (kind === "workers") table.row("a type of workers that has just loaded its keys", [started / TYPES]);
    table.row(`a type of ${kind} without keys`, [hosted / TYPES]);
    table.row(`a type of ${kind} after its stop`, [(hosted + stopped) / TYPES]);
  }
  await call.visit(["alarm"], STEP);
  // The first keys of a type use all of its shards, so the next keys add none.
  const [first, second] = [
    await growthOf(() => call.visit(["number"], STEP)),
    await growthOf(() => call.visit(["number"], STEP)),
  ];
  table.row("a shard in use", [(first - second) / SHARDS]);
  table.print();
}

/** Calls each of many keys once, with the default limits and a small heap. */
export async function measureScan(url: string, keys: number): Promise<void> {
  await using processes = new Processes();
  const { call } = processes.fork<typeof Node>(NODE, { flags: ["--expose-gc", ...SMALL_HEAP] });
  const { all } = await call.start(url, "scan");
  const heapMb = async () => (await call.heapBytes()) / 1e6;
  verdicts.report(`heap with ${all.length} unused types`, await heapMb(), " MB");
  for (let done = STEP; done <= keys; done += STEP) {
    await call.visit(all, STEP);
    if (done % (keys / 10) === 0) verdicts.atMost(`heap after ${done} keys`, await heapMb(), MOST_MB, " MB");
  }
}
