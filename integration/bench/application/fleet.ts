import { randomUUID } from "node:crypto";
import { type Child, Processes, processorUs } from "../lib/processes.ts";
import type * as Node from "./node.ts";

const NODE = new URL("node.ts", import.meta.url);
/** The heap that Node.js chooses in a container of 512 MB. */
const FLAGS = ["--max-old-space-size=256", "--max-semi-space-size=1", "--expose-gc"];
/** A request to a child has a time limit. */
const READ_AT_ONCE = 10_000;

type Figures = ReturnType<typeof Node.take>;

/** The nodes of one application. */
export class Fleet implements AsyncDisposable {
  readonly name = `bench-${randomUUID().slice(0, 8)}`;
  readonly nodes: Child<typeof Node>[] = [];
  readonly #processes = new Processes();
  readonly #url: string;
  readonly #shape: Node.Shape;
  /** Of the nodes that have ended since the last {@link take}. */
  readonly #ended: Figures[] = [];
  #correctionUs = 0;
  #perSecond = 0;

  constructor(url: string, shape: Node.Shape) {
    this.#url = url;
    this.#shape = shape;
  }

  async add(version = "1"): Promise<void> {
    const node = this.#processes.fork<typeof Node>(NODE, { flags: FLAGS });
    const loadingUs = await node.processorUs();
    this.#correctionUs -= loadingUs;
    await node.call.start(this.name, this.#url, this.#shape, version);
    if (this.#perSecond > 0) await node.call.beginLoad(this.#perSecond);
    this.nodes.push(node);
  }

  /** @param perSecond for each node. 0 ends the load */
  async load(perSecond: number): Promise<void> {
    this.#perSecond = perSecond;
    await Promise.all(this.nodes.map(({ call }) => (perSecond > 0 ? call.beginLoad(perSecond) : call.endLoad())));
  }

  async deploy(version: string): Promise<void> {
    for (let left = this.nodes.length; left > 0; left--) {
      await this.add(version);
      await this.endOldest("leave");
    }
  }

  /** A node that is killed first ends its own calls, so that their outcomes are known. */
  async endOldest(how: "leave" | "kill"): Promise<void> {
    const node = this.nodes.shift() as Child<typeof Node>;
    await (how === "leave" ? node.call.leave() : node.call.endLoad());
    this.#ended.push(await node.call.take());
    this.#correctionUs += await node.processorUs();
    if (how === "kill") node.signal("SIGKILL");
    await node.end();
  }

  /** Calls each key. @returns the sum of the results */
  async callAll(method: "read" | "add" = "read"): Promise<number> {
    const { call } = this.nodes[0] as Child<typeof Node>;
    const { keys } = this.#shape;
    let sum = 0;
    for (let at = 0; at < keys; at += READ_AT_ONCE)
      sum += await call.callAll(method, at, Math.min(at + READ_AT_ONCE, keys));
    return sum;
  }

  /** Of all nodes that have ever run, without the loading of their modules. */
  async processorMs(): Promise<number> {
    return ((await processorUs(this.nodes)) + this.#correctionUs) / 1_000;
  }

  /** The largest heap after a garbage collection. */
  async heapMb(): Promise<number> {
    return Math.max(...(await Promise.all(this.nodes.map(({ call }) => call.heapBytes())))) / 1e6;
  }

  /** The sums of the counts, and the figures of the worst node, since the last call. */
  async take(): Promise<Figures> {
    const all = [...this.#ended.splice(0), ...(await Promise.all(this.nodes.map(({ call }) => call.take())))];
    return all.reduce((one, other) => ({
      calls: one.calls + other.calls,
      added: one.added + other.added,
      maybeAdded: one.maybeAdded + other.maybeAdded,
      failures: [...one.failures, ...other.failures],
      p99Ms: Math.max(one.p99Ms, other.p99Ms),
      slowestMs: Math.max(one.slowestMs, other.slowestMs),
      blockedMs: Math.max(one.blockedMs, other.blockedMs),
      peakRssMb: Math.max(one.peakRssMb, other.peakRssMb),
    }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#processes[Symbol.asyncDispose]();
  }
}
