import { fileURLToPath } from "node:url";
import type { ClusterSystem } from "@rollcall/cluster";
import type { rollcallAdapter } from "@rollcall/socket.io";
import type { Server } from "socket.io";
import { io as connect, type ManagerOptions, type Socket, type SocketOptions } from "socket.io-client";
import { onTestFinished } from "vitest";
import type { Cleanup } from "../../../harness/cleanup.ts";
import { NodeProcess } from "../../../harness/processes/node-process.ts";

const PROGRAM = fileURLToPath(new URL("../programs/server.ts", import.meta.url));

/** What functions that run in the process of a server can use. */
export interface ServerContext {
  readonly io: Server;
  readonly system: ClusterSystem;
  readonly rollcallAdapter: typeof rollcallAdapter;
  readonly Server: typeof Server;
}

export type ServerHandlers = {
  addresses(): { readonly url: string; readonly address: string };
  /** @param code the source of a function */
  run(code: string, argument: unknown): unknown;
};

/** A Socket.IO server in a process of its own. */
export class ServerProcess extends NodeProcess<never, ServerHandlers> {
  url = "";
  address = "";

  /** Starts servers that form one cluster. Their processes end with the test. */
  static async startAll(
    count: number,
    onEnd: Cleanup,
    { recovery = false, downing = false } = {},
  ): Promise<ServerProcess[]> {
    const servers: ServerProcess[] = [];
    while (servers.length < count) {
      const contacts = servers.slice(0, 1).map(({ address }) => address);
      const args = [recovery ? "recovery" : "plain", downing ? "downing" : "patient", ...contacts];
      const server = new ServerProcess(PROGRAM, { args, serves: true, onEnd });
      ({ address: server.address, url: server.url } = await server.ask("addresses"));
      servers.push(server);
    }
    await Promise.all(servers.map((server) => server.sees(count)));
    return servers;
  }

  /** Runs a function in the process of the server. It can use only what it gets. */
  run<Result, Argument = undefined>(
    work: (context: ServerContext, argument: Argument) => Result,
    argument?: Argument,
  ): Promise<Awaited<Result>> {
    return this.ask("run", work.toString(), argument) as Promise<Awaited<Result>>;
  }

  /** Resolves when this server knows so many, itself included. */
  async sees(count: number): Promise<void> {
    await this.run(async ({ io }, expected) => {
      while ((await io.of("/").adapter.serverCount()) !== expected) await new Promise((look) => setTimeout(look, 5));
    }, count);
  }

  /** Connects a client. It is closed after the test. @param url that of another server in the process */
  async connect(
    nsp = "/",
    options: Partial<ManagerOptions & SocketOptions> = {},
    url: string = this.url,
  ): Promise<Socket> {
    const client = connect(url + nsp, { forceNew: true, transports: ["websocket"], ...options });
    onTestFinished(() => {
      client.disconnect();
    });
    await new Promise<void>((resolve, reject) => {
      client.once("connect", resolve);
      client.once("connect_error", reject);
    });
    return client;
  }
}

/** The events that a client gets until one called `end`, which is not among them. */
export function eventsOf(client: Socket): Promise<unknown[][]> {
  const events: unknown[][] = [];
  return new Promise((resolve) => {
    client.onAny((...event: unknown[]) => {
      if (event[0] === "end") resolve(events);
      else events.push(event);
    });
  });
}
