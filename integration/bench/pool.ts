/**
 * Measures a pool whose actors run in three processes: its rate against plain references and Moleculer, its latency with
 * one slow worker, and the calls that fail in a rolling restart and after `kill -9`.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../harness/ports.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number } from "./lib/options.ts";
import { Processes } from "./lib/processes.ts";
import { inTurns } from "./lib/rounds.ts";
import { verdicts } from "./lib/verdicts.ts";
import type * as MoleculerNode from "./pool/moleculer-node.ts";
import { measureRegistrations } from "./pool/registrations.ts";
import type * as RollcallNode from "./pool/rollcall-node.ts";

const WORKERS = 3;
/** The time of a call, and the calls in flight, except where the rate is measured. */
const WORK_MS = 2;
const IN_FLIGHT = 12;
/** How long calls are made before and after each failure, in milliseconds. */
const STEADY_MS = 1_000;

const OPTIONS = {
  rounds: number("measurements of each candidate", { usual: 9, quick: 3 }),
  seconds: number("length of one measurement", { usual: 0.5, quick: 0.3, least: 0.1, most: 60, hasFractions: true }),
};

type Rollcall = Awaited<ReturnType<typeof startRollcall>>;
type Moleculer = Awaited<ReturnType<typeof startMoleculer>>;

await benchmark(OPTIONS, async ({ rounds, seconds }) => {
  await using processes = new Processes();
  const [rollcall, moleculer] = await Promise.all([startRollcall(processes), startMoleculer(processes)]);
  for (const inFlight of [64, 1_024]) await measureRate(rollcall, moleculer, inFlight, rounds, seconds * 1_000);
  await measureSlowWorker(rollcall, moleculer, Math.ceil(rounds / 3), seconds * 4_000);
  await measureRollingRestart(rollcall);
  for (const isIdempotent of [false, true]) await measureKill(rollcall, isIdempotent);
  await measureRegistrations();
});

async function startRollcall(processes: Processes) {
  const fork = () => processes.fork<typeof RollcallNode>(new URL("pool/rollcall-node.ts", import.meta.url));
  const caller = fork();
  const contact = await caller.call.start([]);
  const addWorker = async (workMs: number) => {
    const child = fork();
    await child.call.setWorkMs(workMs);
    const address = await child.call.start([contact]);
    await child.call.serve();
    return { address, child };
  };
  const workers = await Promise.all(Array.from({ length: WORKERS }, () => addWorker(0)));
  await caller.call.listed(WORKERS);
  /** Waits until the oldest worker is no longer listed, and starts another one. */
  const replaceOldest = async () => {
    await caller.call.listed(WORKERS - 1);
    await workers.shift()?.child.end();
    workers.push(await addWorker(WORK_MS));
    await caller.call.listed(WORKERS);
  };
  return { caller: caller.call, workers, replaceOldest };
}

async function startMoleculer(processes: Processes) {
  const fork = () => processes.fork<typeof MoleculerNode>(new URL("pool/moleculer-node.ts", import.meta.url)).call;
  const [caller, workers] = [fork(), Array.from({ length: WORKERS }, fork)];
  const nodes = [caller, ...workers];
  const urls: string[] = [];
  for (const at of nodes.keys()) urls.push(`tcp://127.0.0.1:${await freePort()}/node-${at}`);
  await Promise.all(nodes.map((node, at) => node.start(`node-${at}`, urls, at > 0)));
  await caller.listed(WORKERS);
  return { caller, workers };
}

async function measureRate({ caller }: Rollcall, moleculer: Moleculer, inFlight: number, rounds: number, ms: number) {
  const candidates = {
    "plain reference": () => caller.load("plain reference", inFlight, ms),
    pool: () => caller.load("pool", inFlight, ms),
    "round robin": () => caller.load("round robin", inFlight, ms),
    moleculer: () => moleculer.caller.load(inFlight, ms),
  };
  const rateOf = async (load: typeof candidates.pool) => {
    const result = await load();
    return { rate: result.calls / (result.ms / 1_000) };
  };
  const measured = await inTurns(candidates, rounds, rateOf, 2);
  const share = (other: string) => (name: string) => measured.ratio(name, other, "rate");
  const title = `${inFlight} in flight`;
  measured.print(title, {
    "calls/s": "rate",
    "× plain reference": share("plain reference"),
    "× round robin": share("round robin"),
  });
  verdicts.atLeast(`pool, ${title}`, share("plain reference")("pool"), 0.85, " × a plain reference to one process");
  verdicts.atLeast(`pool, ${title}`, share("round robin")("pool"), 0.85, " × plain references in round robin");
}

async function measureSlowWorker({ caller, workers }: Rollcall, moleculer: Moleculer, rounds: number, ms: number) {
  for (const group of [workers.map(({ child }) => child.call), moleculer.workers]) {
    await Promise.all(group.map((worker, at) => worker.setWorkMs(at === 0 ? 10 * WORK_MS : WORK_MS)));
  }
  const candidates = {
    pool: () => caller.time("pool", IN_FLIGHT, ms),
    "round robin": () => caller.time("round robin", IN_FLIGHT, ms),
    moleculer: () => moleculer.caller.time(IN_FLIGHT, ms),
  };
  const measured = await inTurns(candidates, rounds, (time) => time());
  measured.print("one worker ten times slower", { "calls/s": "rate", "median, ms": "medianMs", "p99, ms": "p99Ms" });
  const ratio = measured.ratio("pool", "round robin", "p99Ms");
  verdicts.isSo(`the 99th percentile of the pool is below that of round robin: ${ratio.toFixed(2)} ×`, ratio < 1);
  await workers[0]?.child.call.setWorkMs(WORK_MS);
}

async function measureRollingRestart(rollcall: Rollcall): Promise<void> {
  const { failures } = await underLoad("rolling restart", rollcall, false, async () => {
    for (const { child } of [...rollcall.workers]) {
      await child.call.shutdown();
      await rollcall.replaceOldest();
    }
  });
  verdicts.isSo("no call fails", failures.length === 0);
}

async function measureKill(rollcall: Rollcall, isIdempotent: boolean): Promise<void> {
  const [victim] = rollcall.workers;
  const { failures } = await underLoad(`kill -9${isIdempotent ? ", idempotent" : ""}`, rollcall, isIdempotent, () => {
    victim?.child.signal("SIGKILL");
    return rollcall.replaceOldest();
  });
  // The pool gives no worker more than its share of the calls in flight.
  const most = isIdempotent ? 0 : IN_FLIGHT / WORKERS;
  const wereOnTheWire = failures.every(({ actor, wasSent }) => wasSent && actor?.includes(`@${victim?.address}#`));
  const what = isIdempotent ? "no call fails" : `only calls on the wire to the killed process fail, at most ${most}`;
  verdicts.isSo(what, wereOnTheWire && failures.length <= most);
}

async function underLoad(title: string, { caller }: Rollcall, isIdempotent: boolean, act: () => Promise<void>) {
  const calling = caller.keepCalling(IN_FLIGHT, isIdempotent);
  await sleep(STEADY_MS);
  await act();
  await sleep(STEADY_MS);
  await caller.endCalls();
  const outcome = await calling;
  const { calls, failures, longestMs } = outcome;
  console.log(`\n${title}: ${failures.length} of ${calls} calls failed; the longest took ${Math.round(longestMs)} ms`);
  return outcome;
}
