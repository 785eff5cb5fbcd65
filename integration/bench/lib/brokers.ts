import { findNats, NatsServer } from "../../harness/servers/nats.ts";
import { findRedis, RedisServer } from "../../harness/servers/redis.ts";
import type { Broker, Processes } from "./processes.ts";

export async function startRedis({ servers }: Processes): Promise<Broker> {
  const server = servers.use(await RedisServer.start(await findRedis()));
  return { address: server.url, pid: server.process.pid };
}

export async function startNats({ servers }: Processes): Promise<Broker> {
  const server = servers.use(await NatsServer.start(await findNats("any")));
  return { address: `127.0.0.1:${server.port}`, pid: server.process.pid };
}
