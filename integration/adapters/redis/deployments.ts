import { Redis as Client } from "ioredis";
import type { Cleanup } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";
import { type Redis, RedisServer } from "../../harness/servers/redis.ts";
import { until } from "../../harness/until.ts";

/** The name of the primary in Sentinel. */
export const PRIMARY = "rollcall-test";

/** Starts a server that stops after the test. */
export async function startServer(
  program: Redis,
  onEnd: Cleanup,
  ...options: [settings?: string[], more?: object]
): Promise<RedisServer> {
  const server = await RedisServer.start(program, ...options);
  onEnd(() => server[Symbol.asyncDispose]());
  return server;
}

/** Sends one command. */
export async function ask(server: RedisServer, command: string, ...values: (string | number)[]): Promise<unknown> {
  const client = new Client(server.port, "127.0.0.1", { enableReadyCheck: false });
  client.on("error", () => {});
  try {
    return await client.call(command, ...values);
  } finally {
    client.disconnect();
  }
}

/** Starts a Cluster of three servers, which own a third of the slots each. */
export async function startCluster(program: Redis, onEnd: Cleanup): Promise<RedisServer[]> {
  const settings = async () => [
    ...["cluster-enabled yes", `cluster-port ${await freePort()}`, "cluster-node-timeout 2000"],
    // Quoted, so that it is not read as the end of the line.
    'cluster-config-file "nodes.conf"',
  ];
  const starting = Array.from({ length: 3 }, async () => {
    const lines = await settings();
    const server = await startServer(program, onEnd, lines);
    return { server, busPort: Number(lines[1]?.split(" ")[1]) };
  });
  const nodes = await Promise.all(starting);
  const bounds = [0, 5461, 10923, 16384];
  for (const [index, { server, busPort }] of nodes.entries()) {
    await ask(server, "CLUSTER", "ADDSLOTSRANGE", bounds[index] as number, (bounds[index + 1] as number) - 1);
    await ask(server, "CLUSTER", "SET-CONFIG-EPOCH", index + 1);
    if (index > 0) await ask(nodes[0]?.server as RedisServer, "CLUSTER", "MEET", "127.0.0.1", server.port, busPort);
  }
  for (const { server } of nodes) await untilItSays(server, "CLUSTER INFO", /cluster_state:ok.*cluster_known_nodes:3/s);
  return nodes.map(({ server }) => server);
}

/** Starts a primary, a replica, and three Sentinels that replace the primary after a second without an answer. */
export async function startSentinel(program: Redis, onEnd: Cleanup) {
  const primary = await startServer(program, onEnd);
  const replica = await startServer(program, onEnd, [
    `replicaof 127.0.0.1 ${primary.port}`,
    "repl-diskless-sync-delay 0",
  ]);
  await untilItSays(replica, "INFO replication", /master_link_status:up/);
  const settings = [
    `sentinel monitor ${PRIMARY} 127.0.0.1 ${primary.port} 2`,
    `sentinel down-after-milliseconds ${PRIMARY} 1000`,
    `sentinel failover-timeout ${PRIMARY} 5000`,
  ];
  const sentinels = await Promise.all([1, 2, 3].map(() => startServer(program, onEnd, settings, { isSentinel: true })));
  for (const sentinel of sentinels) await untilItSays(sentinel, "INFO sentinel", /status=ok,.*slaves=1,sentinels=3/);
  return { primary, replica, sentinels };
}

export async function untilItSays(server: RedisServer, command: string, pattern: RegExp): Promise<void> {
  const [name = "", ...values] = command.split(" ");
  const matches = async () => pattern.test(String(await ask(server, name, ...values)));
  await until(matches, `${command} matches ${pattern}`);
}
