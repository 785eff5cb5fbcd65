import type { ClusterSystem } from "@rollcall/cluster";
import { FrameTrace, SimulatedCluster } from "@rollcall/testkit";
import { ownProcessorUs } from "../lib/clock.ts";

/** The interval between checks of a condition, in virtual milliseconds. */
const LOOK_EVERY_MS = 10;

export interface WorldOptions {
  /** Whether every frame is added to the trace, which is slow. Default false. */
  readonly isTraced?: boolean;
  /** How many of the nodes are listed. Default: all. */
  readonly listed?: number;
}

/** A cluster in virtual time, with its cost: frames on the network, and real seconds. */
export class World {
  readonly cluster: SimulatedCluster;
  readonly #trace = new FrameTrace();

  private constructor(seed: number, isTraced: boolean) {
    this.cluster = new SimulatedCluster({
      seed,
      ...(isTraced ? { trace: this.#trace } : {}),
      discovery: true,
      // All nodes are listed from the start, as they are with DNS.
      configure: (settings) => {
        settings.announce = false;
      },
    });
  }

  /** Starts all nodes at once, with the same listing. */
  static async start(size: number, seed: number, options: WorldOptions = {}): Promise<World> {
    const { isTraced = false, listed = size } = options;
    const world = new World(seed, isTraced);
    const { cluster } = world;
    const started = await Promise.all(Array.from({ length: size }, () => cluster.start()));
    const endpoints = started.map(({ cluster: { self } }) => ({ host: self.host, port: self.port }));
    cluster.registry.list(...endpoints.slice(0, listed));
    return world;
  }

  get systems(): readonly ClusterSystem[] {
    return this.cluster.running;
  }

  /** Two runs with equal traces have sent the same frames in the same order. */
  get trace(): string {
    return `${this.#trace.digest} of ${this.#trace.frames} frames`;
  }

  /** Advances the time until every running node sees all others up, and no further ones. */
  async agree(withinMs: number): Promise<void> {
    const { clock } = this.cluster;
    const deadline = clock.now() + withinMs;
    const { systems } = this;
    const ids = systems.map(({ cluster }) => cluster.self.id);
    const dissent = () =>
      systems.find(({ cluster: { membership } }) => {
        return membership.size !== ids.length || !ids.every((id) => membership.get(id)?.status === "up");
      });
    for (let other = dissent(); other !== undefined; other = dissent()) {
      if (clock.now() > deadline) {
        const { self, membership } = other.cluster;
        throw new Error(`After ${withinMs} virtual ms ${self} sees ${membership.withStatus("up").length} up.`);
      }
      await clock.advance(LOOK_EVERY_MS);
    }
  }

  /** Measures the cost of `work`. */
  async measure(work: () => Promise<void>): Promise<Cost> {
    const { clock, network } = this.cluster;
    const before = { ...network.traffic, virtualMs: clock.now(), at: performance.now(), us: ownProcessorUs() };
    await work();
    return {
      frames: network.traffic.frames - before.frames,
      bytes: network.traffic.bytes - before.bytes,
      virtualMs: clock.now() - before.virtualMs,
      seconds: (performance.now() - before.at) / 1_000,
      processorSeconds: (ownProcessorUs() - before.us) / 1e6,
    };
  }
}

export interface Cost {
  readonly frames: number;
  readonly bytes: number;
  readonly virtualMs: number;
  /** Real time, which includes other load on the machine. */
  readonly seconds: number;
  /** Processor time of this process. */
  readonly processorSeconds: number;
}

/** Divides a cost by nodes and virtual seconds. */
export function perNodeAndSecond(cost: Cost, nodes: number): { readonly frames: number; readonly bytes: number } {
  const share = nodes * (cost.virtualMs / 1_000);
  return { frames: cost.frames / share, bytes: cost.bytes / share };
}
