/**
 * One node with the setup for data that matters: `ledger-node.ts SETUP`, with {@link LedgerSetup} as JSON. It hosts
 * ledgers that store in PostgreSQL, writes to all of them, and schedules a job. Prints {@link LedgerLine}s as JSON.
 */
import { writeSync } from "node:fs";
import { ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { postgresDiscovery, postgresLease } from "@rollcall/postgres";
import { schedule } from "@rollcall/schedule";
import pg from "pg";
import { KEYS, type LedgerLine, now } from "../support/ledger-history.ts";

export interface LedgerSetup {
  readonly host: string;
  readonly url: string;
}

/** Pause between two writes of this node, in milliseconds. */
const PAUSE_MS = 20;

// The statements of the page on fencing. The second one also keeps a history of what was stored.
const LOAD = `
  INSERT INTO ledgers (id, fence) VALUES ($1, $2)
  ON CONFLICT (id) DO UPDATE SET fence = $2, loads = ledgers.loads + 1 WHERE ledgers.fence <= $2
  RETURNING total, loads`;
const SAVE = `
  WITH saved AS (UPDATE ledgers SET total = $3 WHERE id = $1 AND loads = $2 RETURNING id, total)
  INSERT INTO history (key, total, write) SELECT id, total, $4 FROM saved`;

const { host, url } = JSON.parse(process.argv[2] ?? "") as LedgerSetup;
// Synchronous, so that a kill loses no line.
const say = (line: LedgerLine) => writeSync(1, `${JSON.stringify(line)}\n`);
const pool = new pg.Pool({ connectionString: url, max: 4 }).on("error", console.error);

class Ledger extends DistributedActor.with("add") {
  readonly #key: string;
  #total = 0;
  #loads = "";

  constructor(key: string) {
    super();
    this.#key = key;
  }

  async onActivate(): Promise<void> {
    const { rows } = await pool.query<{ total: number; loads: string }>(LOAD, [this.#key, this.context.fence]);
    if (rows[0] === undefined) throw new Error(`${this.#key} has a newer owner`);
    this.#total = rows[0].total;
    this.#loads = rows[0].loads;
  }

  async add(write: string): Promise<void> {
    try {
      const { rowCount } = await pool.query(SAVE, [this.#key, this.#loads, this.#total + 1, write]);
      if (rowCount === 0) throw new Error(`${this.#key} has a newer instance`);
    } catch (error) {
      void this.context.stop();
      throw error;
    }
    this.#total++;
  }
}

// The pipe closes when the supervisor ends, even if it is killed.
process.stdin.on("end", () => process.exit(1)).resume();

const system = await ClusterSystem.start("ledgers", (settings) => {
  settings.node.host = host;
  // The other machines are in the test's own network.
  settings.insecure = true;
  settings.discovery = postgresDiscovery({ service: "ledgers", url });
  settings.lease = postgresLease({ service: "ledgers", url });
  settings.downing = leaseMajority();
});
void system.terminated.then(() => process.exit(1));
const ledgers = entities(system).host("ledger", Ledger);
schedule(system, "tick", "* * * * * *", ({ scheduledAt }) => {
  say({ kind: "run", host, time: scheduledAt.toISOString() });
});
await system.cluster.joined();
say({ kind: "up", host });

let made = 0;
setInterval(async () => {
  const key = KEYS[++made % KEYS.length] as string;
  const [write, sentAt] = [`${system.cluster.self.id}:${made}`, now()];
  const failure = await ledgers
    .get(key)
    .add(write)
    .then(() => undefined, String);
  say({ kind: "write", key, write, sentAt, failure });
}, PAUSE_MS);
