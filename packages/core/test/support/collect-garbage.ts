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
