import { setTimeout as pause } from "node:timers/promises";
import { inTurns } from "../../lib/rounds.ts";
import { spread } from "../../lib/statistics.ts";
import { verdicts } from "../../lib/verdicts.ts";
import { startDatabase } from "../databases/start.ts";
import { type Container, Fleet } from "../fleet.ts";
import { type Phase, Phases } from "../phases.ts";
import { judgeFailures, printPhases, printStartsAndLeaves } from "../report.ts";
import type { DatabaseKind, Side } from "../shop.ts";
import { STORED_ACCOUNTS } from "../stored-accounts.ts";
import { Traffic } from "../traffic.ts";
import { plainWorkload } from "../workloads.ts";

/** The stateless service has no keys to load. */
const STATELESS_WARMING_SECONDS = 5;
const P99_LIMITS_MS = { cold: 2_000, warming: 1_000, steady: 1_000, deploy: 1_000 };

/** The lengths of the phases are in seconds. */
interface Options extends Container, Readonly<Record<"cold" | "age" | "warming" | "steady" | "after", number>> {
  readonly database: DatabaseKind;
  readonly sides: readonly Side[];
  readonly rounds: number;
  readonly keys: number;
  readonly rate: number;
}

const requestUs = ({ databaseUs, nodesUs, requests }: Phase) => requests && (nodesUs + databaseUs) / requests;

/** Each side starts on stored keys, carries a load, is replaced under that load, and stops. */
export async function service(nodes: number, options: Options): Promise<void> {
  const { database, quota, rounds, sides, steady } = options;
  const titleOf = (side: Side) => `${side}, ${nodes} nodes${quota > 0 ? ` of ${quota} cores` : ""}, ${database}`;
  const measured = await inTurns(Object.fromEntries(sides.map((side) => [side, side])), rounds, (side, round) =>
    run(`${titleOf(side)}, round ${round + 1} of ${rounds}`, side, nodes, options),
  );
  for (const side of sides) {
    const phases = measured.rows(side).flatMap((row) => row.phases);
    printPhases(titleOf(side), phases, {
      "µs/request": requestUs,
      "in database": ({ databaseUs, requests }) => requests && databaseUs / requests,
      ...(quota > 0 && { "% of quota": ({ nodesUs, seconds }: Phase) => nodesUs / seconds / 1e4 / (nodes * quota) }),
    });
    printStartsAndLeaves(phases);
    if (side === "rollcall") judge(titleOf(side), phases);
  }
  if (!sides.includes("rollcall") || steady === 0) return;
  if (sides.includes("effect"))
    verdicts.aim(
      "processor time of a steady request",
      measured.ratio("rollcall", "effect", "steadyUs"),
      1,
      " × effect",
    );
  if (!sides.includes("stateless")) return;
  const what = `processor time of a steady request (rounds: ${spread(measured.ratios("rollcall", "stateless", "steadyUs"))})`;
  const ratio = measured.ratio("rollcall", "stateless", "steadyUs");
  verdicts.atMost(what, ratio, 1.95, " × stateless");
  verdicts.aim(what, ratio, 1.5, " × stateless");
}

async function run(title: string, side: Side, nodes: number, options: Options) {
  const { after, age, cold, keys, rate, steady } = options;
  const warming = side === "stateless" ? Math.min(options.warming, STATELESS_WARMING_SECONDS) : options.warming;
  console.log(`\n${title}\n  storing ${keys} keys`);
  await using database = await startDatabase(options.database);
  await STORED_ACCOUNTS[side].create(database, [...Array(keys).keys()]);
  await database.settle?.();

  await using fleet = new Fleet(database, side, options);
  const [traffic, workload] = [new Traffic(fleet), plainWorkload(keys)];
  const phases = new Phases(database, fleet, traffic);
  const loaded = (name: string, during: () => Promise<unknown>) =>
    phases.measure(name, () => traffic.load(workload, rate, during));
  await phases.measure("start", () => fleet.growTo(nodes));
  await loaded("cold", () => pause(cold * 1_000));
  if (age > 0) await phases.measure("aging", () => fleet.withoutQuota(() => traffic.burst(age * rate, workload)));
  if (warming > 0) await loaded("warming", () => pause(warming * 1_000));
  const steadyUs = steady > 0 ? requestUs(await loaded("steady", () => pause(steady * 1_000))) : Number.NaN;
  await loaded("deploy", () => fleet.deploy("2").then(() => pause(after * 1_000)));
  await phases.measure("stop", () => fleet.stop());

  await traffic.judgeWrites(title, (accounts) => STORED_ACCOUNTS[side].counts(database, accounts));
  return { phases: phases.all, steadyUs };
}

function judge(title: string, phases: readonly Phase[]): void {
  judgeFailures(title, phases);
  for (const [name, limitMs] of Object.entries(P99_LIMITS_MS)) {
    const rounds = phases.filter((phase) => phase.name === name).map(({ p99Ms }) => p99Ms);
    if (rounds.length > 0) verdicts.atMost(`${title}, ${name}: worst p99`, Math.max(...rounds), limitMs, " ms");
  }
}
