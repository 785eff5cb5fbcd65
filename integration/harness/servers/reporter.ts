import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Reporter, Vitest } from "vitest/node";
import { REPORT_VARIABLE, REQUIRE_VARIABLE, readReport, requiredServers } from "../../../scripts/lib/server-report.ts";

/** Prints at the end of a run which servers the tests used. Fails the run if a required one was missing. */
export default class ServersReporter implements Reporter {
  /** A report that several runs share. The process that sets it also deletes it. */
  readonly #given = process.env[REPORT_VARIABLE];
  readonly #file = this.#given ?? join(tmpdir(), `rollcall-servers-${process.pid}.jsonl`);

  #required: readonly string[] = [];

  onInit(vitest: Vitest): void {
    // Only this project uses servers.
    if (vitest.projects.some(({ name }) => name === "servers")) this.#required = requiredServers();
    if (this.#given !== undefined) return;
    rmSync(this.#file, { force: true });
    // The test processes inherit it.
    process.env[REPORT_VARIABLE] = this.#file;
  }

  onTestRunEnd(): void {
    const reports = readReport(this.#file);
    if (this.#given === undefined) rmSync(this.#file, { force: true });
    if (reports.length > 0) console.log("\nServers used by the tests:");
    for (const { name, real, skipped } of reports) {
      console.log(`  ${name}: ${skipped === undefined ? `real (${real})` : `skipped: ${skipped}`}`);
    }
    for (const name of this.#required) {
      if (reports.some((report) => report.name === name && report.skipped === undefined)) continue;
      console.error(`${REQUIRE_VARIABLE} requires ${name}, but no test used it.`);
      process.exitCode = 1;
    }
  }
}
