import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import type { HeldLease, Lease } from "@rollcall/core/lease";
import type { ProcessClock } from "./process-clock.js";
import type { VirtualClock } from "./virtual-clock.js";

export interface SimulatedNodeOptions {
  readonly host?: string;
  readonly system?: string;
  /** 16 hexadecimal digits. Default: random. */
  readonly nodeId?: string;
  /** The seed of this node. Default: derived from the cluster's seed and the number of nodes started before. */
  readonly seed?: number | string;
  /** The speed of its monotonic clock, such as 1.01 for one that gains 1 %. Its calendar time stays right. Default 1. */
  readonly clockRate?: number;
  readonly configure?: (settings: ClusterSettings) => void;
}

/** The process of one node in a simulated cluster. */
export class SimulatedProcess {
  readonly clock: ProcessClock;
  /** The options for starting another process like this one. */
  readonly options: SimulatedNodeOptions & { readonly host: string };
  readonly #world: VirtualClock;
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #ended = false;
  /** What it holds of registries that do not run on its clock, with their times to live. */
  readonly #leases = new Map<HeldLease, number>();

  constructor(world: VirtualClock, options: SimulatedProcess["options"]) {
    this.#world = world;
    this.options = options;
    this.clock = world.process(options.clockRate);
  }

  get isRunning(): boolean {
    return !this.#ended && this.clock.state !== "dead";
  }

  /** The process ends when this system does. */
  runs(system: ClusterSystem): void {
    void system.terminated.then(() => {
      this.#ended = true;
    });
  }

  /** Makes the leases of a registry expire with this process. On another clock, they would be renewed for ever. */
  owning(lease: Lease): Lease {
    const acquire: Lease["acquire"] = async (key, request) => {
      const held = await lease.acquire(key, request);
      if (held === undefined) return undefined;
      this.#leases.set(held, lease.ttlMs);
      const release = () => {
        this.#leases.delete(held);
        return held.release();
      };
      return {
        key: held.key,
        owner: held.owner,
        token: held.token,
        lost: held.lost,
        release,
        [Symbol.asyncDispose]: release,
      };
    };
    return { name: lease.name, ttlMs: lease.ttlMs, acquire, ...(lease.check && { check: lease.check.bind(lease) }) };
  }

  kill(): void {
    this.clock.kill();
    for (const [held, ttlMs] of this.#leases) this.#world.schedule(ttlMs, () => void held.release());
  }

  /** @param first see `ProcessClock.thaw` */
  pause(ms: number, first: "timers" | "network"): void {
    this.#pausedUntil = Math.max(this.#pausedUntil, this.#world.now() + ms);
    this.clock.freeze();
    this.#world.schedule(ms, () => {
      if (this.#world.now() >= this.#pausedUntil) this.clock.thaw(first);
    });
  }
}
