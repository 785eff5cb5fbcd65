import { chmod, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { Site } from "../../failure/support/site.ts";
import { ADMIN, type Postgres, PostgresServer } from "../../servers/postgres.ts";
import { type Account, type Accounts, audit, unfired, type Violations } from "./audit.ts";
import { Nodes } from "./nodes.ts";

const MACHINES = [1, 2, 3];
/** For a cluster to work again after a fault, on a busy machine, in milliseconds. */
const RECOVERY_MS = 90_000;
/** For the last alarms to fire. */
const ALARMS_MS = 30_000;
/** The cluster works if each node had so many writes confirmed in a row. */
const STREAK = 150;

export interface Fault {
  readonly kind: "kill" | "pause" | "partition" | "restart of the database";
  /** The affected machines, from 1 to 3. A partition cuts each of them off from all others. */
  readonly machines: readonly number[];
  /** The time until the healing. */
  readonly ms: number;
}

export interface TrialOptions {
  readonly postgres: Postgres;
  /** Each one begins when the cluster works again. */
  readonly faults: readonly Fault[];
  /** The faults are repeated until so many writes are confirmed. */
  readonly minimumWrites: number;
  /** Breaks the store, to show that the trial notices it. */
  readonly ignoresVersions?: boolean;
  readonly signal: AbortSignal;
  /** Receives the progress, and the log lines of all nodes. */
  readonly onLog: (line: string) => void;
}

export interface TrialResult {
  readonly violations: Violations;
  readonly counts: {
    readonly faults: number;
    readonly processes: number;
    readonly confirmedWrites: number;
    readonly firedAlarms: number;
    readonly fencedWrites: number;
    readonly failedCalls: Readonly<Record<string, number>>;
  };
}

/**
 * Runs three nodes in network namespaces under faults, and compares what they have confirmed with the database. Each
 * node makes calls and reaches the database, also in a partition.
 *
 * @throws Error if the cluster does not recover from a fault
 */
export async function runTrial(options: TrialOptions): Promise<TrialResult> {
  const { faults, ignoresVersions = false, minimumWrites, onLog, signal } = options;
  const ends: (() => Promise<unknown>)[] = [];
  const pass = (ms: number) => sleep(ms, undefined, { signal });
  async function until(what: string, holds: () => boolean): Promise<void> {
    for (const end = performance.now() + RECOVERY_MS; !holds(); await pass(200)) {
      if (performance.now() > end) throw new Error(`Waited in vain until ${what}.`);
    }
  }
  try {
    // A Unix socket can be reached from every network namespace.
    const sockets = await mkdtemp(join(tmpdir(), "rollcall-sockets-"));
    ends.push(() => rm(sockets, { recursive: true }));
    await chmod(sockets, 0o777);
    // With this default, a restart would lose the last commits of a store that does not override it.
    const settings = { unix_socket_directories: sockets, fsync: "on", synchronous_commit: "off" };
    const server = await PostgresServer.start(options.postgres, settings);
    ends.push(() => server[Symbol.asyncDispose]());
    const site = await Site.create(MACHINES.length, (end) => void ends.push(end));
    const url = `postgres://${ADMIN.name}:${ADMIN.secret}@${encodeURIComponent(sockets)}:${server.port}/postgres`;
    const nodes = new Nodes(site, { url, ignoresVersions }, onLog);
    ends.push(() => nodes[Symbol.asyncDispose]());
    const works = () => nodes.areWriting(MACHINES.length, STREAK);
    for (const machine of MACHINES) nodes.start(machine);
    await until("the cluster works", works);

    let caused = 0;
    for (; caused < faults.length || nodes.confirmed.length < minimumWrites; caused++) {
      const { kind, machines, ms } = faults[caused % faults.length] as Fault;
      const signalAll = (name: NodeJS.Signals) => machines.map((machine) => nodes.signal(machine, name));
      const fault = `${kind} [${machines}] for ${ms} ms`;
      onLog(`Fault: ${fault}, after ${nodes.confirmed.length} confirmed and ${nodes.fenced} fenced writes`);
      const others = MACHINES.filter((machine) => !machines.includes(machine));
      if (kind === "partition") await site.cut(others, ...machines.map((machine) => [machine]));
      else if (kind === "restart of the database") await server.stopImmediately();
      else signalAll(kind === "kill" ? "SIGKILL" : "SIGSTOP");
      await pass(ms);
      if (kind === "partition") await site.heal();
      else if (kind === "restart of the database") await server.start();
      else if (kind === "pause") signalAll("SIGCONT");
      nodes.forgetHealth();
      await until(`the cluster works after the ${fault}`, works);
    }

    // The nodes go on writing, so that they are killed under load.
    const earlier = [...nodes.confirmed];
    const end = performance.now() + ALARMS_MS;
    while (unfired(earlier, await readAccounts(server)).length > 0 && performance.now() < end) await pass(500);
    await nodes[Symbol.asyncDispose]();
    const accounts = await readAccounts(server);
    const { confirmed, failures, fenced, started } = nodes;
    const counts = {
      faults: caused,
      processes: started,
      confirmedWrites: confirmed.length,
      firedAlarms: confirmed.filter(({ hasAlarm }) => hasAlarm).length - unfired(confirmed, accounts).length,
      fencedWrites: fenced,
      failedCalls: failures,
    };
    return { violations: audit(confirmed, earlier.length, accounts), counts };
  } finally {
    for (const end of ends.toReversed()) await end();
  }
}

/** Reads the documented stored form, without Rollcall. */
async function readAccounts(server: PostgresServer): Promise<Accounts> {
  const database = new pg.Client(server.url());
  await database.connect();
  try {
    const { rows } = await database.query<Account & { key: string }>(`SELECT key,
        coalesce(state::json #> '{values,entries}', '[]') AS entries,
        coalesce(state::json #> '{values,fired}', '[]') AS fired,
        ARRAY(SELECT name FROM rollcall_alarms WHERE collection = account.collection AND key = account.key) AS pending
      FROM rollcall_states AS account WHERE collection = 'ledger/account'`);
    return new Map(rows.map((row) => [row.key, row]));
  } finally {
    await database.end();
  }
}
