/** One node of an application with many types, in a child process. It also makes its share of the calls. */
import { randomInt, randomUUID } from "node:crypto";
import { createHistogram, monitorEventLoopDelay } from "node:perf_hooks";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { type EntityType, entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { postgresBackend } from "@rollcall/postgres";

export { heapBytes } from "../lib/heap.ts";

const TICK_MS = 20;
const CALLERS = 64;

export interface Shape {
  readonly types: number;
  /** Of all types together. */
  readonly keys: number;
}

class Account extends DistributedActor.with("read", "add", "post", "remind") {
  read(): number {
    return this.context.storage.get<number>("count") ?? 0;
  }

  add(): void {
    this.context.storage.set("count", this.read() + 1);
    this.context.storage.set("profile", { name: this.context.key, at: this.context.now(), about: "説明".repeat(30) });
  }

  post(text: string): void {
    this.context.storage.list("messages").append({ at: this.context.now(), text });
  }

  remind(): void {
    this.context.storage.setAlarm("reminder", this.context.now() + 10_000);
  }

  onAlarm(): void {
    this.context.storage.set("remindedAt", this.context.now());
  }
}

let system: ClusterSystem;
let types: EntityType<Account>[];
let keys: number;
let ticks: NodeJS.Timeout | undefined;
let counts = { calls: 0, added: 0, maybeAdded: 0, failures: [] as string[] };
const inFlight = new Set<Promise<unknown>>();
const latencies = createHistogram();
const delays = monitorEventLoopDelay();

const accountOf = (key: number) => (types[key % types.length] as EntityType<Account>).get(`customer-${key}`);

export async function start(name: string, url: string, shape: Shape, version: string): Promise<void> {
  system = await ClusterSystem.start(name, (settings) => {
    settings.backend = postgresBackend({ url });
    Object.assign(settings.node, { host: "127.0.0.1", port: 0, version });
  });
  await managementServer(system, { port: 0 });
  const host = (at: number) => entities(system).host(`type${at}`, { actor: class extends Account {}, store: true });
  types = Array.from({ length: shape.types }, (_, at) => host(at));
  keys = shape.keys;
  delays.enable();
  await system.cluster.joined();
}

/** Calls a range of keys. @returns the sum of the results */
export async function callAll(method: "read" | "add", from: number, to: number): Promise<number> {
  let [next, sum] = [from, 0];
  const caller = async () => {
    while (next < to) sum = ((await accountOf(next++)[method]()) ?? 0) + sum;
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
  return sum;
}

/** Calls at a fixed rate, whether or not earlier calls have ended. */
export function beginLoad(perSecond: number): void {
  const begun = performance.now();
  let made = 0;
  ticks = setInterval(() => {
    for (; made < ((performance.now() - begun) * perSecond) / 1_000; made++) {
      const done = call().finally(() => inFlight.delete(done));
      inFlight.add(done);
    }
  }, TICK_MS);
}

export async function endLoad(): Promise<void> {
  clearInterval(ticks);
  await Promise.all(inFlight);
}

export async function leave(): Promise<void> {
  await endLoad();
  await system.shutdown();
}

/** The figures since the last call. */
export function take() {
  const times = { p99Ms: latencies.percentile(99), slowestMs: latencies.max, blockedMs: delays.max / 1e6 };
  const figures = { ...counts, ...times, peakRssMb: process.resourceUsage().maxRSS / 1_024 };
  counts = { calls: 0, added: 0, maybeAdded: 0, failures: [] };
  latencies.reset();
  delays.reset();
  return figures;
}

/** Of ten calls, five read, two write, one writes with a key, one appends, and one sets an alarm. Low keys are hotter. */
async function call(): Promise<void> {
  const [account, kind, begun] = [accountOf(Math.floor(keys * Math.random() ** 3)), randomInt(10), performance.now()];
  const adds = kind < 3;
  try {
    if (kind === 0) await withOptions(account, { idempotencyKey: randomUUID() }).add();
    else if (adds) await account.add();
    else if (kind === 3) await account.post(randomUUID().repeat(4));
    else if (kind === 4) await account.remind();
    else await account.read();
    counts.added += Number(adds);
  } catch (error) {
    counts.failures.push(String(error));
    counts.maybeAdded += Number(adds);
  }
  counts.calls++;
  latencies.record(Math.ceil(performance.now() - begun));
}
