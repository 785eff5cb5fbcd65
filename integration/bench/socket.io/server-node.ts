/** A Socket.IO server that sends what one client says to all. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@redis/client";
import { ClusterSystem } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { rollcallAdapter } from "@rollcall/socket.io";
import { createAdapter } from "@socket.io/redis-adapter";
import { Server } from "socket.io";
import { SECRET } from "../lib/secret.ts";

const http = createServer();
// Without pings, clients can count bytes instead of messages.
const io = new Server(http, { transports: ["websocket"], pingInterval: 3_600_000 });

/** Follows `useRollcall` or `useRedis`. @returns the port */
export async function listen(): Promise<number> {
  io.on("connection", (socket) => socket.on("say", (text: string) => io.emit("said", text)));
  await once(http.listen(0, "127.0.0.1"), "listening");
  return (http.address() as AddressInfo).port;
}

export async function awaitServers(count: number): Promise<void> {
  while ((await io.of("/").adapter.serverCount()) < count) await sleep(10);
}

export async function useRollcall(contact: string | undefined): Promise<string> {
  const system = await ClusterSystem.start("chat", (settings) => {
    settings.node.port = 0;
    settings.secret = SECRET;
    settings.discovery = inMemoryDiscovery(contact === undefined ? [] : [contact]);
    settings.announce = false;
  });
  io.adapter(rollcallAdapter(system));
  return system.cluster.self.address;
}

export async function useRedis(url: string): Promise<string> {
  const publisher = createClient({ url });
  const subscriber = publisher.duplicate();
  await Promise.all([publisher.connect(), subscriber.connect()]);
  io.adapter(createAdapter(publisher, subscriber));
  return url;
}
