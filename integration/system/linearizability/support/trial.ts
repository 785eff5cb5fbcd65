import { chmod } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import type { Cleanup } from "../../../harness/cleanup.ts";
import { temporaryFolder } from "../../../harness/cleanup.ts";
import { findFaultyNetworks, Site } from "../../../harness/network/site.ts";
import type { Program } from "../../../harness/servers/find-program.ts";
import { findPorcupine } from "../../../harness/servers/install/porcupine.ts";
import { ADMIN, findPostgres, type Postgres, PostgresServer } from "../../../harness/servers/postgres.ts";
import { IN_TIME_MS, WaitTimeoutError } from "../../../harness/timeouts.ts";
import { audit, type Findings, hasSetAlarm, unfired } from "./audit.ts";
import { check, type History, type Verdict } from "./checker.ts";
import { createTables, type OtherDatabase, readStored, readWallets } from "./database.ts";
import type { Fault, World } from "./faults.ts";
import { historiesOf } from "./histories.ts";
import { MACHINES, Nodes, type SharedSetup } from "./nodes.ts";
import { type Call, now, type Strategy } from "./protocol.ts";
import { playRound, type RoundResult } from "./round.ts";
import { auditWallets, isPage, type WalletFindings } from "./wallet-audit.ts";

export interface Tools {
  readonly postgres: Postgres;
  readonly porcupine: Program;
  /** Starts a database on the last machine of the site, which has no node and no faults. */
  readonly startOther?: (site: Site, atEnd: Cleanup) => Promise<OtherDatabase>;
}

export interface TrialOptions extends Omit<SharedSetup, "url"> {
  /** One for each round. */
  readonly faults: readonly Fault[];
  readonly signal: AbortSignal;
}

/** All are empty if the trial has passed. */
export interface Violations extends Findings, WalletFindings {
  /** The keys whose histories Porcupine has refused, and those for which it has run out of time. */
  readonly refused: readonly string[];
  readonly undecided: readonly string[];
  /** Why a round proved nothing. The trial ends with that round. */
  readonly stalled: readonly string[];
}

export interface TrialResult {
  readonly strategy: Strategy;
  readonly violations: Violations;
  readonly rounds: readonly RoundResult[];
  readonly calls: readonly Call[];
  readonly histories: readonly (History & Verdict)[];
  readonly arbiters: readonly (string | undefined)[];
  readonly processes: number;
  readonly firedAlarms: number;
  /** The pages of lists that the audit has seen. */
  readonly pages: number;
  readonly jobRuns: number;
  /** The progress and the log lines of all nodes. Each line begins with the time, in the unit of the calls. */
  readonly log: readonly string[];
}

/** Undefined if something that a trial needs is not available. */
export async function findTools(): Promise<Tools | undefined> {
  const namespaces = await findServer("network-namespaces", findFaultyNetworks);
  const postgres = await findServer("postgres", findPostgres);
  const porcupine = await findServer("porcupine", findPorcupine);
  return namespaces && postgres && porcupine && { postgres, porcupine };
}

/**
 * Runs three nodes in network namespaces under faults. Then Porcupine checks the history of each key, and an audit
 * compares the calls with the database. Trials share nothing, so several can run at the same time.
 */
export async function runTrial(tools: Tools, options: TrialOptions): Promise<TrialResult> {
  const { faults, signal, ...setup } = options;
  const { strategy } = setup;
  const log: string[] = [];
  const onLog = (line: string) => void log.push(`${now()} ${line}`);
  const ends: Parameters<Cleanup>[0][] = [];
  try {
    const world = await createWorld(tools, setup, onLog, (end) => void ends.push(end));
    const { nodes, server } = world;
    for (const machine of MACHINES) nodes.switchOn(machine);
    const [rounds, stalled]: [RoundResult[], string[]] = [[], []];
    try {
      for (const fault of faults) {
        rounds.push(await playRound(world, { round: rounds.length + 1, fault, strategy, signal, onLog }));
      }
    } catch (error) {
      // The histories until here are still checked.
      if (!(error instanceof WaitTimeoutError) || nodes.calls.length === 0) throw error;
      stalled.push(error.message);
    }

    // The nodes go on calling, so that they are killed under load.
    const dueAt = now();
    await nodes.endPayments();
    await waitForAlarms(world, dueAt, signal);
    await waitForWallets(world, signal);
    await nodes[Symbol.asyncDispose]();
    const { calls, runs } = nodes;
    const stored = await readStored(server, world.other);
    const histories = historiesOf(calls, stored, now());
    const verdicts = await check(tools.porcupine, histories);
    const keysWith = (wanted: Verdict["result"]) =>
      verdicts.flatMap(({ key, result }) => (result === wanted ? key : []));
    const wallets = await readWallets(server, world.other);
    const findings = { ...audit(calls, runs, stored, dueAt), ...auditWallets(wallets) };
    return {
      strategy,
      violations: { refused: keysWith("refused"), undecided: keysWith("timeout"), stalled, ...findings },
      rounds,
      calls,
      histories: histories.map((history, at) => ({ ...(verdicts[at] as Verdict), ...history })),
      arbiters: [...nodes.arbiters],
      processes: nodes.started,
      firedAlarms: calls.filter(hasSetAlarm).length - unfired(calls, stored).length,
      pages: wallets.filter(isPage).length,
      jobRuns: runs.length,
      log,
    };
  } catch (error) {
    console.log(log.join("\n"));
    throw error;
  } finally {
    for (const end of ends.toReversed()) await end();
  }
}

async function createWorld(
  { postgres, startOther }: Tools,
  setup: Omit<SharedSetup, "url">,
  onLog: (line: string) => void,
  atEnd: Cleanup,
): Promise<World> {
  // A Unix socket can be reached from every network namespace.
  const sockets = temporaryFolder("sockets", atEnd);
  await chmod(sockets, 0o777);
  // With this default, a restart would lose the last commits of a store that does not override it.
  const settings = { unix_socket_directories: sockets, fsync: "on", synchronous_commit: "off" };
  const server = await PostgresServer.start(postgres, settings);
  atEnd(() => server[Symbol.asyncDispose]());
  await createTables(server);
  const site = await Site.create(MACHINES.length + (startOther ? 1 : 0), atEnd);
  const other = await startOther?.(site, atEnd);
  const url = `postgres://${ADMIN.name}:${ADMIN.secret}@${encodeURIComponent(sockets)}:${server.port}/postgres`;
  const nodes = new Nodes(site, { ...setup, url, backend: other?.backend }, onLog);
  atEnd(() => nodes[Symbol.asyncDispose]());
  return { site, server, other, nodes };
}

/** Gives the wallets the time to deliver their sends and to delete pages. The audit reports what is left. */
async function waitForWallets({ other, server }: World, signal: AbortSignal): Promise<void> {
  for (const end = performance.now() + IN_TIME_MS; performance.now() < end;) {
    if (Object.values(auditWallets(await readWallets(server, other))).flat().length === 0) return;
    await sleep(500, undefined, { signal });
  }
}

/** Gives the alarms of the calls that were confirmed until then the time to fire. The audit reports those that do not. */
async function waitForAlarms({ nodes, other, server }: World, dueAt: number, signal: AbortSignal): Promise<void> {
  for (const end = performance.now() + IN_TIME_MS; performance.now() < end;) {
    await sleep(500, undefined, { signal });
    const stored = await readStored(server, other);
    const isDue = ({ id, key, response }: Call) =>
      (response?.at ?? 0) <= dueAt && stored.get(key)?.pending?.includes(id);
    if (!unfired(nodes.calls, stored).some(isDue)) return;
  }
}
