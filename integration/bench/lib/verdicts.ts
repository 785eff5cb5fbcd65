/** Compares measurements with their limits, prints each comparison, and reports whether all limits were met. */
class Verdicts {
  #limits = 0;
  readonly #missed: string[] = [];

  /** @param unit is appended to the numbers, such as " ms" or "×" */
  atMost(what: string, measured: number, limit: number, unit: string): void {
    this.isSo(`${what}: ${format(measured)}${unit} (limit: at most ${format(limit)}${unit})`, measured <= limit);
  }

  /** @param unit as in {@link atMost} */
  atLeast(what: string, measured: number, limit: number, unit: string): void {
    this.isSo(`${what}: ${format(measured)}${unit} (limit: at least ${format(limit)}${unit})`, measured >= limit);
  }

  /** For a size, which has no limit of its own: only a jump of a fifth over the recorded figure is a miss. */
  nearRecorded(what: string, measured: number, recorded: number, unit: string): void {
    this.atMost(`${what}, recorded as ${format(recorded)}${unit}`, measured, 1.2 * recorded, unit);
  }

  /** Prints whether a figure is at most `aim`. A missed aim does not fail `--check`. */
  aim(what: string, measured: number, aim: number, unit: string): void {
    const outcome = measured <= aim ? "met   " : "missed";
    console.log(`  ${outcome} ${what}: ${format(measured)}${unit} (aim: at most ${format(aim)}${unit})`);
  }

  /** Prints a figure that has no limit. */
  report(what: string, measured: number, unit: string): void {
    console.log(`         ${what}: ${format(measured)}${unit}`);
  }

  /** A condition without a number. */
  isSo(what: string, so: boolean): void {
    console.log(`  ${so ? "met   " : "MISSED"} ${what}`);
    this.#limits++;
    if (!so) this.#missed.push(what);
  }

  /** Prints the summary. @returns whether all limits were met */
  conclude(): boolean {
    if (this.#limits === 0) return true;
    if (this.#missed.length === 0) console.log("\nAll limits were met.");
    else
      console.log(`\n${this.#missed.length} missed limit(s):\n${this.#missed.map((line) => `  ${line}`).join("\n")}`);
    return this.#missed.length === 0;
  }
}

/** The verdicts of the benchmark that this process runs. */
export const verdicts = new Verdicts();

function format(value: number): string {
  return value >= 100 ? value.toFixed(0) : value >= 1 ? value.toFixed(2) : value.toPrecision(2);
}
