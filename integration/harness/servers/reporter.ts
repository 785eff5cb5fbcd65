import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Reporter } from "vitest/node";
import { printReport, REPORT_VARIABLE } from "../../../scripts/lib/server-report.ts";

/** Prints at the end of a run which servers the tests used. */
export default class ServersReporter implements Reporter {
  /** A report that several runs share. The process that sets it also prints and deletes it. */
  readonly #given = process.env[REPORT_VARIABLE];
  readonly #file = this.#given ?? join(tmpdir(), `rollcall-servers-${process.pid}.jsonl`);

  onInit(): void {
    if (this.#given !== undefined) return;
    rmSync(this.#file, { force: true });
    // The test processes inherit it.
    process.env[REPORT_VARIABLE] = this.#file;
  }

  onTestRunEnd(): void {
    if (this.#given !== undefined) return;
    printReport(this.#file, []);
    rmSync(this.#file, { force: true });
  }
}
