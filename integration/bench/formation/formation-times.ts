import { setTimeout as sleep } from "node:timers/promises";
import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { mean } from "../lib/statistics.ts";
import { verdicts } from "../lib/verdicts.ts";
import type { Kind } from "./candidate.ts";
import { prepareNodes } from "./nodes.ts";

/** Between the cold start and the additional node: time for repairs after the start to end. */
const SETTLE_MS = 2_000;

interface Times {
  /** Cold start: until every node knows all others, and until every node sees all of them up. */
  readonly coldMs: number;
  readonly coldUpMs: number;
  /** One more node with one contact point: until every node knows it, and until every node sees it up. */
  readonly moreMs: number;
  readonly moreUpMs: number;
  /** Processor time of the cold start: of the contact point, and of each other node on average. */
  readonly contactCpuMs: number;
  readonly otherCpuMs: number;
}

/** Measures a cold start of `count` nodes and one more node. */
export async function measureFormation(count: number, rounds: number): Promise<void> {
  const kinds = { floor: "floor", rollcall: "rollcall" } as const;
  const measured = await inTurns(kinds, rounds, (kind) => formOnce(kind, count));
  measured.print(`${count} nodes, ms`, {
    "cold start": "coldMs",
    "all up": "coldUpMs",
    "one more": "moreMs",
    "one more up": "moreUpMs",
    "processor, first node": "contactCpuMs",
    "each other": "otherCpuMs",
  });
  const times = (ours: keyof Times, floor = ours) =>
    measured.median("rollcall", ours) / measured.median("floor", floor);
  verdicts.atMost(`cold start of ${count}`, times("coldMs"), 2, "×");
  verdicts.atMost(`cold start of ${count}, all up`, times("coldUpMs", "coldMs"), 3, "×");
  verdicts.atMost(`one more than ${count}`, times("moreMs"), 1.5, "×");
  verdicts.atMost(`one more than ${count}, all up`, times("moreUpMs", "moreMs"), 3, "×");
}

async function formOnce(kind: Kind, count: number): Promise<Times> {
  await using processes = new Processes();
  const nodes = await prepareNodes(processes, kind, count + 1);
  const before = await nodes.usage();
  const cold = await nodes.start(0, count);
  const after = await nodes.usage();
  const [contactCpuMs = 0, ...others] = after.slice(0, count).map(({ cpuMs }, at) => cpuMs - (before[at]?.cpuMs ?? 0));
  await sleep(SETTLE_MS);
  const more = await nodes.start(count, count + 1);
  const cpu = { contactCpuMs, otherCpuMs: mean(others) };
  return { coldMs: cold.knownMs, coldUpMs: cold.upMs, moreMs: more.knownMs, moreUpMs: more.upMs, ...cpu };
}
