/** A service with the one-line setup, a singleton and counters: `service.ts SETUP`. It ends when its node does. */
import { setTimeout as sleep } from "node:timers/promises";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Backend } from "@rollcall/core/backend";
import { entities } from "@rollcall/entities";
import { type AdapterSetup, emitSync, openAdapter, readSetup, serve } from "../../../harness/processes/parent.ts";
import { now } from "../../../harness/processes/protocol.ts";

export interface ServiceSetup {
  readonly backend: AdapterSetup;
  readonly hasStore: boolean;
  readonly system: string;
  readonly host: string;
  readonly secret?: string | undefined;
  /** How long the process blocks once its node has started, in milliseconds. */
  readonly blocksMs?: number | undefined;
}

/** `begun`: the program has loaded its modules. `ready`: it responds to requests. `started` and `stopped` concern the singleton. */
export type ServiceEvent = { readonly kind: "begun" | "ready" | "up" | "started" | "stopped"; readonly at: number };
export type ServiceHandlers = typeof handlers;

const setup = readSetup<ServiceSetup>();
const say = (kind: ServiceEvent["kind"]) => emitSync<ServiceEvent>({ kind, at: now() });
/** Occupies the event loop, but no core. */
const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

class Owner extends DistributedActor.with("touch") {
  touch(): void {}

  onActivate(): void {
    say("started");
  }

  override onStop(): void {
    say("stopped");
  }
}

class Counter extends DistributedActor.with("add", "read") {
  #unstored = 0;

  /** @returns the host of its node */
  add(): string {
    if (setup.hasStore) this.context.storage.set("count", this.read() + 1);
    else this.#unstored++;
    return setup.host;
  }

  override onWritesUndone(): void {}

  read(): number {
    return setup.hasStore ? (this.context.storage.get<number>("count") ?? 0) : this.#unstored;
  }
}

const backend = await openAdapter<Backend>(setup.backend);
say("begun");
const system = await ClusterSystem.start(setup.system, (settings) => {
  settings.backend = backend;
  settings.node.host = setup.host;
  if (setup.secret !== undefined) settings.secret = setup.secret;
});
void system.terminated.then(() => process.exit());
const stored = setup.hasStore ? { store: true as const } : {};
system.singleton.host("owner", { actor: Owner, ...stored });
const counters = entities(system).host("counter", { actor: Counter, ...stored });

const handlers = {
  add: (key: string) => counters.get(key).add(),
  read: (key: string) => counters.get(key).read(),
  /** Calls until a write to the key has succeeded. @returns when that was */
  async served(key: string): Promise<number> {
    while (!(await handlers.add(key).catch(() => undefined))) await sleep(50);
    return now();
  },
  situation: () => system.cluster.situation.message,
  size: () => system.cluster.membership.withStatus("up").length,
  leave: () => void system.shutdown(),
  /** Blocks again and again, with a short gap in between. A gap of 0 is one turn of the event loop. */
  batch(blockMs: number, gapMs: number) {
    const step = () => block(blockMs) && next();
    const next = (): unknown => (gapMs === 0 ? setImmediate(step) : setTimeout(step, gapMs));
    next();
  },
};
serve(handlers);
say("ready");
system.cluster.joined().then(
  () => say("up"),
  () => {},
);
if (setup.blocksMs) {
  // Lets the node announce itself first.
  await sleep(0);
  block(setup.blocksMs);
}
