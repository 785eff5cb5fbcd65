import { mean, percentile } from "../lib/statistics.ts";
import { descendantsUs, processUs } from "../lib/usage.ts";
import type { Database } from "./databases/database.ts";
import type { Fleet } from "./fleet.ts";
import { p99Of, type Sample, type Traffic } from "./traffic.ts";

const SAMPLE_MS = 250;
const PROGRESS_MS = 15_000;
const PRINTED_KINDS = 6;

export interface Phase {
  readonly name: string;
  readonly seconds: number;
  readonly requests: number;
  readonly failed: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** From the server's HTTP handler on. */
  readonly handlerP99Ms: number;
  readonly samples: readonly Sample[];
  /** Processor time, including the nodes that have ended. */
  readonly nodesUs: number;
  readonly databaseUs: number;
  /** Until a node was ready: the longest time, and the mean processor time. 0 if no node started. */
  readonly readySeconds: number;
  readonly readyUs: number;
  /** The same from `SIGTERM` to the exit. */
  readonly leaveSeconds: number;
  readonly leaveUs: number;
  /** The peak. */
  readonly connections: number;
  readonly refusedLogins: number;
  /** At the end. */
  readonly lockRows: number;
  readonly peakRssMb: number;
  /** Lines on stderr. */
  readonly warnings: number;
  /** Exits with a signal, or with another code than 0. */
  readonly badExits: number;
}

/** Measures the phases of one run, and prints their progress. The fleet and the database have to own all child processes. */
export class Phases {
  readonly all: Phase[] = [];
  readonly #database: Database;
  readonly #fleet: Fleet;
  readonly #traffic: Traffic;

  constructor(database: Database, fleet: Fleet, traffic: Traffic) {
    this.#database = database;
    this.#fleet = fleet;
    this.#traffic = traffic;
  }

  async measure(name: string, work: () => Promise<unknown>): Promise<Phase> {
    const before = await this.counters();
    const progress = () => `  ${name}: ${((performance.now() - before.ms) / 1_000).toFixed(0)} s`;
    using _progress = setInterval(() => console.log(`${progress()} so far`), PROGRESS_MS);
    const peaks = await this.#peaksDuring(work);
    const after = await this.counters();
    const lockRows = await this.#database.lockRows();
    const samples = this.#traffic.take();
    const latenciesMs = samples.map(({ latencyMs }) => latencyMs);
    const failures = samples.flatMap(({ failure }) => failure ?? []);
    const { exits, leaves, logged, starts } = this.#fleet.take();
    const phase = {
      name,
      seconds: (after.ms - before.ms) / 1_000,
      requests: latenciesMs.length,
      failed: failures.length,
      p50Ms: percentile(latenciesMs, 0.5) || 0,
      p99Ms: p99Of(samples),
      handlerP99Ms: p99Of(samples, "handlerMs"),
      samples,
      nodesUs: after.nodesUs - before.nodesUs,
      databaseUs: after.databaseUs - before.databaseUs,
      readySeconds: Math.max(0, ...starts.map(({ seconds }) => seconds)),
      readyUs: mean(starts.map(({ processorUs }) => processorUs)) || 0,
      leaveSeconds: Math.max(0, ...leaves.map(({ seconds }) => seconds)),
      leaveUs: mean(leaves.map(({ processorUs }) => processorUs)) || 0,
      refusedLogins: after.refusedLogins - before.refusedLogins,
      lockRows,
      warnings: logged.length,
      badExits: exits.filter((exit) => exit !== 0).length,
      ...peaks,
    };
    const outcome = `, ${phase.failed} of ${phase.requests} requests failed, p99 ${phase.p99Ms.toFixed(0)} ms`;
    console.log(progress() + (phase.requests > 0 ? outcome : ""));
    printCommonest(failures);
    printCommonest(exits.map((exit) => `exit with ${exit}`));
    printCommonest(logged.map(kindOfLine));
    this.all.push(phase);
    return phase;
  }

  /** Running totals, of which only differences have a meaning. */
  async counters() {
    const refusedLogins = await this.#database.refusedLogins();
    const databaseUs = processUs(this.#database.pid) + descendantsUs(this.#database.pid);
    const nodesUs = descendantsUs(process.pid) - databaseUs - this.#fleet.throttleUs();
    return { ms: performance.now(), refusedLogins, databaseUs, nodesUs };
  }

  async #peaksDuring(work: () => Promise<unknown>) {
    const connections: Promise<number>[] = [];
    let peakRssMb = 0;
    const sample = () => {
      connections.push(this.#database.connections());
      peakRssMb = Math.max(peakRssMb, this.#fleet.peakRssMb());
    };
    const samples = setInterval(sample, SAMPLE_MS);
    await work().finally(() => clearInterval(samples));
    sample();
    return { connections: Math.max(...(await Promise.all(connections))), peakRssMb };
  }
}

/** A line of the log without its time, ids and numbers. */
function kindOfLine(line: string): string {
  return (/\b(warn|error)\b.*/i.exec(line)?.[0] ?? line).replace(/\w*\d\w*/g, "#").slice(0, 150);
}

function printCommonest(lines: readonly string[]): void {
  const kinds = [...Map.groupBy(lines, (line) => line)].sort(([, a], [, b]) => b.length - a.length);
  for (const [line, { length }] of kinds.slice(0, PRINTED_KINDS)) console.log(`      ${length} × ${line}`);
  if (kinds.length > PRINTED_KINDS) console.log(`      and ${kinds.length - PRINTED_KINDS} other kinds`);
}
