import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { ClusterSystem, noDowning, quietLogger } from "@rollcall/cluster";
import { rollcallAdapter } from "@rollcall/socket.io";
import { Server, type ServerOptions, type Socket } from "socket.io";
import { Server as OldestServer } from "socket.io-4.5";
import { type Socket as Client, io as connect, type ManagerOptions, type SocketOptions } from "socket.io-client";
import { onTestFinished, vi } from "vitest";
import type { Cleanup } from "../../../harness/cleanup.ts";

/** The ends of the range of the peer dependency. */
export const VERSIONS = [
  { version: "4.5.0", Server: OldestServer as unknown as typeof Server },
  { version: "4, newest", Server },
] as const;

export type AdapterOption = ServerOptions["adapter"];

/** A Socket.IO server in the process of the test. */
export class TestServer {
  readonly io: Server;
  readonly url: string;

  private constructor(io: Server, url: string) {
    this.io = io;
    this.url = url;
  }

  static async start(options: Partial<ServerOptions>, onEnd: Cleanup, Class = Server): Promise<TestServer> {
    const http = createServer();
    const io = new Class(http, options);
    await once(http.listen(0, "127.0.0.1"), "listening");
    onEnd(async () => {
      await io.close();
      http.closeAllConnections();
    });
    return new TestServer(io, `http://127.0.0.1:${(http.address() as AddressInfo).port}`);
  }

  /** Connects a client until the end of the test. @returns both ends of the connection */
  async connect(
    nsp = "/",
    options: Partial<ManagerOptions & SocketOptions> = {},
  ): Promise<{ client: Client; socket: Socket }> {
    const client = connect(this.url + nsp, { forceNew: true, transports: ["websocket"], ...options });
    await next(client, "connect");
    const socket = this.io.of(nsp).sockets.get(client.id as string) as Socket;
    onTestFinished(() => {
      socket.disconnect();
      client.disconnect();
    });
    return { client, socket };
  }
}

/** Starts two servers that know each other. */
export async function startPair(
  adapters: readonly AdapterOption[],
  onEnd: Cleanup,
  { Class = Server, options = {} }: { Class?: typeof Server; options?: Partial<ServerOptions> } = {},
): Promise<[TestServer, TestServer]> {
  const pair = await Promise.all(adapters.map((adapter) => TestServer.start({ ...options, adapter }, onEnd, Class)));
  for (const { io } of pair) await vi.waitUntil(async () => (await io.of("/").adapter.serverCount()) === 2, 30_000);
  return pair as [TestServer, TestServer];
}

/** Starts a cluster of two nodes. @returns their adapters, and the messages of their warnings */
export async function startCluster(onEnd: Cleanup) {
  const warnings: string[] = [];
  const start = async () => {
    const system = await ClusterSystem.start("chat", (settings) => {
      settings.node.port = 0;
      // On a busy machine, both nodes can pause for seconds.
      settings.downing = noDowning();
      settings.logger = { ...quietLogger, warn: (_, message) => void warnings.push(message) };
    });
    onEnd(() => system.shutdown());
    return system;
  };
  const systems = [await start(), await start()] as const;
  await systems[1].cluster.join(systems[0].cluster.self);
  await Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: 2 })));
  return { systems, warnings, adapters: systems.map((system) => rollcallAdapter(system, { timeoutMs: 30_000 })) };
}

/** The arguments of the next event of that name. */
export function next(emitter: object, event: string): Promise<unknown[]> {
  const source = emitter as { once(event: string, listener: (...args: unknown[]) => void): void };
  return new Promise((resolve) => source.once(event, (...args) => resolve(args)));
}

/** Like `emitWithAck()`, which Socket.IO 4.5 does not have. */
export function acknowledged(emit: (done: (error: unknown, responses: unknown[]) => void) => void): Promise<unknown[]> {
  return new Promise((resolve, reject) => emit((error, responses) => (error ? reject(error) : resolve(responses))));
}

/** JSON for arrays within each other. */
export function nestedJson(levels: number): string {
  return `${"[".repeat(levels)}1${"]".repeat(levels)}`;
}
