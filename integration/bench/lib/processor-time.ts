import { ownProcessorUs } from "./clock.ts";
import { median } from "./statistics.ts";

/** The median of the processor time that this process needs for one run of `work`, in milliseconds. */
export async function medianProcessorMs(runs: number, work: () => Promise<unknown>): Promise<number> {
  const used: number[] = [];
  for (let run = 0; run < runs; run++) {
    const before = ownProcessorUs();
    await work();
    used.push((ownProcessorUs() - before) / 1_000);
  }
  return median(used);
}
