import * as nodeRedis6 from "@redis/client";
import type { RedisClient } from "@rollcall/redis";
import * as ioredis5 from "ioredis";
import * as ioredis6 from "ioredis-6";
import * as nodeRedis4 from "redis-client-4";
import * as nodeRedis5 from "redis-client-5";
import type { Cleanup } from "../../harness/cleanup.ts";
import { PRIMARY } from "./deployments.ts";

/** Creates the client of an application, which is connected and closed after the test. */
export type CreateClient = (ports: readonly number[], onEnd: Cleanup) => Promise<RedisClient>;

const host = "127.0.0.1";

type NodeRedis = RedisClient & { connect(): Promise<unknown>; disconnect?(): unknown; destroy?(): unknown };
type IoRedis = RedisClient & { disconnect(): void };

async function connected(client: NodeRedis, onEnd: Cleanup): Promise<RedisClient> {
  ignoreErrors(client);
  await client.connect();
  onEnd(() => void (client.destroy ? client.destroy() : client.disconnect?.()));
  return client;
}

function opened(client: IoRedis, onEnd: Cleanup): RedisClient {
  ignoreErrors(client);
  onEnd(() => client.disconnect());
  return client;
}

/** Without a listener, the errors end the process. */
function ignoreErrors(client: RedisClient): void {
  client.on(...(["error", () => {}] as unknown as never[]));
}

const first = ([port]: readonly number[]) => port as number;
const nodes = (ports: readonly number[]) => ports.map((port) => ({ host, port }));
const roots = (ports: readonly number[]) => ({ rootNodes: nodes(ports).map((socket) => ({ socket })) });
const throughSentinel = (ports: readonly number[]) => ({
  sentinels: nodes(ports),
  name: PRIMARY,
  failoverDetector: true,
  sentinelCommandTimeout: 20_000,
});

export const SINGLE: Readonly<Record<string, CreateClient>> = {
  "node-redis 4": (ports, onEnd) => connected(nodeRedis4.createClient({ socket: { host, port: first(ports) } }), onEnd),
  "node-redis 5": (ports, onEnd) => connected(nodeRedis5.createClient({ socket: { host, port: first(ports) } }), onEnd),
  "node-redis 6": (ports, onEnd) => connected(nodeRedis6.createClient({ socket: { host, port: first(ports) } }), onEnd),
  "ioredis 5": async (ports, onEnd) => opened(new ioredis5.Redis(first(ports), host), onEnd),
  "ioredis 6": async (ports, onEnd) => opened(new ioredis6.Redis(first(ports), host), onEnd),
};

export const CLUSTER: Readonly<Record<string, CreateClient>> = {
  "node-redis 4": (ports, onEnd) => connected(nodeRedis4.createCluster(roots(ports)), onEnd),
  "node-redis 5": (ports, onEnd) => connected(nodeRedis5.createCluster(roots(ports)), onEnd),
  "node-redis 6": (ports, onEnd) => connected(nodeRedis6.createCluster(roots(ports)), onEnd),
  "ioredis 5": async (ports, onEnd) => opened(new ioredis5.Cluster(nodes(ports)), onEnd),
  "ioredis 6": async (ports, onEnd) => opened(new ioredis6.Cluster(nodes(ports)), onEnd),
};

/** Those of earlier versions of node-redis cannot be duplicated. */
export const SENTINEL: Readonly<Record<string, CreateClient>> = {
  "node-redis 6": (ports, onEnd) =>
    connected(nodeRedis6.createSentinel({ name: PRIMARY, sentinelRootNodes: nodes(ports) }), onEnd),
  "ioredis 5": async (ports, onEnd) => opened(new ioredis5.Redis(throughSentinel(ports)), onEnd),
  "ioredis 6": async (ports, onEnd) => opened(new ioredis6.Redis(throughSentinel(ports)), onEnd),
};
