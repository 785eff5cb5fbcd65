/**
 * A program that stores something of each kind, on any store. The fixtures have its records, and what the commit that
 * has written them has read back. So a part stays as it is: add a new part for a new kind of data.
 */
import { once } from "node:events";
import type * as Actors from "@rollcall/cluster/actors";
import type * as Entities from "@rollcall/entities";
import type * as Schedule from "@rollcall/schedule";
import { READ_AT, WRITTEN_AT } from "./fixtures.ts";
import { type Node, TENANT, waitUntil } from "./node.ts";
import { KEYS, show, VALUES } from "./values.ts";
import { hostWallets, NOTES, type Wallets } from "./wallets.ts";

interface Part {
  write(node: Node): Promise<unknown>;
  /** Runs on another node, at {@link READ_AT}. */
  read(node: Node): Promise<unknown>;
}

const KEY = "Zoë/1";
const DUE_AT = (WRITTEN_AT + READ_AT) / 2;

const actorsIn = ({ load }: Node) => load<typeof Actors>("@rollcall/cluster/actors");
const entitiesOf = ({ load, system }: Node) => load<typeof Entities>("@rollcall/entities").entities(system);

async function sorted(keys: AsyncIterable<string>): Promise<string[]> {
  const all: string[] = [];
  for await (const key of keys) all.push(key);
  return all.sort();
}

/** An actor that stores what it is given. `rung` gets each alarm that fires. */
function boxClass(node: Node, rung: (name: string, attempt: Actors.AlarmAttempt) => void = () => {}) {
  return class Box extends actorsIn(node).DistributedActor.with("put", "take", "all", "remind", "fence") {
    put(name: string, value: unknown): void {
      this.context.storage.set(name, value);
    }

    take(name: string): unknown {
      return this.context.storage.get(name);
    }

    all(): unknown {
      const { storage } = this.context;
      return storage.names().map((name) => [name, show(storage.get(name))]);
    }

    remind(name: string, at: number): void {
      this.context.storage.setAlarm(name, at);
    }

    fence(): number {
      return this.context.fence;
    }

    onAlarm(name: string, attempt: Actors.AlarmAttempt): void {
      rung(name, attempt);
    }
  };
}

function hostBoxes(
  node: Node,
  type: string,
  rung?: Parameters<typeof boxClass>[1],
  options: Actors.StorageOptions = {},
) {
  return entitiesOf(node).host(type, { actor: boxClass(node, rung), store: node.store, ...options });
}

const hostSingleton = (node: Node, name: string) =>
  node.system.singleton.host(name, { actor: boxClass(node), store: node.store });

/** A migration that leaves a trace each time that it runs. */
const migration = (name: string) => (storage: Actors.ActorStorage) =>
  storage.set("ran", [...(storage.get<string[]>("ran") ?? []), name]);

function hostShows(node: Node) {
  class Show extends actorsIn(node).DistributedActor.with("hold", { queries: ["status"] }) {
    hold(): void {}

    status(): string {
      return `the status of ${this.context.key}`;
    }
  }
  return entitiesOf(node).host("show", Show);
}

/** Schedules a job whose time is {@link DUE_AT}. */
function scheduleJob(node: Node, name: string, error?: string) {
  const runs: Date[] = [];
  const run = ({ scheduledAt }: { scheduledAt: Date }) => {
    runs.push(scheduledAt);
    if (error !== undefined) throw new Error(error);
  };
  const { schedule } = node.load<typeof Schedule>("@rollcall/schedule");
  const job = schedule(node.system, name, "30 0 * * *", run, {
    store: node.store,
    missed: "run-once",
    timezone: "UTC",
  });
  const result = () => {
    const jobs = node.system.cluster.explain().actors?.extensions?.schedule;
    return (jobs as { name: string; lastResult?: { error?: string; failures: number } }[] | undefined)?.find(
      (each) => each.name === name,
    )?.lastResult;
  };
  return { job, runs, result };
}

async function runJobNow(node: Node, name: string, error?: string): Promise<void> {
  const { job } = scheduleJob(node, name, error);
  await waitUntil(node, `${name} begins`, () => job.runNow().catch(() => false));
  await waitUntil(node, `${name} has run`, () => job.lastRun);
}

/** Only a job that has read its record knows that it has missed a run. */
async function missedRuns(node: Node, name: string): Promise<Date[]> {
  const { runs } = scheduleJob(node, name);
  await waitUntil(node, `${name} makes up for its missed run`, () => runs.length);
  return runs;
}

function hostWatchers(node: Node) {
  const running: string[] = [];
  class Watcher extends actorsIn(node).DistributedActor {
    readonly #key: string;

    constructor(key: string) {
      super();
      this.#key = key;
    }

    async run(signal: AbortSignal): Promise<void> {
      running.push(this.#key);
      if (!signal.aborted) await once(signal, "abort");
    }
  }
  const { workers } = node.load<typeof Entities>("@rollcall/entities");
  return { running, watchers: workers(node.system).host("watcher", { actor: Watcher, store: node.store }) };
}

function hostImports(node: Node, onTask: (name: string) => void) {
  const { DistributedActor, startTask } = actorsIn(node);
  class Import extends DistributedActor.with("start") {
    start(name: string): void {
      startTask(this.context.storage, name);
    }

    onTask(name: string): void {
      onTask(name);
    }
  }
  return entitiesOf(node).host("import", { actor: Import, store: node.store });
}

/** Makes calls with idempotency keys. A call whose receipt is not found, or has another hash, gets another outcome. */
async function callOnce({ get, once }: Wallets): Promise<unknown> {
  const outcomes: [string, unknown][] = [];
  const soldOut = (error: Error) => /sold out at -\d+/.exec(error.message)?.[0] ?? Promise.reject(error);
  for (const kind of ["small", "large", "error"] as const) {
    outcomes.push([kind, show(await once(KEY, kind).order(kind).catch(soldOut))]);
  }
  for (const [name, value] of [...Object.entries(VALUES), ["reference", get("other")] as const]) {
    outcomes.push([name, await once(KEY, `Zoë ${name}`).add(1, value)]);
  }
  return { outcomes, balance: await get(KEY).balance() };
}

const PARTS: Readonly<Record<string, Part>> = {
  values: {
    async write(node) {
      const box = hostBoxes(node, "box").get(KEY);
      for (const [name, value] of Object.entries(VALUES)) await box.put(name, value);
    },
    read: (node) => hostBoxes(node, "box").get(KEY).all(),
  },

  keys: {
    async write(node) {
      const boxes = hostBoxes(node, "keyed");
      for (const key of KEYS) await boxes.get(key).put("key", key);
    },
    async read(node) {
      const boxes = hostBoxes(node, "keyed");
      const keys = await sorted(boxes.keys());
      return { keys, values: await Promise.all(KEYS.map((key) => boxes.get(key).take("key"))) };
    },
  },

  singleton: {
    write: (node) => hostSingleton(node, "till").put("count", 7),
    read: (node) => hostSingleton(node, "till").take("count"),
  },

  fence: {
    async write(node) {
      const guard = hostSingleton(node, "guard");
      await guard.put("fence", await guard.fence());
    },
    async read(node) {
      const guard = hostSingleton(node, "guard");
      return { hasGrown: (await guard.fence()) > Number(await guard.take("fence")) };
    },
  },

  references: {
    async write(node) {
      const boxes = hostBoxes(node, "linked");
      await boxes.get(KEY).put("name", "the target");
      await boxes.get("source").put("target", boxes.get(KEY));
    },
    async read(node) {
      const source = hostBoxes(node, "linked").get("source");
      return await ((await source.take("target")) as typeof source).take("name");
    },
  },

  "references with queries": {
    write: (node) => hostBoxes(node, "ticket").get(KEY).put("show", hostShows(node).get(KEY)),
    async read(node) {
      const shows = hostShows(node);
      const stored = await hostBoxes(node, "ticket").get(KEY).take("show");
      return await (stored as ReturnType<typeof shows.get>).status();
    },
  },

  migrations: {
    async write(node) {
      const box = hostBoxes(node, "migrated", undefined, { migrations: [migration("first")] }).get(KEY);
      await box.put("ran", ["the writer"]);
    },
    read(node) {
      const migrations = [migration("first"), migration("second")];
      return hostBoxes(node, "migrated", undefined, { migrations }).get(KEY).take("ran");
    },
  },

  alarms: {
    async write(node) {
      const boxes = hostBoxes(node, "reminder", undefined, { migrations: [() => {}] });
      await boxes.get(KEY).put("count", 1);
      await boxes.get(KEY).remind("with values", DUE_AT);
      await boxes.get(KEY).remind("März", DUE_AT + 1);
      await boxes.get("only alarms").remind("without values", DUE_AT);
    },
    async read(node) {
      const rung: string[] = [];
      hostBoxes(node, "reminder", (name) => rung.push(name), { migrations: [() => {}] });
      await waitUntil(node, "the alarms fire without a call", () => rung.length >= 3);
      return rung.sort();
    },
  },

  "attempts of alarms": {
    async write(node) {
      let failures = 0;
      const fail = () => {
        throw new Error(`failure ${++failures}`);
      };
      await hostBoxes(node, "retried", fail).get(KEY).remind("fails", WRITTEN_AT);
      await waitUntil(node, "the alarm has failed twice", () => failures >= 2);
    },
    async read(node) {
      const rung: unknown[] = [];
      hostBoxes(node, "retried", (name, { at, attempt }) => rung.push({ name, at, attempt }));
      await waitUntil(node, "the alarm is tried again", () => rung.length);
      return rung;
    },
  },

  job: {
    write: (node) => runJobNow(node, "report"),
    read: (node) => missedRuns(node, "report"),
  },

  "result of a job": {
    write: (node) => runJobNow(node, "print", "no paper"),
    async read(node) {
      const { result } = scheduleJob(node, "print", "no ink");
      await waitUntil(node, "the job fails again", () => result()?.error?.includes("no ink"));
      return { failuresInARow: result()?.failures };
    },
  },

  "jobs and entities with the same keys": {
    async write(node) {
      const boxes = hostBoxes(node, "job");
      await boxes.get("entity-first").put("count", 1);
      for (const name of ["entity-first", "job-first"]) await runJobNow(node, name);
      await boxes.get("job-first").put("count", 2);
    },
    async read(node) {
      const boxes = hostBoxes(node, "job");
      const read = async (name: string) => [name, await boxes.get(name).take("count"), await missedRuns(node, name)];
      return await Promise.all(["entity-first", "job-first"].map(read));
    },
  },

  workers: {
    async write(node) {
      const { watchers } = hostWatchers(node);
      for (const key of ["Ada/0", KEY]) await watchers.add(key);
    },
    async read(node) {
      const { running, watchers } = hostWatchers(node);
      await waitUntil(node, "the workers run without a call", () => running.length >= 2);
      return { running: running.sort(), keys: await sorted(watchers.keys()) };
    },
  },

  lists: {
    async write(node) {
      const wallet = hostWallets(node, "diary").get(KEY);
      await wallet.note([...NOTES, VALUES.map]);
    },
    read: (node) => hostWallets(node, "diary").get(KEY).notes(),
  },

  receipts: {
    write: (node) => callOnce(hostWallets(node, "buyer")),
    read: (node) => callOnce(hostWallets(node, "buyer")),
  },

  sends: {
    async write(node) {
      const payers = hostWallets(node, "payer");
      payers.knows("payee");
      await payers.get(KEY).pay("payee", KEY, [1, 2]);
    },
    async read(node) {
      const { get, received } = hostWallets(node, "payee");
      hostWallets(node, "payer");
      await waitUntil(node, "the sends arrive without a call", () => received.amounts.length >= 2);
      return { amounts: received.amounts, tenants: [...received.tenants], balance: await get(KEY).balance() };
    },
  },

  tasks: {
    async write(node) {
      const fail = () => {
        throw new Error("This task is for the next node.");
      };
      await hostImports(node, fail).get(KEY).start("März/0");
    },
    async read(node) {
      const runs: unknown[] = [];
      hostImports(node, (name) => runs.push({ name, tenant: TENANT.getStore() ?? null }));
      await waitUntil(node, "the task runs without a call", () => runs.length);
      return runs;
    },
  },
};

export const PART_NAMES = Object.keys(PARTS);

export async function writeShop(node: Node, parts: readonly string[]): Promise<void> {
  await TENANT.run("Zoë", () => Promise.all(parts.map((name) => (PARTS[name] as Part).write(node))));
}

/** @returns what each part has read, or its error, by the name of the part */
export async function readShop(node: Node, parts: readonly string[]): Promise<Record<string, unknown>> {
  const read = async (name: string) => [name, await (PARTS[name] as Part).read(node)];
  return Object.fromEntries(await Promise.all(parts.map((name) => read(name).catch((error) => [name, `${error}`]))));
}
