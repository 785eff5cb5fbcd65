/**
 * One node: `node.ts SETUP`, with {@link NodeSetup} as JSON. It hosts all actors with `postgresStore`, calls all of them,
 * and schedules jobs. Prints {@link NodeLine}s as JSON. The settings are the defaults, except for the strategy.
 */

import { ClusterSystem, keepEachSide, leaseMajority } from "@rollcall/cluster";
import type { ActorRef } from "@rollcall/cluster/actors";
import type { Backend } from "@rollcall/core/backend";
import type { Store } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { postgresBackend, postgresDiscovery, postgresLease, postgresStore } from "@rollcall/postgres";
import { schedule } from "@rollcall/schedule";
import pg from "pg";
import { emitSync, openAdapter, readSetup, serve } from "../../../harness/processes/parent.ts";
import {
  type Invocation,
  type NodeHandlers,
  type NodeLine,
  type NodeSetup,
  nextWallet,
  now,
  type Result,
  SYSTEM,
  typeOf,
} from "../support/protocol.ts";
import { Caller } from "./caller.ts";
import { FencedList } from "./fenced-list.ts";
import { Account, List, Registers, writeByTask } from "./stored-actors.ts";
import { payTwice, Wallet } from "./wallet.ts";

const setup = readSetup<NodeSetup>();
const { host, strategy, url } = setup;
const say = emitSync<NodeLine>;

const caller = new Caller(setup, perform, say);
serve({
  beginRound: (round) => caller.beginRound(round),
  endPayments: () => caller.endPayments(),
} satisfies NodeHandlers);

const backend = setup.backend && (await openAdapter<Backend>(setup.backend));
const other = strategy === "record" ? undefined : backend?.open({ system: SYSTEM });
const system = await ClusterSystem.start(SYSTEM, (settings) => {
  settings.node.host = host;
  // The other machines are in the test's own network.
  settings.insecure = true;
  if (strategy === "record") {
    settings.backend = backend ?? postgresBackend({ url });
    return;
  }
  settings.discovery = other?.discovery ?? postgresDiscovery({ service: SYSTEM, url });
  if (strategy === "default") {
    settings.downing = keepEachSide();
    return;
  }
  settings.lease = other?.lease ?? postgresLease({ service: SYSTEM, url });
  settings.downing = leaseMajority();
});
void system.terminated.then(() => process.exit(1));

const store = strategy === "record" ? true : openStore();
// The server's default is `off`.
const pool = new pg.Pool({ connectionString: url, max: 4, options: "-c synchronous_commit=on" }).on("error", () => {});
const accountOf = (key: string): ActorRef<Account> => accounts.get(key);
const accounts = entities(system).host("account", { actor: Account, store }, accountOf);
const registers = entities(system).host("register", { actor: Registers, store });
const lists = entities(system).host("list", { actor: List, store });
const wallets = entities(system).host("wallet", { actor: Wallet, store });
const fencedLists = entities(system).host("fenced", FencedList, pool);
const singleton = system.singleton.host("registers", { actor: Registers, store });

function scheduleJob(job: string, options: { readonly store?: Store | true }): void {
  const run = (time: Date) => say({ kind: "run", run: { job, host, time: time.toISOString() } });
  schedule(system, job, "* * * * * *", ({ scheduledAt }) => run(scheduledAt), options);
}
scheduleJob("stored", { store });
// With the default strategy, each side of a partition would run this job.
if (strategy !== "default") scheduleJob("plain", {});

await system.cluster.joined();
setInterval(() => {
  const up = [...system.cluster.membership].filter(({ status }) => status === "up").map(({ node }) => node.id);
  const arbiter = strategy === "record" ? system.cluster.explain().downing.record?.arbiter : undefined;
  say({ kind: "members", up: up.sort(), at: now(), arbiter });
}, 100);
caller.start();

async function perform(call: Invocation): Promise<Result> {
  const { id, key } = call;
  const type = typeOf(key);
  const register = () => (type === "singleton" ? singleton : registers.get(key));
  // Every second read is a query. The history does not tell them apart, because both have to be linearizable.
  const read = /[02468]$/.test(id) ? "query" : "read";
  switch (call.method) {
    case "read":
      if (type === "wallet") return { values: await wallets.get(key)[read]() };
      return type === "list" ? { values: await lists.get(key)[read]() } : { value: await register()[read](key) };
    case "write":
      await (/[0-2]$/.test(id) ? writeByTask(register(), key, id) : register().write(key, id));
      return {};
    case "compareAndSet":
      return { value: await register().compareAndSet(key, call.expected, id) };
    case "delete":
      await register().delete(key);
      return {};
    case "append":
      if (type === "wallet") return { number: await payTwice(wallets.get(key), id, nextWallet(key)) };
      if (type === "fenced") return { number: await fencedLists.get(key).append(id) };
      return { number: await lists.get(key).append(id, call.alarmInMs) };
    case "balance":
      return { number: await accountOf(key).balance() };
    case "deposit":
    case "withdraw":
      return { number: await accountOf(key)[call.method](id, call.amount) };
    case "transfer":
      return accountOf(key).transfer(id, call.amount, call.to);
  }
}

function openStore(): Store {
  const intact = other?.store ?? postgresStore({ url });
  return setup.dropsWrites ? droppingWrites(intact) : intact;
}

/** A broken store, which confirms the writes of registers, lists and accounts, and does not apply them. */
function droppingWrites(correct: Store): Store {
  return {
    ...correct,
    async commit(writes, request) {
      const kept = writes.filter(({ collection }) => !/\/(register|list|account)$/.test(collection));
      const results = kept.length === 0 ? [] : await correct.commit(kept, request);
      return writes.map((write) => results[kept.indexOf(write)] ?? "ok");
    },
  };
}
