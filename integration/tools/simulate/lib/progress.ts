import type { Report } from "./protocol.ts";

const EVERY_MS = 1_000;
/** The interval if standard error is not a terminal. */
const EVERY_MS_IN_A_LOG = 15_000;

/** Counts reports, and prints the progress of a run. */
export class Progress {
  readonly #total: number;
  readonly #again: string;
  readonly #startedAt = Date.now();
  readonly #failures = new Map<string, number[]>();
  readonly #timer: NodeJS.Timeout;
  #done = 0;
  #failed = 0;
  #frames = 0;
  #virtualMs = 0;
  #slowest: { readonly seed: number; readonly ms: number } | undefined;

  /** @param again options that a command needs to repeat one of these scenarios, besides its seed */
  constructor(total: number, again = "") {
    this.#total = total;
    this.#again = again;
    this.#timer = setInterval(() => this.#print(), process.stderr.isTTY ? EVERY_MS : EVERY_MS_IN_A_LOG);
  }

  get failed(): number {
    return this.#failed;
  }

  add(report: Report): void {
    this.#done++;
    if (report.kind === "held") {
      this.#frames += report.frames;
      this.#virtualMs += report.virtualMs;
      const ms = report.agreedAfterMs;
      if (ms !== undefined && ms > (this.#slowest?.ms ?? -1)) this.#slowest = { seed: report.seed, ms };
      return;
    }
    this.#failed++;
    for (const invariant of [report.invariant, ...(report.others ?? [])]) {
      this.#failures.set(invariant, [...(this.#failures.get(invariant) ?? []), report.seed]);
    }
    this.#clear();
    console.log(`${report.message}\nReproduce with: npm run simulate -- ${this.#again}--seed ${report.seed}\n`);
  }

  /** Stops printing the progress, and prints the summary. */
  end(): void {
    clearInterval(this.#timer);
    this.#clear();
    const hours = (this.#virtualMs / 3_600_000).toFixed(1);
    console.log(`${this.#done} scenarios, ${hours} virtual hours, ${this.#frames} frames, ${this.#seconds()} s.`);
    if (this.#slowest !== undefined) {
      console.log(
        `Longest time until all nodes agreed: ${this.#slowest.ms} virtual ms, with seed ${this.#slowest.seed}.`,
      );
    }
    if (this.#done < this.#total) console.log(`Interrupted: ${this.#total - this.#done} seeds did not run.`);
    else if (this.failed === 0) console.log("All invariants held.");
    if (this.failed > 0) console.log(`Kinds of violations: ${this.#failures.size}, in ${this.failed} scenarios.`);
    for (const [invariant, seeds] of [...this.#failures].sort(([one], [other]) => one.localeCompare(other))) {
      console.log(`Violated ${seeds.length} times: "${invariant}", with the seeds ${seeds.slice(0, 20).join(", ")}`);
    }
  }

  #print(): void {
    const rate = this.#done / Math.max(1, (Date.now() - this.#startedAt) / 1_000);
    const left = rate === 0 ? "?" : Math.ceil((this.#total - this.#done) / rate);
    const seeds = `${this.#done} of ${this.#total} seeds, ${rate.toFixed(1)} per second`;
    const line = `${seeds}, ${left} s left, ${this.failed} failed`;
    process.stderr.write(process.stderr.isTTY ? `\r${line} ` : `${line}\n`);
  }

  #clear(): void {
    if (process.stderr.isTTY) process.stderr.write(`\r${" ".repeat(78)}\r`);
  }

  #seconds(): string {
    return ((Date.now() - this.#startedAt) / 1_000).toFixed(0);
  }
}
