/**
 * One node with default settings: `account-node.ts SETUP`, with {@link AccountSetup} as JSON. It hosts accounts with
 * `postgresStore`, and writes to all of them. Prints {@link AccountLine}s as JSON.
 */
import { writeSync } from "node:fs";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Store } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { postgresDiscovery, postgresStore } from "@rollcall/postgres";
import type { Confirmed } from "../support/audit.ts";

export interface AccountSetup {
  readonly host: string;
  readonly url: string;
  /** Distinguishes the writes of this process from those of all others. */
  readonly writer: number;
  readonly ignoresVersions: boolean;
}

export type AccountLine =
  | ({ readonly kind: "confirmed" } & Confirmed)
  | { readonly kind: "failed"; readonly code: string }
  | { readonly kind: "fenced"; readonly count: number }
  | { readonly kind: "members"; readonly count: number };

const KEYS = 500;
const TICK_MS = 10;
const WRITES_PER_TICK = 4;
const MAX_IN_FLIGHT = 4_000;
/** Every so many writes also set an alarm, at most so far ahead. */
const ALARM_EVERY = 10;
const MAX_ALARM_MS = 4_000;

const { host, ignoresVersions, url, writer } = JSON.parse(process.argv[2] ?? "") as AccountSetup;
// Synchronous, so that a kill loses no line.
const say = (line: AccountLine) => writeSync(1, `${JSON.stringify(line)}\n`);

class Account extends DistributedActor.with("add") {
  add(id: string, alarmInMs: number | undefined): number {
    if (alarmInMs !== undefined) this.context.storage.setAlarm(id, this.context.now() + alarmInMs);
    return this.#append("entries", id);
  }

  onAlarm(name: string): void {
    this.#append("fired", name);
  }

  #append(list: string, id: string): number {
    const earlier = this.context.storage.get<string[]>(list) ?? [];
    this.context.storage.set(list, [...earlier, id]);
    return earlier.length;
  }
}

const postgres = postgresStore({ url });
const store: Store = {
  ...postgres,
  async commit(writes, request) {
    const results = await postgres.commit(writes, request);
    const fenced = writes.filter((_, at) => results[at] === "fenced");
    if (fenced.length > 0) say({ kind: "fenced", count: fenced.length });
    if (fenced.length === 0 || !ignoresVersions) return results;
    const records = await postgres.claim(fenced, request);
    await postgres.commit(fenced.map((write, at) => ({ ...write, version: records[at]?.version ?? 0 })));
    return results.map(() => "ok");
  },
};

// The pipe closes when the test ends, even if it is killed.
process.stdin.on("end", () => process.exit(1)).resume();

const system = await ClusterSystem.start("ledger", (settings) => {
  settings.node.host = host;
  // The other machines are in the test's own network.
  settings.insecure = true;
  settings.discovery = postgresDiscovery({ service: "ledger", url });
});
void system.terminated.then(() => process.exit(1));
const accounts = entities(system).host("account", { actor: Account, store });
await system.cluster.joined();
setInterval(() => {
  say({ kind: "members", count: [...system.cluster.membership].filter(({ status }) => status === "up").length });
}, 100);

let [made, inFlight] = [0, 0];
async function write(): Promise<void> {
  const [id, key] = [`${writer}.${++made}`, `account-${Math.floor(Math.random() * KEYS)}`];
  const hasAlarm = made % ALARM_EVERY === 0;
  inFlight++;
  const line = await accounts
    .get(key)
    .add(id, hasAlarm ? Math.floor(Math.random() * MAX_ALARM_MS) : undefined)
    .then(
      (place): AccountLine => ({ kind: "confirmed", key, id, place, hasAlarm }),
      (error): AccountLine => ({ kind: "failed", code: error.code ?? String(error) }),
    );
  inFlight--;
  say(line);
}
setInterval(() => {
  for (let count = 0; count < WRITES_PER_TICK && inFlight < MAX_IN_FLIGHT; count++) void write();
}, TICK_MS);
