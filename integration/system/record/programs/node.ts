/** A node with a backend and a singleton: `node.ts SETUP`. */

import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { type ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Backend } from "@rollcall/core/backend";
import type { Lease } from "@rollcall/core/lease";
import { type AdapterSetup, emitSync, openAdapter, readSetup, serve } from "../../../harness/processes/parent.ts";

export interface NodeSetup {
  readonly backend: AdapterSetup;
  readonly port: number;
  readonly bindPort?: number;
  /** Connections to these ports go to other ports, as the firewall of a service mesh redirects them. */
  readonly redirects?: Readonly<Record<number, number>>;
  readonly tls?: ClusterSettings["tls"];
}

export type NodeEvent =
  | { readonly kind: "up"; readonly id: string }
  /** Of the singleton, in milliseconds of the monotonic clock that all processes share. */
  | { readonly kind: "started" | "stopped"; readonly at: number };

export type NodeHandlers = typeof handlers;

const setup = readSetup<NodeSetup>();
const say = emitSync<NodeEvent>;
const now = () => Number(process.hrtime.bigint()) / 1e6;

if (setup.redirects) {
  const { connect } = net;
  const redirected = (to: net.TcpNetConnectOpts) => connect({ ...to, port: setup.redirects?.[to.port] ?? to.port });
  Object.assign(net, { connect: redirected });
  syncBuiltinESMExports();
}

class Owner extends DistributedActor.with("touch") {
  touch(): void {}

  onActivate(): void {
    say({ kind: "started", at: now() });
  }

  override onStop(): void {
    say({ kind: "stopped", at: now() });
  }
}

const backend = await openAdapter<Backend>(setup.backend);
const system = await ClusterSystem.start("orders", (settings) => {
  settings.backend = backend;
  settings.node.host = "127.0.0.1";
  settings.node.port = setup.port;
  if (setup.bindPort) settings.node.bindPort = setup.bindPort;
  if (setup.tls) settings.tls = setup.tls;
});
const { cluster } = system;
const singleton = system.singleton.host("owner", Owner);

const handlers = {
  members: () =>
    [...cluster.membership].filter(({ status }) => status !== "down").map(({ node, status }) => `${node.id} ${status}`),
  arbiter: () => cluster.explain().downing.record?.arbiter,
  touch: () => singleton.touch(),
  /** What the registry holds, and how long its leases last. */
  async stored() {
    const parts = backend.open({ system: "orders" });
    const { ttlMs, values } = parts.lease as Lease;
    const text = (await values?.read("orders/$cluster"))?.value ?? "{}";
    await parts[Symbol.asyncDispose]();
    return { ttlMs, ...(JSON.parse(text) as { owner: string; tombstones: string[]; accusation?: object }) };
  },
};
serve(handlers);

await cluster.joined();
say({ kind: "up", id: cluster.self.id });
