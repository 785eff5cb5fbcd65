import { get } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { Child } from "../lib/processes.ts";
import { peakRssMb } from "../lib/usage.ts";
import { HttpClient } from "./http-client.ts";
import type * as Rollcall from "./nodes/rollcall.ts";
import type * as Stateless from "./nodes/stateless.ts";
import type { DatabaseAddress, Side } from "./shop.ts";

/** The heap that Node.js chooses in a container of 512 MB, and the flag that {@link Fleet.heapMb} needs. */
export const SMALL_HEAP = ["--max-old-space-size=256", "--max-semi-space-size=1", "--expose-gc"];

const PROBE_MS = 200;
const READY_TIMEOUT_MS = 90_000;
/** As in Kubernetes. */
const KILL_AFTER_MS = 30_000;

type Node = Child<typeof Rollcall | typeof Stateless>;

/** The processes of one application, and their load balancer. */
export class Fleet implements AsyncDisposable {
  readonly #database: DatabaseAddress;
  readonly #module: URL;
  readonly #flags: readonly string[];
  /** From the oldest to the newest. */
  readonly #running = new Set<Node>();
  #balanced: { readonly node: Node; readonly client: HttpClient }[] = [];
  #turn = 0;
  readonly #exits: (number | string)[] = [];
  readonly #logged: string[] = [];

  constructor({ kind, url }: DatabaseAddress, side: Side, flags: readonly string[] = []) {
    this.#database = { kind, url };
    this.#module = new URL(side === "effect" ? "../peers/project/effect-shop.ts" : `nodes/${side}.ts`, import.meta.url);
    this.#flags = flags;
  }

  /** Starts a node, and waits for its `/ready`. @returns undefined if the node has ended, or was killed as too late */
  async add(version = "1"): Promise<HttpClient | undefined> {
    const node: Node = new Child(this.#module, { flags: this.#flags, onLog: (line) => this.#logged.push(line) });
    this.#running.add(node);
    void node.exited.then((exit) => {
      this.#withdraw(node);
      if (this.#running.delete(node)) this.#exits.push(exit);
    });
    using _deadline = setTimeout(() => node.signal("SIGKILL"), READY_TIMEOUT_MS);
    // The exit code and the log report a failed start.
    const endpoints = await node.call.start(this.#database, version).catch(() => undefined);
    if (endpoints === undefined) return undefined;
    while (this.#running.has(node) && !(await succeeds(endpoints.readyUrl))) await pause(PROBE_MS);
    if (!this.#running.has(node)) return undefined;
    const client = new HttpClient(endpoints.port);
    this.#balanced.push({ node, client });
    return client;
  }

  /** Starts the missing nodes at once. */
  async growTo(size: number): Promise<void> {
    await Promise.all(Array.from({ length: size - this.#running.size }, () => this.add()));
  }

  /** The ready nodes take turns. */
  next(): HttpClient | undefined {
    return this.#balanced[this.#turn++ % this.#balanced.length]?.client;
  }

  /** Replaces one node at a time. It ends early if a new node does not become ready. */
  async deploy(version: string): Promise<void> {
    for (const old of [...this.#running]) {
      if ((await this.add(version)) === undefined) return;
      await this.#stop(old);
    }
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.#running].map((node) => this.#stop(node)));
  }

  /** Kills the oldest nodes, by default all. Their exits are not reported. */
  async kill(count = this.#running.size): Promise<void> {
    const nodes = [...this.#running].slice(0, count);
    for (const node of nodes) {
      this.#running.delete(node);
      this.#withdraw(node);
      node.signal("SIGKILL");
    }
    await Promise.all(nodes.map(({ exited }) => exited));
  }

  /** The largest heap after a garbage collection. */
  async heapMb(): Promise<number> {
    return Math.max(...(await Promise.all([...this.#running].map(({ call }) => call.heapBytes())))) / 1e6;
  }

  /** Of the largest running node. */
  peakRssMb(): number {
    return Math.max(0, ...[...this.#running].map(({ pid }) => peakRssMb(pid)));
  }

  /** The exit codes and the lines of stderr since the last call. */
  take(): { exits: (number | string)[]; logged: string[] } {
    return { exits: this.#exits.splice(0), logged: this.#logged.splice(0) };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }

  async #stop(node: Node): Promise<void> {
    this.#withdraw(node);
    node.signal("SIGTERM");
    using _deadline = setTimeout(() => node.signal("SIGKILL"), KILL_AFTER_MS);
    await node.exited;
  }

  #withdraw(node: Node): void {
    this.#balanced = this.#balanced.filter((each) => each.node !== node);
  }
}

function succeeds(url: string): Promise<boolean> {
  return new Promise((resolve) => {
    get(url, (response) => resolve(response.resume().statusCode === 200)).on("error", () => resolve(false));
  });
}
