import { readFileSync } from "node:fs";
import { run, which } from "../../harness/servers/run.ts";
import { median } from "../lib/statistics.ts";
import { Table } from "../lib/table.ts";
import type { Verdicts } from "../lib/verdicts.ts";
import type { Subject } from "./subject.ts";
import { ASKED, ENTITIES, FIRST_RELEASE, FLOOR, OURS } from "./subjects.ts";

/** Limits for the processor time with 64 calls in flight: of which candidate, compared with which, and the ratio. */
const PROCESSOR_LIMITS = [
  [OURS, FIRST_RELEASE, 1],
  [ENTITIES, OURS, 1.25],
] as const;

/**
 * Measures the latency of single calls, and the processor time of many, with both processes pinned to one processor. On
 * two processors, the time to wake one up would dominate.
 */
export async function measureOnOneCore(
  subjects: readonly Subject[],
  rounds: number,
  ms: number,
  slack: number,
  verdicts: Verdicts,
): Promise<void> {
  if (which("taskset") === undefined) {
    console.log("\nskipped: one core (taskset is needed to pin processes to one processor)");
    return;
  }
  const processor = aProcessor();
  for (const { pids } of subjects) await pin(pids, processor);
  const costs = await inTurns(subjects, rounds, async (subject) => {
    const before = await subject.processorUs();
    const { calls } = await subject.load({ inFlight: 64, ms });
    return ((await subject.processorUs()) - before) / calls;
  });
  const times = await inTurns(subjects, rounds, async (subject) => (await subject.load({ inFlight: 1, ms })).medianUs);
  const table = new Table("on one processor", [
    "one at a time, µs",
    "× floor",
    "64 in flight, processor µs",
    "× floor",
  ]);
  const figures = (measured: Measured, name: string) => [
    median(measured.get(name) ?? []),
    ratio(measured, name, FLOOR),
  ];
  for (const { name } of subjects) table.row(name, [...figures(times, name), ...figures(costs, name)]);
  table.print();
  for (const { name } of subjects) {
    const limit = ASKED[name]?.oneAtATime;
    if (limit !== undefined)
      verdicts.atMost(`${name}, one at a time`, ratio(times, name, FLOOR), limit / slack, " × the floor");
  }
  for (const [name, other, limit] of PROCESSOR_LIMITS) {
    if (costs.has(name) && costs.has(other))
      verdicts.atMost(`${name}, processor time`, ratio(costs, name, other), limit / slack, ` × ${other}`);
  }
}

/** The figure of each round, by candidate. */
type Measured = ReadonlyMap<string, readonly number[]>;

/** The first rounds warm up, and do not count. */
async function inTurns(
  subjects: readonly Subject[],
  rounds: number,
  measure: (subject: Subject) => Promise<number>,
): Promise<Measured> {
  const measured = new Map<string, number[]>(subjects.map(({ name }) => [name, []]));
  for (let round = -Math.ceil(rounds / 3); round < rounds; round++) {
    for (const subject of round % 2 === 0 ? subjects : subjects.toReversed()) {
      const figure = await measure(subject);
      if (round >= 0) measured.get(subject.name)?.push(figure);
    }
  }
  return measured;
}

/** The median over the rounds. */
function ratio(measured: Measured, name: string, other: string): number {
  return median(
    (measured.get(name) ?? []).map((figure, round) => figure / (measured.get(other)?.[round] ?? Number.NaN)),
  );
}

/** The first processor that this process may use. In a container that need not be 0. */
function aProcessor(): string {
  const allowed = /^Cpus_allowed_list:\s+(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"));
  return allowed?.[1] ?? "0";
}

/** Pins all threads of the processes to one processor. */
async function pin(pids: readonly number[], processor: string): Promise<void> {
  for (const pid of pids) await run(["taskset", "--all-tasks", "--cpu-list", "--pid", processor, String(pid)]);
}
