/** What requests feel of the work that no call needs: the stops of idle entities, and the join of a spare. */
import { setTimeout as pause } from "node:timers/promises";
import { Table } from "../../lib/table.ts";
import { verdicts } from "../../lib/verdicts.ts";
import { startDatabase } from "../databases/start.ts";
import { type Container, Fleet } from "../fleet.ts";
import { Phases } from "../phases.ts";
import { judgeFailures } from "../report.ts";
import type { DatabaseKind } from "../shop.ts";
import { STORED_ACCOUNTS } from "../stored-accounts.ts";
import { p99Of, type Sample, Traffic } from "../traffic.ts";
import { evenWorkload } from "../workloads.ts";
import { locksSettled } from "./leave.ts";

const NODES = 3;
/** A type looks for idle entities four times in `idleMs`, and its fifth check is the first that can stop one. */
const CHECK_MS = 10_000;
const FIRST_STOPS_MS = 5 * CHECK_MS;
/** The requests that are due in this span around an event count as disturbed by it. */
const AROUND = { check: { beforeMs: 200, afterMs: 800 }, join: { beforeMs: 100, afterMs: 2_000 } };
const CALM_MS = 4_000;

interface Options extends Container {
  readonly database: DatabaseKind;
  readonly rate: number;
  readonly keys: number;
  readonly checks: number;
  readonly live: number;
  readonly rounds: number;
}

/** Nearly each request starts a key that is not used again, so each check finds the keys of ten seconds. */
export async function idleChecks(options: Options): Promise<void> {
  const { checks, keys, rate } = options;
  await using run = await begin("idle checks", keys, { ...options, idleMs: 4 * CHECK_MS });
  const { fleet, phases, traffic } = run;
  const loaded = (name: string, ms: number) =>
    phases.measure(name, () => traffic.load(evenWorkload(keys), rate, () => pause(ms)));
  await loaded("warming", FIRST_STOPS_MS - CHECK_MS / 2);
  const { samples } = await loaded("checks", checks * CHECK_MS);
  const moments = await fleet.moments();
  const isNearCheck = (check: number) => (sample: Sample) =>
    moments.some(({ hostedAt }) => isAround(sample, hostedAt + FIRST_STOPS_MS + check * CHECK_MS, AROUND.check));
  const tests = Array.from({ length: checks }, (_, check) => isNearCheck(check));
  const isNear = (sample: Sample) => tests.some((test) => test(sample));
  const [near, others] = [samples.filter(isNear), samples.filter((sample) => !isNear(sample))];
  printLatencies("idle checks", { "around a check": near, "the other seconds": others });
  console.log(
    `The p99 of each check, in ms: ${tests.map((test) => p99Of(samples.filter(test)).toFixed(0)).join(", ")}`,
  );
  judgeFailures("idle checks", phases.all);
  verdicts.atMost("p99 around a check", p99Of(near) / p99Of(others), 2, " × that of the other seconds");
}

/** A node of a new version joins, gets neither a key nor a request, and leaves again. */
export async function spares(options: Options): Promise<void> {
  const { live, rate, rounds } = options;
  await using run = await begin("spares", live, { ...options, idleMs: 3_600_000 });
  const { database, fleet, phases, traffic } = run;
  const loaded = (name: string, during: () => Promise<unknown>) =>
    phases.measure(name, () => traffic.load(evenWorkload(live), rate, during));
  await phases.measure("starting the keys", () => fleet.withoutQuota(() => traffic.readAll(live)));
  await locksSettled(database);
  await loaded("warming", () => pause(CALM_MS));
  const rows: Record<string, readonly Sample[]> = { calm: (await loaded("calm", () => pause(CALM_MS))).samples };
  for (let round = 1; round <= rounds; round++) {
    const join = () => fleet.add("2", { isBalanced: false }).then(() => pause(AROUND.join.afterMs));
    const { samples } = await loaded(`join ${round}`, join);
    const { joinedAt = Number.NaN } = (await fleet.moments())[NODES] ?? {};
    rows[`2 s after join ${round}`] = samples.filter((sample) => isAround(sample, joinedAt, AROUND.join));
    await phases.measure(`leave ${round}`, () => fleet.stopNewest());
  }
  printLatencies(`a spare beside ${live} running keys`, rows);
  judgeFailures("spares", phases.all);
}

/** Stores the keys, and starts the nodes. */
async function begin(title: string, keys: number, options: Options) {
  console.log(`\n${title}, ${options.database}\n  storing ${keys} keys`);
  await using stack = new AsyncDisposableStack();
  const database = stack.use(await startDatabase(options.database));
  await STORED_ACCOUNTS.rollcall.create(database, [...Array(keys).keys()]);
  await database.settle?.();
  const fleet = stack.use(new Fleet(database, "rollcall", options));
  const traffic = new Traffic(fleet);
  const phases = new Phases(database, fleet, traffic);
  await phases.measure("start", () => fleet.growTo(NODES));
  const owned = stack.move();
  return { database, fleet, phases, traffic, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

function isAround({ dueAt }: Sample, at: number, { afterMs, beforeMs }: typeof AROUND.check): boolean {
  return dueAt >= at - beforeMs && dueAt < at + afterMs;
}

function printLatencies(title: string, rows: Readonly<Record<string, readonly Sample[]>>): void {
  const table = new Table(title, ["requests", "p99 ms", "from the handler on", "longest ms"]);
  for (const [name, samples] of Object.entries(rows)) {
    const longest = samples.reduce((most, { latencyMs }) => Math.max(most, latencyMs), 0);
    table.row(name, [samples.length, p99Of(samples), p99Of(samples, "handlerMs"), longest]);
  }
  table.print();
}
