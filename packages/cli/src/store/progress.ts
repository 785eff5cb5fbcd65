import { count, grouped } from "@rollcall/core/internal";
import type { Output } from "../terminal/terminal.js";
import { printable } from "../terminal/text.js";

/** The time between two reports, in milliseconds. */
const EVERY_MS = { terminal: 200, log: 5_000 };
const CLEAR_LINE = "\r\u001b[K";

/** Tells how far a command is: on a terminal in one line that changes, and elsewhere in a line every few seconds. */
export class Progress {
  readonly #output: Output;
  #shownAt = performance.now();
  #hasOpenLine = false;

  constructor(output: Output) {
    this.#output = output;
  }

  /** @returns a function that adds to the number of records that this step has done */
  step(title: string, total?: number): (records: number) => void {
    let done = 0;
    return (records) => {
      done += records;
      const { columns = 80, isTTY } = this.#output;
      if (performance.now() - this.#shownAt < (isTTY ? EVERY_MS.terminal : EVERY_MS.log)) return;
      this.#shownAt = performance.now();
      const amount = total === undefined ? count(done, "record") : `${grouped(done)} of ${count(total, "record")}`;
      const line = printable(`${title}: ${amount}`);
      this.#output.write(isTTY ? `${CLEAR_LINE}${line.slice(0, (columns || 80) - 1)}` : `${line}\n`);
      this.#hasOpenLine = isTTY === true;
    };
  }

  /** Prints a line that stays. */
  say(text: string): void {
    this.#output.write(`${this.#hasOpenLine ? CLEAR_LINE : ""}${printable(text)}\n`);
    this.#hasOpenLine = false;
  }
}
