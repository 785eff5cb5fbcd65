import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { resourceLimits } from "node:worker_threads";

const MEBIBYTE = 2 ** 20;

/** The size of the objects in V8's old generation, with its garbage. */
export function oldGenerationBytes(): number {
  const spaces = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith("new_"));
  return spaces.reduce((sum, { space_used_size }) => sum + space_used_size, 0);
}

/**
 * The size of the old generation at which the process ends. V8 reports only the sum of both generations: that is
 * 160 MiB with `--max-old-space-size=64`. Without flags, the young generation is a small part of the sum.
 */
export function oldGenerationLimit(
  flags = `${process.env.NODE_OPTIONS ?? ""} ${process.execArgv.join(" ")}`,
  heapLimit = getHeapStatistics().heap_size_limit,
): number {
  const sizeOf = (space: string) =>
    [...flags.replaceAll("_", "-").matchAll(new RegExp(`--max-${space}-space-size=(\\d+)`, "g"))].at(-1)?.[1];
  const given = Number(sizeOf("old") ?? resourceLimits.maxOldGenerationSizeMb ?? 0) * MEBIBYTE;
  // The young generation has three times the size of a semi-space.
  return given > 0 ? Math.min(given, heapLimit) : heapLimit - 3 * Number(sizeOf("semi") ?? 0) * MEBIBYTE;
}
