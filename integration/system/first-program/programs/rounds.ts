/** A node with entities, a topic, management and an HTTP server, which another node downs again and again: `rounds.ts SETUP`. */
import { once } from "node:events";
import { createServer, get } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { staticDiscovery } from "@rollcall/static";
import { topic } from "@rollcall/topics";
import { emit, readSetup, serve } from "../../../harness/processes/parent.ts";

export interface Setup {
  readonly peer: string;
  readonly httpPort: number;
  readonly managementPort: number;
  readonly delayMs: number;
}

export type RoundEvent =
  { kind: "ready"; id: string } | { kind: "message"; text: string } | { kind: "warning"; text: string };

const { delayMs, httpPort, managementPort, peer } = readSetup<Setup>();
const nodes: WeakRef<object>[] = [];
let isBroken = false;

class Lamp extends DistributedActor.with("round") {
  round(): number {
    return nodes.length;
  }
}

async function run(): Promise<void> {
  if (isBroken) throw new Error("a bug of the program");
  const system = await ClusterSystem.start("shop", (settings) => {
    settings.node.port = 0;
    settings.discovery = staticDiscovery([peer]);
    settings.onDown.delayMs = delayMs;
    settings.logger = { ...quietLogger, error: console.error, warn: (_, text) => emit({ kind: "warning", text }) };
  });
  nodes.push(new WeakRef(system.cluster.self));
  const server = createServer((_, response) => response.end()).listen(httpPort, "127.0.0.1");
  gracefulShutdown(system, { restart: run, servers: [server], drainMs: 0 });
  const { url } = await managementServer(system, { port: managementPort });
  entities(system).host("lamp", Lamp);
  const messages = topic<string>(system, "news").subscribe();
  await system.cluster.joined();
  const [metrics] = await once(get(`${url}/metrics`, { agent: false }), "response");
  await once(metrics.resume(), "end");
  emit({ kind: "ready", id: system.cluster.self.id });
  for await (const event of messages) if (event.kind !== "gap") emit({ kind: "message", text: event.value });
}

const handlers = {
  async measure() {
    await nextTurn();
    globalThis.gc?.();
    return {
      nodes: nodes.filter((node) => node.deref() !== undefined).length,
      listeners: process.eventNames().reduce((sum, name) => sum + process.listenerCount(name), 0),
      handles: process.getActiveResourcesInfo().length,
      heapBytes: process.memoryUsage().heapUsed,
    };
  },
  break() {
    isBroken = true;
  },
};
export type Served = typeof handlers;

// A server outside the function, with a connection that outlasts all nodes.
const lasting = createServer({ headersTimeout: 0, requestTimeout: 0 }).listen(0, "127.0.0.1");
await once(lasting, "listening");
connect((lasting.address() as AddressInfo).port, "127.0.0.1").resume();

serve(handlers);
await run();
