import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { seededRandom } from "../seeded-random.js";
import { hostOf, SimulatedCluster, type SimulatedClusterOptions } from "../simulated-cluster.js";
import { FaultLedger } from "./fault-ledger.js";
import type { Scene } from "./invariant.js";
import { applyLeaseFault } from "./lease-faults.js";
import type { LieKind, Operation } from "./operation.js";
import { PlannedMoves } from "./planned-moves.js";

const PORT = 7337;
const SYSTEM = "simulated";
/** A node of another system in the same network and registry. */
const FOREIGN_NODE = Object.freeze({ host: "10.1.0.1", system: "strangers" });
/** An address that no node ever had. */
const UNUSED = Object.freeze({ host: "10.2.0.1", port: PORT });

/** Low enough to be reached in a run. */
const LOW_LIMITS = Object.freeze({ bufferedFrames: 8, maxHandshakes: 16 });

/** How long before an operation, and how long after any change, a scenario is not quiet, in milliseconds. */
const BUSY_MS = 500;

export interface SimulationWorldOptions {
  readonly seed: number;
  readonly size: number;
  readonly trace?: SimulatedClusterOptions["trace"];
  readonly latencyMs?: SimulatedClusterOptions["latencyMs"] | undefined;
  /** Whether buffers are so small that a run can fill them. */
  readonly hasLowLimits: boolean;
  /** Whether a registry gives leases to the nodes. */
  readonly hasLeases: boolean;
  readonly configure?: ((settings: ClusterSettings) => void) | undefined;
  /** Called after a node has started. */
  readonly onStart: (system: ClusterSystem, seed: string) => void;
  /** Called before a node leaves. */
  readonly onLeave?: (system: ClusterSystem) => void;
}

/** The nodes of a simulation with their network and registry. Carries out operations. */
export class SimulationWorld implements Scene {
  readonly cluster: SimulatedCluster;
  readonly faults = new FaultLedger();
  readonly size: number;
  atRest = false;
  /** The virtual times of the last operation or cluster event, and of the next operation. */
  changedAt = 0;
  nextOperationAt = 0;
  readonly hasLeases: boolean;
  decidesByLease = false;
  sparesTheReachable = true;
  limits: Scene["limits"] = LOW_LIMITS;
  readonly moves: PlannedMoves;
  /** The number of members that a leader needs. */
  enough = 1;
  readonly #options: SimulationWorldOptions;
  /** The latest process on each host. */
  readonly #nodes: (ClusterSystem | undefined)[];
  readonly #starting = new Set<number>();
  readonly #toldToLeave = new Set<ClusterSystem>();
  #foreignNode: ClusterSystem | undefined;
  readonly #incarnations: number[];
  #pausedUntil = 0;

  constructor(options: SimulationWorldOptions) {
    const { seed, size, trace, latencyMs } = options;
    this.#options = options;
    this.size = size;
    this.hasLeases = options.hasLeases;
    this.#nodes = Array.from({ length: size }, () => undefined);
    this.#incarnations = Array.from({ length: size }, () => 0);
    this.cluster = new SimulatedCluster({
      seed,
      discovery: true,
      leases: options.hasLeases,
      retransmits: true,
      ...(trace === undefined ? {} : { trace }),
      ...(latencyMs === undefined ? {} : { latencyMs }),
      configure: (settings) => {
        if (options.hasLowLimits) Object.assign(settings.association, LOW_LIMITS);
        options.configure?.(settings);
        const { association, leadership, formation } = settings;
        this.limits = { bufferedFrames: association.bufferedFrames, maxHandshakes: association.maxHandshakes };
        this.enough = Math.max(leadership.minimumMembers, formation.minimumMembers);
        this.decidesByLease = settings.downing.name === "lease-majority";
        this.sparesTheReachable = /^(timeout|none)\b/.test(settings.downing.name);
      },
    });
    this.moves = new PlannedMoves({
      clock: this.cluster.clock,
      running: (node) => this.#running(node),
      all: () => this.running,
      start: (node) => this.#start(node),
      leave: (system) => this.#leave(system),
    });
  }

  get running(): ClusterSystem[] {
    return this.cluster.running.filter((system) => system !== this.#foreignNode);
  }

  /** A node that was told to leave and still runs. Its status can stay `up` for seconds, while it drains. */
  get leaver(): ClusterSystem | undefined {
    return this.running.find((system) => this.#toldToLeave.has(system));
  }

  get isQuiet(): boolean {
    const now = this.cluster.clock.now();
    return now - this.changedAt > BUSY_MS && this.nextOperationAt - now > BUSY_MS;
  }

  /** The virtual time until the last paused process resumes, in milliseconds. */
  get pausedForMs(): number {
    return Math.max(0, this.#pausedUntil - this.cluster.clock.now());
  }

  /** Starts the node of another system. */
  async open(): Promise<void> {
    const configure = (settings: ClusterSettings) => {
      settings.discovery = undefined;
    };
    this.#foreignNode = await this.cluster.start({
      ...FOREIGN_NODE,
      seed: `${this.#options.seed} stranger`,
      configure,
    });
    await this.cluster.clock.advance(0);
  }

  async perform(operation: Operation): Promise<void> {
    const { cluster, faults } = this;
    const { network, registry } = cluster;
    switch (operation.kind) {
      case "start":
        await this.#start(operation.node);
        break;
      case "restart":
        this.#on(operation.node, (system) => {
          faults.blame(system, "was restarted");
          cluster.kill(system);
        });
        await this.#start(operation.node);
        break;
      case "kill":
        this.#on(operation.node, (system) => {
          faults.blame(system, "was killed");
          cluster.kill(system);
        });
        break;
      case "power-off":
        this.#on(operation.node, (system) => {
          faults.blame(system, "lost power");
          cluster.powerOff(system);
        });
        break;
      case "leave":
        this.#on(operation.node, (system) => void this.#leave(system));
        break;
      case "rolling-restart":
        this.moves.rollingRestart(operation.nodes);
        break;
      case "scale-up":
        this.moves.scaleUp(operation.nodes, operation.withinMs);
        break;
      case "scale-down":
        this.moves.scaleDown(operation.nodes, operation.withinMs);
        break;
      case "pause":
        this.#on(operation.node, (system) => {
          faults.paused(system, operation.ms);
          this.#pausedUntil = Math.max(this.#pausedUntil, cluster.clock.now() + operation.ms);
          cluster.pause(system, operation.ms);
        });
        break;
      case "partition":
        network.partition(...operation.groups.map((group) => group.map(hostOf)));
        this.#blameIsolated();
        break;
      case "one-way":
        network.cut(operation.from.map(hostOf), operation.to.map(hostOf), "one-way");
        this.#blameIsolated();
        break;
      case "heal":
        network.heal();
        break;
      case "impair":
        network.impair(operation);
        break;
      case "impair-node":
        network.impair(operation, { from: [hostOf(operation.node)] });
        break;
      case "repair":
        network.repair();
        break;
      case "break":
        network.breakConnections(hostOf(operation.nodes[0]), hostOf(operation.nodes[1]));
        break;
      case "meet":
        this.#meet(...operation.nodes);
        break;
      case "registry-fails":
        registry.fail();
        break;
      case "registry-recovers":
        registry.recover();
        break;
      case "registry-lies":
        this.#lie(operation.lists);
        break;
      case "leases":
        applyLeaseFault(this.cluster.leases, operation.fault, hostOf);
        break;
      case "registry-tells-the-truth":
        registry.lie((truth) => truth);
        break;
    }
  }

  /** Ends all faults of the network and the registry. */
  mend(): void {
    const { leases, network, registry } = this.cluster;
    leases.recover();
    network.heal();
    network.repair();
    registry.recover();
    registry.lie((truth) => truth);
    this.moves.stop();
  }

  /** Makes all nodes leave at the same time. */
  async shutDown(): Promise<void> {
    await Promise.all(this.cluster.running.map((system) => this.#leave(system)));
  }

  /** Downs all dead nodes, as an operator does for a cluster without automatic downing. */
  downTheDead(): void {
    const running = new Set(this.running.map(({ cluster }) => cluster.self.id));
    for (const { cluster } of this.running) {
      for (const { node } of cluster.membership) if (!running.has(node.id)) cluster.down(node);
    }
  }

  async #start(number: number): Promise<void> {
    if (this.#starting.has(number) || this.#running(number) !== undefined) return;
    this.#starting.add(number);
    const incarnation = this.#incarnations[number] ?? 0;
    this.#incarnations[number] = incarnation + 1;
    // The seed depends on nothing else, so that a node behaves the same when a run is repeated with fewer operations.
    const seed = `${this.#options.seed} node ${number} ${incarnation}`;
    const system = await this.cluster.start({ host: hostOf(number), system: SYSTEM, seed });
    this.#starting.delete(number);
    this.#nodes[number] = system;
    this.#blameIsolated();
    this.#options.onStart(system, seed);
  }

  async #leave(system: ClusterSystem): Promise<void> {
    this.#toldToLeave.add(system);
    this.faults.blame(system, "left");
    this.#options.onLeave?.(system);
    await system.cluster.leave();
  }

  #running(number: number): ClusterSystem | undefined {
    const system = this.#nodes[number];
    return system !== undefined && this.cluster.isRunning(system) ? system : undefined;
  }

  #on(number: number, act: (system: ClusterSystem) => void): void {
    const system = this.#running(number);
    if (system !== undefined) act(system);
  }

  #meet(a: number, b: number): void {
    const ask = (one: number, other: number) =>
      this.#on(one, ({ cluster }) => {
        // The join may fail if the other node is dead. The membership shows the result.
        cluster.join({ host: hostOf(other), port: PORT }, { maxAttempts: 3 }).catch(() => {});
      });
    ask(a, b);
    ask(b, a);
  }

  #lie(kind: LieKind): void {
    const random = seededRandom(`${this.#options.seed} lies`);
    const everywhere = this.#nodes.map((_, number) => ({ host: hostOf(number), port: PORT }));
    const [first] = everywhere;
    this.cluster.registry.lie((truth) => {
      switch (kind) {
        case "nobody":
          return [];
        case "the dead":
          return [...everywhere, UNUSED];
        case "a stranger":
          return [...truth, { host: FOREIGN_NODE.host, port: PORT }];
        case "only the first":
          return first === undefined ? [] : [first];
        case "only some":
          return truth.filter(() => random() < 0.5);
      }
    });
  }

  #blameIsolated(): void {
    const { network } = this.cluster;
    const hosts = this.#nodes.map((_, number) => hostOf(number));
    const isCutOff = (host: string) => hosts.some((other) => network.isCut(host, other) || network.isCut(other, host));
    for (const system of this.running) {
      if (isCutOff(system.cluster.self.host)) this.faults.blame(system, "was cut off from another node");
    }
  }
}
