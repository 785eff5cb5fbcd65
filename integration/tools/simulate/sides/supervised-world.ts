import {
  type ClusterSettings,
  type ClusterSystem,
  keepMajority,
  keepOldest,
  leaseMajority,
  staticQuorum,
  timeoutDowning,
} from "@rollcall/cluster";
import { staticDiscovery } from "@rollcall/static";
import { FrameTrace, SimulatedCluster } from "@rollcall/testkit";
import type { Violation } from "../misbehaving/rules.ts";
import type { SidesPlan, SidesStrategy } from "./sides-plan.ts";

/** Nodes that join later, at most. The formation guard has to count them. */
const SPARE_NODES = 2;
const POLL_MS = 100;

export const hostOf = (number: number) => `10.0.${Math.floor(number / 250)}.${(number % 250) + 1}`;
export const isUp = ({ cluster }: ClusterSystem) => cluster.situation.code === "UP";

export interface WorldPlan extends Pick<SidesPlan, "listed" | "restartMs" | "seed" | "size"> {
  readonly strategy: SidesStrategy | "backend";
}

/** A cluster whose supervisor restarts each node that ends, at the same address. */
export class SupervisedWorld {
  readonly plan: WorldPlan;
  readonly cluster: SimulatedCluster;
  readonly frames = new FrameTrace();
  readonly violations = new Map<string, Violation>();
  /** The latest process of each node. */
  readonly nodes = new Map<number, ClusterSystem>();
  onStart: (system: ClusterSystem, number: number) => void = () => {};
  readonly #onTrace: ((line: string) => void) | undefined;

  constructor(plan: WorldPlan, onTrace?: (line: string) => void) {
    const { listed, seed, size, strategy } = plan;
    this.plan = plan;
    this.#onTrace = onTrace;
    const backend = strategy === "backend";
    this.cluster = new SimulatedCluster({
      seed,
      trace: this.frames,
      backend,
      discovery: !backend && listed === undefined,
      leases: !backend && strategy !== "timeoutDowning",
      retransmits: true,
      configure: (settings) => {
        this.configure(settings);
        if (onTrace === undefined) return;
        const log = (details: object, message: string) => {
          if (size <= 12 || !/changed$/.test(message))
            this.tell(`${settings.node.host} ${message} ${inShort(details)}`);
        };
        settings.logger = { debug() {}, info: log, warn: log, error: log };
      },
    });
  }

  get now(): number {
    return this.cluster.clock.now();
  }

  /** The nodes that the supervisor keeps running, and that run now. */
  get running(): ClusterSystem[] {
    return [...this.nodes.values()].filter((system) => this.cluster.isRunning(system));
  }

  node(number: number): ClusterSystem {
    return this.nodes.get(number) as ClusterSystem;
  }

  async start(number: number): Promise<ClusterSystem> {
    const system = await this.cluster.start({ host: hostOf(number) });
    this.nodes.set(number, system);
    void system.terminated.then(() => this.#restart(number, system));
    this.onStart(system, number);
    return system;
  }

  /** Kills a process, which the supervisor notices. */
  crash(number: number): void {
    this.tell(`${hostOf(number)} crashes`);
    this.cluster.kill(this.node(number));
    this.#restart(number, this.node(number));
  }

  /** Ends a node for good. */
  end(number: number, how: "kill" | "power-off"): void {
    this.tell(`${how} of ${hostOf(number)}`);
    const system = this.node(number);
    this.nodes.delete(number);
    if (how === "kill") this.cluster.kill(system);
    else this.cluster.powerOff(system);
  }

  /** Whether all supervised nodes are up, and each has exactly these as members. */
  get isUnited(): boolean {
    const { running } = this;
    const seesAll = ({ cluster: { membership } }: ClusterSystem) =>
      membership.size === running.length &&
      running.every(({ cluster }) => membership.get(cluster.self.id)?.status === "up");
    return running.length === this.nodes.size && running.every(isUp) && running.every(seesAll);
  }

  /** @returns how long it took, or undefined if the condition did not hold in time */
  async until(holds: () => boolean, withinMs: number, everyMs = POLL_MS): Promise<number | undefined> {
    const from = this.now;
    while (!holds()) {
      if (this.now - from >= withinMs) return undefined;
      await this.cluster.clock.advance(everyMs);
    }
    return this.now - from;
  }

  tell(what: string): void {
    this.#onTrace?.(`${this.now.toFixed(0).padStart(7)}  ${what}`);
  }

  violate(invariant: string, what: string): void {
    if (this.violations.has(invariant)) return;
    this.tell(`VIOLATED: ${what}`);
    this.violations.set(invariant, { invariant, message: `At ${Math.round(this.now)} ms, ${what}.` });
  }

  protected configure(settings: ClusterSettings): void {
    const { listed, size, strategy } = this.plan;
    if (strategy === "backend") return;
    const quorum = () => staticQuorum({ size: Math.floor(size / 2) + 1 });
    const strategies = { timeoutDowning, keepMajority, keepOldest, leaseMajority, staticQuorum: quorum };
    if (listed) settings.discovery = staticDiscovery(listed.map((number) => `${hostOf(number)}:7337`));
    settings.downing = strategies[strategy]();
    if (strategy === "keepMajority" && size > 2 * SPARE_NODES) {
      settings.formation.minimumMembers = Math.floor((size + SPARE_NODES) / 2) + 1;
    } else if (strategy !== "timeoutDowning") settings.formation.lease = true;
  }

  #restart(number: number, ended: ClusterSystem): void {
    this.cluster.clock.schedule(this.plan.restartMs, () => {
      if (this.nodes.get(number) === ended) void this.start(number);
    });
  }
}

function inShort(details: object): string {
  return JSON.stringify(details)
    .replace(/simulated@|:7337|"/g, "")
    .replace(/(#\w{3})\w{13}/g, "$1");
}
