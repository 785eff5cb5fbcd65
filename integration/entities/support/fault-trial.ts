import { chmod, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { addressOf, Site } from "../../failure/support/site.ts";
import { ADMIN, type Postgres, PostgresServer } from "../../servers/postgres.ts";
import { findDoubleRuns, findLostWrites, findUnwritable, now, type Stored } from "./ledger-history.ts";
import { Supervisor } from "./supervisor.ts";

const TABLES = `
  CREATE TABLE ledgers (
    id text PRIMARY KEY, total integer NOT NULL DEFAULT 0, fence bigint NOT NULL, loads bigint NOT NULL DEFAULT 1
  );
  CREATE TABLE history (number bigserial, key text NOT NULL, total integer NOT NULL, write text NOT NULL)`;

/** How long after the healing every key has to be writable, in milliseconds. */
const WRITABLE_MS = 10_000;
/** Each key has to confirm one of the writes that are sent within this time from then on. */
const SAMPLE_MS = 2_000;
/** Longer than the timeout of a call, in milliseconds. */
const RESPONSE_MS = 6_000;
const START_MS = 60_000;

export interface Fault {
  readonly kind: "kill" | "pause" | "partition";
  /** The affected machine, or that which runs the job. A partition cuts off a minority, beginning with it. */
  readonly machine: number | "job";
  /** The time until the healing. */
  readonly ms: number;
}

export interface TrialOptions {
  readonly postgres: Postgres;
  readonly machines: number;
  /** The next fault is taken when the cluster has had its time to recover. */
  readonly faults: Iterable<Fault>;
  /** Ends the trial early, with the signal's reason. */
  readonly signal: AbortSignal;
  readonly onProgress: (line: string) => void;
  /** Receives the log lines of all nodes. */
  readonly onLog: (line: string) => void;
}

export interface TrialResult {
  readonly confirmedWrites: number;
  readonly jobRuns: number;
  readonly restarts: number;
  /** The violations; all three are empty if the trial has passed. */
  readonly lostWrites: readonly string[];
  readonly unwritableKeys: readonly string[];
  readonly doubleRuns: readonly string[];
}

/** Runs ledger nodes in network namespaces under faults. All of them reach PostgreSQL, also in a partition. */
export async function runTrial(options: TrialOptions): Promise<TrialResult> {
  const ends: (() => Promise<unknown>)[] = [];
  try {
    // A Unix socket can be reached from every network namespace.
    const sockets = await mkdtemp(join(tmpdir(), "rollcall-sockets-"));
    ends.push(() => rm(sockets, { recursive: true }));
    await chmod(sockets, 0o777);
    const server = await PostgresServer.start(options.postgres, { unix_socket_directories: sockets });
    ends.push(() => server[Symbol.asyncDispose]());
    const database = new pg.Client({ connectionString: server.url() });
    await database.connect();
    ends.push(() => database.end());
    await database.query(TABLES);
    const site = await Site.create(options.machines, (end) => void ends.push(end));
    const url = `postgres://${ADMIN.name}:${ADMIN.secret}@${encodeURIComponent(sockets)}:${server.port}/postgres`;
    const supervisor = new Supervisor(site, url, options.onLog);
    ends.push(() => supervisor[Symbol.asyncDispose]());

    const unwritableKeys = await causeFaults(site, supervisor, options);
    await supervisor[Symbol.asyncDispose]();
    const { restarts, runs, writes } = supervisor;
    const { rows } = await database.query<Stored>("SELECT key, total, write FROM history ORDER BY number");
    return {
      confirmedWrites: writes.filter(({ failure }) => failure === undefined).length,
      jobRuns: runs.length,
      restarts,
      lostWrites: findLostWrites(writes, rows),
      unwritableKeys,
      doubleRuns: findDoubleRuns(runs),
    };
  } finally {
    for (const end of ends.toReversed()) await end();
  }
}

/** @returns the keys that were not writable in time, after any of the faults */
async function causeFaults(site: Site, supervisor: Supervisor, options: TrialOptions): Promise<string[]> {
  const { faults, machines, onProgress, signal } = options;
  const pass = (ms: number) => sleep(ms, undefined, { signal });
  async function until(condition: () => boolean, withinMs: number): Promise<boolean> {
    for (const end = now() + withinMs; !condition() && now() < end; ) await pass(50);
    return condition();
  }
  const all = Array.from({ length: machines }, (_, at) => at + 1);
  for (const machine of all) supervisor.start(machine);
  const { runs, up, writes } = supervisor;
  const works = () => up.size === machines && runs.length > 0 && findUnwritable(writes, 0, now()).length === 0;
  if (!(await until(works, START_MS))) throw new Error(`The cluster does not work: ${up.size} nodes are up.`);

  const unwritable: string[] = [];
  for (const { kind, machine, ms } of faults) {
    const victim = machine === "job" ? (all.find((each) => addressOf(each) === runs.at(-1)?.host) ?? 1) : machine;
    const order = [victim, ...all.filter((each) => each !== victim)];
    const minority = order.slice(0, kind === "partition" ? Math.floor(machines / 2) : 1);
    if (kind === "partition") await site.cut(minority, order.slice(minority.length));
    else supervisor.signal(victim, kind === "kill" ? "SIGKILL" : "SIGSTOP");
    await pass(ms);
    if (kind === "partition") await site.heal();
    if (kind === "pause") supervisor.signal(victim, "SIGCONT");

    const from = now() + WRITABLE_MS;
    const find = () => findUnwritable(writes, from, from + SAMPLE_MS);
    await pass(WRITABLE_MS);
    await until(() => find().length === 0, SAMPLE_MS + RESPONSE_MS);
    const keys = find();
    const fault = `${kind} of ${minority.map(addressOf).join(" and ")}${kind === "kill" ? "" : ` for ${ms} ms`}`;
    unwritable.push(...keys.map((key) => `after the ${fault}, ${key}`));
    onProgress(
      `${fault}: ${keys.length} keys not writable, ${up.size} nodes up, ${supervisor.restarts} restarts so far`,
    );
  }
  return unwritable;
}
