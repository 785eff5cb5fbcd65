import type { Cleanup } from "../../../../harness/cleanup.ts";
import { freePort } from "../../../../harness/ports.ts";
import { NodeProcess } from "../../../../harness/processes/node-process.ts";

const PROGRAM = `${import.meta.dirname}/../programs/balanced-node.ts`;

export interface BalancedSetup {
  readonly port: number;
  readonly httpPort: number;
  readonly contacts: readonly string[];
}

export type BalancedEvent = { readonly kind: "up" } | { readonly kind: "leads"; readonly at: number };

/** Processes on loopback in numbered places, the lowest address first. It records what really happens to them. */
export class BalancedCluster {
  readonly setups: readonly BalancedSetup[];
  /** What the test has done to the members, in the words of the page, oldest first. */
  readonly changes: string[] = [];
  readonly #onEnd: Cleanup;
  readonly #running: NodeProcess<BalancedEvent>[] = [];
  readonly #claims: { readonly at: number; readonly text: string }[] = [];

  private constructor(setups: readonly BalancedSetup[], onEnd: Cleanup) {
    this.setups = setups;
    this.#onEnd = onEnd;
  }

  static async start(size: number, onEnd: Cleanup): Promise<BalancedCluster> {
    const ports = (await Promise.all(Array.from({ length: size }, freePort))).sort();
    const contacts = ports.map((port) => `127.0.0.1:${port}`);
    const setups = await Promise.all(ports.map(async (port) => ({ port, httpPort: await freePort(), contacts })));
    const cluster = new BalancedCluster(setups, onEnd);
    // A cluster forms with two nodes. Starting the others later gives all changes a known order.
    await Promise.all([cluster.startNode(0), cluster.startNode(1)]);
    for (let place = 2; place < size; place++) await cluster.startNode(place);
    return cluster;
  }

  /** The nodes that have led, by their own word, oldest first. */
  get leaders(): string[] {
    return this.#claims.toSorted((one, other) => one.at - other.at).map(({ text }) => text);
  }

  address(place: number): string {
    return `127.0.0.1:${this.setups[place]?.port}`;
  }

  /** Resolves when the node is up. */
  async startNode(place: number): Promise<void> {
    const node = new NodeProcess<BalancedEvent>(PROGRAM, {
      setup: this.setups[place] as BalancedSetup,
      onEvent: (event) => {
        if (event.kind === "leads") this.#claims.push({ at: event.at, text: `${this.address(place)} leads` });
      },
    });
    this.#running[place] = node;
    this.#onEnd(async () => void (await node.kill()));
    await node.firstEvent("up");
    this.changes.push(`${this.address(place)} is up`);
  }

  signal(place: number, signal: "SIGSTOP" | "SIGCONT"): void {
    this.#running[place]?.signal(signal);
  }

  async stop(place: number, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.#running[place]?.signal(signal);
    await this.#running[place]?.exited;
    this.changes.push(`${this.address(place)} ${signal === "SIGTERM" ? "has left" : "is down"}`);
  }
}
