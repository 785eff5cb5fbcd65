import { fileURLToPath } from "node:url";
import { io, type Socket } from "socket.io-client";
import { expect, onTestFinished } from "vitest";
import { NodeProcess } from "../../harness/processes/node-process.ts";
import { until } from "../../harness/until.ts";
import type { Seen, ServiceEvent, ServiceHandlers, ServiceSetup } from "../programs/service.ts";
import { type Packages, TODAY } from "./released-packages.ts";

const PROGRAM = fileURLToPath(new URL("../programs/service.ts", import.meta.url));
const TOKEN = "the-token-of-this-test";

type ServiceProcess = NodeProcess<ServiceEvent, ServiceHandlers>;

export interface Caller {
  /** Such as `released server 2`. */
  readonly name: string;
  readonly process: ServiceProcess;
}

export interface Server extends Caller {
  readonly address: string;
  /** A Socket.IO client of this server. */
  readonly socket: Socket;
  /** What that client has received. */
  readonly chat: string[];
  /** Reads a route of the server's management. */
  get<Report>(route: string): Promise<Report>;
}

/** The processes of `programs/service.ts` on one database. They end with the current test. */
export class Service {
  /** The running servers, oldest first. */
  readonly servers: Server[] = [];
  readonly clients: Caller[] = [];
  /** The processes that have left. */
  readonly left: (Caller & Seen)[] = [];
  readonly #url: string;
  #started = 0;

  constructor(url: string) {
    this.#url = url;
  }

  async addServer(packages: Packages): Promise<Server> {
    const caller = await this.#start(packages, "server");
    const { address, chat, management } = await caller.process.ask("listen");
    const socket = io(chat, { transports: ["websocket"], reconnection: false });
    onTestFinished(() => void socket.close());
    const get = async <Report>(route: string) => {
      const response = await fetch(new URL(route, management), { headers: { authorization: `Bearer ${TOKEN}` } });
      const body = await response.text();
      expect(response.status, `${route} of ${caller.name}: ${body}`).toBe(200);
      return JSON.parse(body) as Report;
    };
    const server: Server = { ...caller, address, socket, chat: [], get };
    socket.on("chat", (text: string) => server.chat.push(text));
    await until(() => socket.connected, `a Socket.IO client connects to ${caller.name}`);
    this.servers.push(server);
    return server;
  }

  async addClient(packages: Packages): Promise<void> {
    this.clients.push(await this.#start(packages, "client"));
  }

  /** Lets the oldest of these processes leave, and takes it out of the list. */
  async removeOldest(running: Caller[]): Promise<void> {
    const caller = running.shift() as Caller;
    this.left.push({ ...caller, ...(await caller.process.ask("leave")) });
    await caller.process.kill();
  }

  /** Waits until each process has called each counter, and has published, a few more times. */
  async untilAllHaveCalled(): Promise<void> {
    const advance = async ({ name, process }: Caller) => {
      const before = await process.ask("progress");
      await until(
        async () => (await process.ask("progress")) >= before + 3,
        () => `${name} goes on calling. ${process}`,
      );
    };
    await Promise.all([...this.servers, ...this.clients].map(advance));
  }

  async #start(packages: Packages, role: ServiceSetup["role"]): Promise<Caller> {
    const name = `${packages === TODAY ? "current" : "released"} ${role} ${++this.#started}`;
    const setup: ServiceSetup = { name, role, url: this.#url, managementToken: TOKEN };
    const options = { packages: packages.folder, setup, serves: true, onEnd: onTestFinished };
    const process: ServiceProcess = new NodeProcess(PROGRAM, options);
    await process.ask("joined");
    return { name, process };
  }
}
