/**
 * A server or a client of a service on PostgreSQL: `service.ts SETUP`. It calls all the time, until it is asked to leave.
 * It uses only what the last release has or ignores, so that it runs with the packages of both releases.
 */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { inspect } from "node:util";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { postgresBackend } from "@rollcall/postgres";
import { schedule } from "@rollcall/schedule";
import { rollcallAdapter } from "@rollcall/socket.io";
import { topic } from "@rollcall/topics";
import { Server } from "socket.io";
import { emitSync, readSetup, serve } from "../../harness/processes/parent.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";

export interface ServiceSetup {
  /** Unique among the processes of a test. */
  readonly name: string;
  readonly role: "server" | "client";
  readonly url: string;
  readonly managementToken: string;
}

export type ServiceEvent =
  /** Of the singleton, in milliseconds of the monotonic clock that all processes share. */
  | { readonly kind: "started" | "stopped"; readonly at: number }
  | { readonly kind: "job"; readonly scheduledAt: number };

/** All that a process has seen until it has left. */
export interface Seen {
  /** By counter, the counts that calls have returned. */
  readonly counts: Record<string, number[]>;
  /** By publisher, the numbers of the messages that have arrived. Each publisher counts from 1. */
  readonly heard: Record<string, number[]>;
  /** Failed calls, gaps of the topic, and logged errors. */
  readonly failures: string[];
}

export type ServiceHandlers = typeof handlers;

const KEYS = ["a", "b", "c", "d", "e", "f"];
/** The interval between two calls to one counter, in milliseconds. */
const PACE_MS = 100;

const { managementToken, name, role, url } = readSetup<ServiceSetup>();
const say = emitSync<ServiceEvent>;
const now = () => Number(process.hrtime.bigint()) / 1e6;
const seen: Seen = { counts: {}, heard: {}, failures: [] };

class Stored extends DistributedActor.with("add") {
  add(amount: number): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + amount;
    this.context.storage.set("count", count);
    return count;
  }
}

/** Keeps its count in a field, which a declined payment changes before it is undone. */
class Wallet extends DistributedActor.with("add", "decline") {
  #count = 0;

  override onStart(): void {
    this.#load();
  }

  /** The last release never calls it, and restarts the instance instead. */
  override onWritesUndone(): void {
    this.#load();
  }

  add(amount: number): number {
    this.#count += amount;
    this.context.storage.set("count", this.#count);
    return this.#count;
  }

  decline(): void {
    this.add(500);
    throw Object.assign(new Error("The payment is declined."), { expected: true });
  }

  #load(): void {
    this.#count = this.context.storage.get<number>("count") ?? 0;
  }
}

class Ledger extends Stored {
  onActivate(): void {
    say({ kind: "started", at: now() });
  }

  override onStop(): void {
    say({ kind: "stopped", at: now() });
  }
}

/** Has no store, so its count lasts only if each owner hands it over. */
class HandedOver extends DistributedActor.with("add") {
  #count = 0;

  add(amount: number): number {
    this.#count += amount;
    return this.#count;
  }

  onActivate(count = 0): void {
    this.#count = count;
  }

  onPassivate(): number {
    return this.#count;
  }
}

const system = await ClusterSystem.start("orders", (settings) => {
  const error = (details: object, message: string) => void seen.failures.push(`${message} ${inspect(details)}`);
  settings.logger = { debug() {}, info() {}, warn: (_, message) => console.error(message), error };
  settings.backend = postgresBackend({ url });
  settings.actors.callTimeoutMs = IN_TIME_MS;
  if (role === "client") settings.client = true;
  else Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
});

function host() {
  schedule(system, "tick", "* * * * * *", (run) => say({ kind: "job", scheduledAt: run.scheduledAt.getTime() }), {
    store: true,
    guarantee: "at-most-once",
  });
  return {
    stored: entities(system).host("stored", { actor: Stored, store: true, exposeValues: true }),
    wallets: entities(system).host("wallet", { actor: Wallet, store: true }),
    handedOver: entities(system).host("handed-over", HandedOver),
    ledger: system.singleton.host("ledger", { actor: Ledger, store: true }),
  };
}

function proxy() {
  return {
    stored: entities(system).proxy("stored", Stored),
    wallets: entities(system).proxy("wallet", Wallet),
    handedOver: entities(system).proxy("handed-over", HandedOver),
    ledger: system.singleton.proxy("ledger", Ledger),
  };
}

const { handedOver, ledger, stored, wallets } = role === "server" ? host() : proxy();
const counters = new Map<string, (amount: number) => Promise<number>>([["singleton", (amount) => ledger.add(amount)]]);
for (const key of KEYS) {
  counters.set(`stored ${key}`, (amount) => stored.get(key).add(amount));
  counters.set(`handed-over ${key}`, (amount) => handedOver.get(key).add(amount));
}
counters.set("wallet", async (amount) => {
  const wallet = wallets.get("ada");
  await wallet
    .decline()
    .catch((error) => (/payment is declined/.test(error.message) ? undefined : Promise.reject(error)));
  return await wallet.add(amount);
});

const news = topic<{ from: string; number: number }>(system, "news");
const subscription = news.subscribe();
void (async () => {
  for await (const event of subscription) {
    if (event.kind === "gap") seen.failures.push(`a gap: ${inspect(event)}`);
    else append(seen.heard, event.value.from, event.value.number);
  }
})();

const http = createServer();
const io = role === "server" ? new Server(http, { adapter: rollcallAdapter(system) }) : undefined;
io?.on("connection", (socket) => socket.on("chat", (text: string) => io.emit("chat", text)));
io?.on("echo", (text: string, respond: (text: string) => void) => respond(text));

const loops: { done: number; ended?: Promise<void> }[] = [];
let isLeaving = false;

function repeat(act: (number: number) => Promise<unknown>): void {
  const loop: (typeof loops)[number] = { done: 0 };
  loops.push(loop);
  loop.ended = (async () => {
    for (; !isLeaving; await pause(PACE_MS)) {
      await act(loop.done + 1).catch((error) => seen.failures.push(String(error)));
      loop.done++;
    }
  })();
}

function append(lists: Record<string, number[]>, key: string, number: number): void {
  lists[key] ??= [];
  lists[key].push(number);
}

const handlers = {
  async joined(): Promise<void> {
    await system.cluster.joined();
    await subscription.ready;
  },
  /** Only for a server. @returns its address, and the URLs of Socket.IO and of the management */
  async listen() {
    await once(http.listen(0, "127.0.0.1"), "listening");
    const management = await managementServer(system, { host: "127.0.0.1", port: 0, token: managementToken });
    const chat = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
    return { address: system.cluster.self.address, chat, management: management.url };
  },
  keepCalling(): void {
    for (const [key, add] of counters) repeat(async () => append(seen.counts, key, await add(1)));
    repeat((number) => news.publish({ from: name, number }, { confirmed: true }));
  },
  /** How many calls the slowest loop has made. */
  progress: () => Math.min(...loops.map(({ done }) => done)),
  /** The publishers of which a message has arrived. */
  publishers: () => Object.keys(seen.heard),
  /** The number of Socket.IO clients of all servers. */
  sockets: async () => (await io?.fetchSockets())?.length,
  /** Sends a string to the other Socket.IO servers. @returns the lengths of the strings that they send back */
  echo: async (length: number) =>
    (await io?.serverSideEmitWithAck("echo", "x".repeat(length)))?.map((text: string) => text.length),
  /** The present count of each counter. */
  async read(): Promise<Record<string, number>> {
    return Object.fromEntries(await Promise.all([...counters].map(async ([key, add]) => [key, await add(0)])));
  },
  async leave(): Promise<Seen> {
    isLeaving = true;
    await Promise.all(loops.map(({ ended }) => ended));
    await io?.close();
    await system.shutdown();
    return seen;
  },
};
serve(handlers);
