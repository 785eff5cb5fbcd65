/** The number of seeds that run of a series of `count`. */
function lengthOf(count: number): number {
  const { ROLLCALL_SEEDS } = process.env;
  if (ROLLCALL_SEEDS === undefined) return Math.min(Math.ceil(count / 5), 10);
  if (ROLLCALL_SEEDS === "all") return count;
  if (/^[1-9]\d*$/.test(ROLLCALL_SEEDS)) return Number(ROLLCALL_SEEDS);
  throw new Error(`ROLLCALL_SEEDS must be "all" or a number of seeds, not "${ROLLCALL_SEEDS}".`);
}

/** A series of seeds: the first fifth of `count`, and at most ten, unless `ROLLCALL_SEEDS` is `all` or a number. */
export function seeds(count: number, first = 1): number[] {
  return Array.from({ length: lengthOf(count) }, (_, index) => first + index);
}

/** Runs a function for a series of {@link seeds}, one after the other. An error names its seed. */
export function forEachSeed(count: number, run: (seed: number) => Promise<void>): Promise<void> {
  return forAllSeeds(lengthOf(count), run);
}

/** Like {@link forEachSeed}, but always runs the seeds 1 to `count`. Use it for a check of the series as a whole. */
export async function forAllSeeds(count: number, run: (seed: number) => Promise<void>): Promise<void> {
  for (let seed = 1; seed <= count; seed++) {
    try {
      await run(seed);
    } catch (error) {
      if (error instanceof Error) error.message = `With seed ${seed}: ${error.message}`;
      throw error;
    }
  }
}
