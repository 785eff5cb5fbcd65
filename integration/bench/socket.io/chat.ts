import { type Broker, type Processes, processorUs } from "../lib/processes.ts";
import type * as Clients from "./clients-node.ts";
import type * as Server from "./server-node.ts";

const SERVERS = 3;

export type Chat = Awaited<ReturnType<typeof startChat>>;

/**
 * Starts three Socket.IO servers with one adapter, and a process with their clients.
 *
 * @param redis where the servers exchange messages, if not with each other
 */
export async function startChat(processes: Processes, count: number, redis?: Broker) {
  const clients = processes.fork<typeof Clients>(new URL("clients-node.ts", import.meta.url));
  const servers = Array.from({ length: SERVERS }, () =>
    processes.fork<typeof Server>(new URL("server-node.ts", import.meta.url)),
  );
  const ports: number[] = [];
  let contact: string | undefined;
  for (const { call } of servers) {
    const address = await (redis ? call.useRedis(redis.address) : call.useRollcall(contact));
    contact ??= address;
    ports.push(await call.listen());
  }
  await Promise.all(servers.map(({ call }) => call.awaitServers(SERVERS)));
  await clients.call.connect(ports, count);
  return { say: clients.call.say, serversUs: () => processorUs(servers, redis) };
}
