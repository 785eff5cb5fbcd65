/**
 * One node with the setup of the guide "Running safely", for etcd: `service.ts SETUP`, with {@link ServiceSetup} as
 * JSON. Hosts a singleton, entities and a job, and prints when their instances start and stop.
 */

import { once } from "node:events";
import { ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { entities } from "@rollcall/entities";
import { etcdDiscovery, etcdLease } from "@rollcall/etcd";
import { schedule } from "@rollcall/schedule";
import { emitSync, readSetup } from "../../../harness/processes/parent.ts";
import { now } from "../../../harness/processes/protocol.ts";
import { JOB, type ServiceEvent, type ServiceLine, type ServiceSetup, SINGLETON } from "../support/service.ts";

/** The interval between two calls of this node, in milliseconds. */
const PACE_MS = 100;
/** The interval between two looks at the leases, in milliseconds. */
const LOOK_AGAIN_MS = 500;

const { host, url, keys } = readSetup<ServiceSetup>();
const say = (event: ServiceEvent) => emitSync<ServiceLine>({ ...event, at: now() });

class Reporter extends DistributedActor.with("touch") {
  readonly #name: string;

  constructor(name = SINGLETON) {
    super();
    this.#name = name;
  }

  touch(): void {}

  onActivate(): void {
    say({ kind: "started", name: this.#name });
  }

  override onStop(): void {
    say({ kind: "stopped", name: this.#name });
  }
}

const registry = { service: "orders", url };
const starting = ClusterSystem.start("orders", (settings) => {
  settings.node.host = host;
  settings.secret = "c2VjcmV0IG9mIGEgdGVzdCBhbmQgbm9ib2R5IGVsc2U=";
  settings.discovery = etcdDiscovery(registry);
  settings.lease = etcdLease(registry);
  settings.downing = leaseMajority();
});
gracefulShutdown(starting, { graceMs: 30_000 });
const system = await starting;
const { cluster } = system;

system.singleton.host(SINGLETON, Reporter);
const reporters = entities(system).host("reporter", Reporter);
// A run lasts until its node aborts it.
schedule(system, JOB, "* * * * * *", async ({ signal }) => {
  say({ kind: "started", name: JOB });
  if (!signal.aborted) await once(signal, "abort");
  say({ kind: "stopped", name: JOB });
});

let calls = 0;
setInterval(() => {
  // Calls fail during a partition.
  reporters
    .get(keys[calls++ % keys.length] as string)
    .touch()
    .catch(() => {});
}, PACE_MS);

let held: readonly string[] = [];
setInterval(() => {
  const all = cluster.explain().leases?.flatMap((registry) => registry.keys) ?? [];
  const latest = all.filter(({ state }) => state === "held").map(({ key }) => key);
  if (latest.join() !== held.join()) say({ kind: "leases", keys: latest });
  held = latest;
}, LOOK_AGAIN_MS);

for await (const event of cluster.events) {
  const self = cluster.self.id;
  if (event.kind === "membership" && event.member.node.id === self && event.to === "down") say({ kind: "down" });
  const members = [...cluster.membership];
  const up = members.filter(({ status, reachability }) => status === "up" && reachability === "reachable");
  say({ kind: "members", self, up: up.map(({ node }) => node.id), all: members.length });
}
