import { get } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { Child, MAIN } from "../lib/processes.ts";
import { peakRssMb, processUs } from "../lib/usage.ts";
import { HttpClient } from "./http-client.ts";
import type * as Rollcall from "./nodes/rollcall.ts";
import type { Moments } from "./nodes/serve.ts";
import type * as Stateless from "./nodes/stateless.ts";
import { compile } from "./quota/compile.ts";
import { Quota } from "./quota/quota.ts";
import type { DatabaseAddress, Side } from "./shop.ts";

/** The heap that Node.js chooses in a container of 512 MB, and the flag that {@link Fleet.heapMb} needs. */
export const SMALL_HEAP = ["--max-old-space-size=256", "--max-semi-space-size=1", "--expose-gc"];

const PROBE_MS = 200;
const SAMPLE_MS = 20;
const READY_TIMEOUT_MS = 90_000;
/** Beyond the grace period, so that the exit code of a late node shows. */
const KILL_AFTER_MS = 20_000;
const REPOSITORY = new URL("../../../", import.meta.url);
const PEERS = new URL("../peers/project/", import.meta.url);

type Node = Child<typeof Rollcall | typeof Stateless>;

/** What a platform allows each node. */
export interface Container {
  /** In cores. 0 is no limit. */
  readonly quota: number;
  /** In seconds. */
  readonly grace: number;
  /** For Node.js. */
  readonly flags?: readonly string[];
  /** For Rollcall's types. */
  readonly idleMs?: number;
}

/** The start of one node until it is ready, or its leave from `SIGTERM` to its exit. */
export interface Span {
  readonly seconds: number;
  readonly processorUs: number;
}

/** The processes of one application, and their load balancer. */
export class Fleet implements AsyncDisposable {
  readonly #database: DatabaseAddress;
  readonly #module: URL;
  readonly #main: URL | undefined;
  readonly #container: Container;
  readonly #quota: Quota | undefined;
  /** From the oldest to the newest. */
  readonly #running = new Set<Node>();
  #balanced: { readonly node: Node; readonly client: HttpClient }[] = [];
  #turn = 0;
  readonly #exits: (number | string)[] = [];
  readonly #logged: string[] = [];
  readonly #starts: Span[] = [];
  readonly #leaves: Span[] = [];

  constructor({ kind, url }: DatabaseAddress, side: Side, container: Container) {
    this.#database = { kind, url };
    this.#module = new URL(side === "effect" ? "../peers/project/effect-shop.ts" : `nodes/${side}.ts`, import.meta.url);
    this.#container = container;
    if (container.quota === 0) return;
    this.#module = compile(this.#module, side === "effect" ? PEERS : REPOSITORY);
    this.#main = compile(MAIN, REPOSITORY);
    this.#quota = new Quota(container.quota);
  }

  /**
   * Starts a node, and waits for its `/ready`.
   *
   * @returns undefined if the node has ended, or was killed as too late
   */
  async add(version = "1", { isBalanced = true } = {}): Promise<HttpClient | undefined> {
    const { flags = [], grace, idleMs } = this.#container;
    await this.#quota?.ready;
    const since = performance.now();
    const node: Node = new Child(this.#module, { flags, main: this.#main, onLog: (line) => this.#logged.push(line) });
    void this.#quota?.limit(node);
    this.#running.add(node);
    void node.exited.then((exit) => {
      this.#withdraw(node);
      if (this.#running.delete(node)) this.#exits.push(exit);
    });
    using _deadline = setTimeout(() => node.signal("SIGKILL"), READY_TIMEOUT_MS);
    // The exit code and the log report a failed start.
    const endpoints = await node.call.start(this.#database, version, grace * 1_000, idleMs).catch(() => undefined);
    if (endpoints === undefined) return undefined;
    while (this.#running.has(node) && !(await succeeds(endpoints.readyUrl))) await pause(PROBE_MS);
    if (!this.#running.has(node)) return undefined;
    this.#starts.push({ seconds: (performance.now() - since) / 1_000, processorUs: processUs(node.pid) });
    const client = new HttpClient(endpoints.port);
    if (isBalanced) this.#balanced.push({ node, client });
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

  /** Sends `SIGTERM` to the oldest nodes, by default to all, and waits for their exits. */
  async stop(count = this.#running.size): Promise<void> {
    await Promise.all([...this.#running].slice(0, count).map((node) => this.#stop(node)));
  }

  /** For preparations, which would take long on a part of a core. */
  async withoutQuota(work: () => Promise<unknown>): Promise<void> {
    await (this.#quota?.liftedDuring(work) ?? work());
  }

  /** The processor time of the child process that enforces the quota. */
  throttleUs(): number {
    return this.#quota?.ownUs() ?? 0;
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

  /** Of the running nodes of Rollcall, from the oldest to the newest. */
  moments(): Promise<Moments[]> {
    return Promise.all([...this.#running].map((node) => (node as Child<typeof Rollcall>).call.whenJoined()));
  }

  /** Sends `SIGTERM` to the newest node, and waits for its exit. */
  async stopNewest(): Promise<void> {
    await Promise.all([...this.#running].slice(-1).map((node) => this.#stop(node)));
  }

  /** The largest heap after a garbage collection. */
  async heapMb(): Promise<number> {
    return Math.max(...(await Promise.all([...this.#running].map(({ call }) => call.heapBytes())))) / 1e6;
  }

  /** Of the largest running node. */
  peakRssMb(): number {
    return Math.max(0, ...[...this.#running].map(({ pid }) => peakRssMb(pid)));
  }

  /** The exit codes, the lines of stderr, the starts and the leaves since the last call. */
  take(): { exits: (number | string)[]; logged: string[]; starts: Span[]; leaves: Span[] } {
    return {
      exits: this.#exits.splice(0),
      logged: this.#logged.splice(0),
      starts: this.#starts.splice(0),
      leaves: this.#leaves.splice(0),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.#quota?.[Symbol.asyncDispose]();
  }

  async #stop(node: Node): Promise<void> {
    this.#withdraw(node);
    const [since, beforeUs] = [performance.now(), processUs(node.pid)];
    node.signal("SIGTERM");
    using _deadline = setTimeout(() => node.signal("SIGKILL"), this.#container.grace * 1_000 + KILL_AFTER_MS);
    // The processor time of a process cannot be read after its exit.
    let lastUs = beforeUs;
    using _samples = setInterval(() => {
      lastUs = Math.max(lastUs, processUs(node.pid));
    }, SAMPLE_MS);
    await node.exited;
    this.#leaves.push({ seconds: (performance.now() - since) / 1_000, processorUs: lastUs - beforeUs });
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
