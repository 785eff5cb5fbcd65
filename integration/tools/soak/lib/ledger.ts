import type { FailedCall, Given, ServiceLine } from "./protocol.ts";

/** The numbers that all nodes received, and the violations found in them. */
export class Ledger {
  readonly failed: FailedCall[] = [];
  /** When an instance started without state. */
  readonly newSeries: number[] = [];
  readonly #given = new Map<string, Set<number>>();
  /** Violations that no fault excuses. */
  readonly violations: string[] = [];
  calls = 0;

  note(line: ServiceLine): void {
    if (line.kind === "activated" && line.isNew) this.newSeries.push(line.at);
    if (line.kind !== "calls") return;
    for (const given of line.given) this.#take(given);
    this.calls += line.given.length + line.failed.length;
    this.failed.push(...line.failed);
  }

  /** At the end: numbers that reached no caller, because their calls failed. */
  get missing(): number {
    let missing = 0;
    for (const numbers of this.#given.values()) missing += Math.max(...numbers) - numbers.size;
    return missing;
  }

  #take([series, number]: Given): void {
    const numbers = this.#given.get(series) ?? new Set();
    this.#given.set(series, numbers);
    if (numbers.has(number)) this.violations.push(`${number} of series ${series} was issued twice`);
    numbers.add(number);
  }
}
