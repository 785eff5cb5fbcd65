import type { Result } from "./work.ts";

const LINE_IN_A_LOG_MS = 30_000;

/** Prints the progress of a search: on a single line in a terminal, and every 30 s in a log. */
export class SearchProgress {
  readonly #name: string;
  readonly #forMs: number | undefined;
  #printedAt = 0;

  constructor(name: string, forMs: number | undefined) {
    this.#name = name;
    this.#forMs = forMs;
  }

  begin(seed: number): void {
    console.log(`${this.#name}: running with seed ${seed}; press Ctrl-C to stop.`);
  }

  look(runs: number, kept: number, ms: number): void {
    const isWatched = process.stderr.isTTY === true;
    if (!isWatched && ms - this.#printedAt < LINE_IN_A_LOG_MS) return;
    this.#printedAt = ms;
    const left = this.#forMs === undefined ? "" : `, ${Math.max(0, Math.ceil((this.#forMs - ms) / 1_000))} s left`;
    const line = `${this.#name}: ${runs} inputs, ${perSecond(runs, ms)} per second, ${kept} kept${left}`;
    process.stderr.write(isWatched ? `\r${line}   ` : `${line}\n`);
  }

  /** Prints the results in a few lines. */
  end({ runs, slowestMs, outcomes, covered, kept }: Result, ms: number): void {
    if (process.stderr.isTTY) process.stderr.write(`\r${" ".repeat(90)}\r`);
    const [all, taken] = [sum(covered.map((file) => file.branches)), sum(covered.map((file) => file.branchesTaken))];
    const percent = all === 0 ? "" : ` (${((100 * taken) / all).toFixed(0)} %)`;
    console.log(
      `${this.#name}: ${runs} inputs in ${(ms / 1_000).toFixed(0)} s, ${perSecond(runs, ms)} per second, ` +
        `${taken} of ${all} branches${percent} with ${kept.length} inputs, slowest ${slowestMs.toFixed(1)} ms.`,
    );
    const counts = [...outcomes].sort(([, one], [, other]) => other - one);
    console.log(`  ${counts.map(([outcome, count]) => `${outcome} ${count}`).join(", ")}`);
  }
}

function perSecond(runs: number, ms: number): number {
  return Math.round(runs / Math.max(0.001, ms / 1_000));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
