/** The tutorial's service with many types, in a child process. */
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { type EntityType, entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { type DatabaseAddress, DRAIN_MS, keyOf, profileAt, SYSTEM, TYPES, typeOf } from "../shop.ts";
import { type Endpoints, type Moments, serve } from "./serve.ts";

export { heapBytes } from "../../lib/heap.ts";

/** A node loads only its own driver, because its start is measured. */
const BACKENDS = {
  postgres: async () => (await import("@rollcall/postgres")).postgresBackend,
  mysql: async () => (await import("@rollcall/mysql")).mysqlBackend,
  mongodb: async () => (await import("@rollcall/mongodb")).mongodbBackend,
};

class Account extends DistributedActor.with("read", "add", "post", "remind") {
  read(): number {
    return this.context.storage.get<number>("count") ?? 0;
  }

  add(): void {
    this.context.storage.set("count", this.read() + 1);
    this.context.storage.set("profile", profileAt(this.context.now()));
  }

  post(): void {
    this.context.storage.list("messages").append({ at: this.context.now(), text: randomUUID().repeat(4) });
  }

  remind(): void {
    this.context.storage.setAlarm("reminder", this.context.now() + 10_000);
  }

  onAlarm(): void {
    this.context.storage.set("remindedAt", this.context.now());
  }
}

let moments: Promise<Moments>;

export const whenJoined = (): Promise<Moments> => moments;

export async function start(
  { kind, url }: DatabaseAddress,
  version: string,
  graceMs: number,
  idleMs?: number,
): Promise<Endpoints> {
  const backend = await BACKENDS[kind]();
  const server = createServer();
  const system = await ClusterSystem.start(SYSTEM, (settings) => {
    settings.backend = backend({ url });
    Object.assign(settings.node, { host: "127.0.0.1", port: 0, version });
  });
  gracefulShutdown(system, { servers: [server], graceMs, drainMs: DRAIN_MS });
  const management = await managementServer(system, { port: 0, ready: { http: () => server.listening } });
  const host = (at: number) =>
    entities(system).host(typeOf(at), { actor: class extends Account {}, store: true, idleMs });
  const types = Array.from({ length: TYPES }, (_, at) => host(at));
  const hostedAt = Date.now();
  moments = system.cluster.joined().then(() => ({ hostedAt, joinedAt: Date.now() }));
  const port = await serve(server, (action, account) => {
    const entity = (types[account % TYPES] as EntityType<Account>).get(keyOf(account));
    return action === "addOnce" ? withOptions(entity, { idempotencyKey: randomUUID() }).add() : entity[action]();
  });
  return { port, readyUrl: `${management.url}/ready` };
}
