import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import type { ClusterSystem } from "@rollcall/cluster";
import type { rollcallAdapter } from "@rollcall/socket.io";
import type { Server } from "socket.io";
import { io as connect, type ManagerOptions, type Socket, type SocketOptions } from "socket.io-client";
import { onTestFinished } from "vitest";
import type { Cleanup } from "../../../harness/cleanup.ts";

const PROGRAM = fileURLToPath(new URL("../programs/server.ts", import.meta.url));

/** What functions that run in the process of a server can use. */
export interface ServerContext {
  readonly io: Server;
  readonly system: ClusterSystem;
  readonly rollcallAdapter: typeof rollcallAdapter;
  readonly Server: typeof Server;
}

export interface Assignment {
  readonly id: number;
  readonly code: string;
  readonly argument: unknown;
}

export interface Answer {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: string;
}

/** A Socket.IO server in a process of its own. */
export class ServerProcess {
  readonly url: string;
  readonly address: string;
  readonly #child: ChildProcess;
  readonly #open = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>();
  #made = 0;

  private constructor(child: ChildProcess, ports: { port: number; address: string }) {
    this.#child = child;
    this.url = `http://127.0.0.1:${ports.port}`;
    this.address = ports.address;
    child.on("message", ({ error, id, value }: Answer) => {
      const call = this.#open.get(id);
      this.#open.delete(id);
      if (error === undefined) call?.resolve(value);
      else call?.reject(new Error(error));
    });
    child.on("exit", () => {
      for (const { reject } of this.#open.values()) reject(new Error("The process of the server has ended."));
    });
  }

  /** Starts servers that form one cluster. Their processes end with the test. */
  static async startAll(count: number, onEnd: Cleanup, { recovery = false } = {}): Promise<ServerProcess[]> {
    const servers: ServerProcess[] = [];
    while (servers.length < count) {
      const contacts = servers.slice(0, 1).map(({ address }) => address);
      const args = [recovery ? "recovery" : "plain", ...contacts];
      const child = fork(PROGRAM, args, { serialization: "advanced" });
      onEnd(() => {
        child.kill("SIGKILL");
      });
      const [ports] = (await once(child, "message")) as [{ port: number; address: string }];
      servers.push(new ServerProcess(child, ports));
    }
    await Promise.all(servers.map((server) => server.sees(count)));
    return servers;
  }

  /** Runs a function in the process of the server. It can use only what it gets. */
  run<Result, Argument = undefined>(
    work: (context: ServerContext, argument: Argument) => Result,
    argument?: Argument,
  ): Promise<Awaited<Result>> {
    const id = ++this.#made;
    return new Promise((resolve, reject) => {
      this.#open.set(id, { resolve: resolve as (value: unknown) => void, reject });
      this.#child.send({ id, code: work.toString(), argument } satisfies Assignment);
    });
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

  async kill(): Promise<void> {
    const exited = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await exited;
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
