import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

setFlagsFromString("--expose-gc");

/** Runs a full garbage collection. */
export const collectGarbage = runInNewContext("gc") as () => void;

/** How much the heap has grown after a piece of work, in megabytes. */
export async function keptMegabytes(work: () => unknown): Promise<number> {
  const usedBytes = () => {
    // The engine keeps the last string that a regular expression has matched.
    /./.test(".");
    collectGarbage();
    collectGarbage();
    const { external, heapUsed } = process.memoryUsage();
    return heapUsed + external;
  };
  const before = usedBytes();
  await work();
  return (usedBytes() - before) / 1e6;
}

/** How many kilobytes each of many items keeps alive, while other work uses up the blocks of the pool of `Buffer`. */
export async function keptKilobytesOfEach(count: number, keep: (index: number) => unknown): Promise<number> {
  const megabytes = await keptMegabytes(async () => {
    for (let index = 0; index < count; index++) {
      await keep(index);
      for (let quarter = 0; quarter < 5; quarter++) Buffer.allocUnsafe(Buffer.poolSize / 4);
    }
  });
  return (1_000 * megabytes) / count;
}
