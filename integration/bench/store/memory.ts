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
