import type * as Cluster from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type * as Backends from "@rollcall/core/backend";
import type * as Testkit from "@rollcall/testkit";
import { Instances } from "../../system/leases/support/instances.ts";
import { load } from "./mixed-world.ts";
import { type Packages, TODAY } from "./released-packages.ts";

const { randomNodeId, seededRandom, SimulatedCluster } = load<typeof Testkit>(TODAY, "@rollcall/testkit");

export interface NodeOptions {
  /** Default: a new one. */
  readonly host?: string;
  readonly secret?: string | undefined;
  /** The stages of adding a backend to a running cluster. Default: `backend`. */
  readonly settings?: "discovery, lease and downing" | "backend and downing" | "backend";
}

export interface WorldNode {
  readonly settings: NodeOptions["settings"];
  readonly packages: Packages;
  readonly host: string;
  readonly system: Cluster.ClusterSystem;
  readonly clock: Testkit.ProcessClock;
  /** Calls the singleton. */
  touch(): Promise<void>;
}

/** Nodes of both releases with one simulated backend, in virtual time. All host a singleton. */
export class BackendWorld {
  readonly simulated: Testkit.SimulatedCluster;
  readonly instances = new Instances();
  /** The messages of the warnings and errors of all nodes. */
  readonly logged = new Set<string>();
  /** Oldest first. */
  running: readonly WorldNode[] = [];
  #hosts = 0;

  constructor(seed: number) {
    this.simulated = new SimulatedCluster({ seed });
  }

  async start(packages: Packages, options: NodeOptions = {}): Promise<WorldNode> {
    const { host = `10.0.0.${++this.#hosts}`, secret, settings: stage = "backend" } = options;
    const { CLUSTER_TOKENS, ClusterSystem, leaseMajority } = load<typeof Cluster>(packages, "@rollcall/cluster");
    const { DistributedActor } = load<typeof Actors>(packages, "@rollcall/cluster/actors");
    const { defineBackend } = load<typeof Backends>(packages, "@rollcall/core/backend");
    const { instances, simulated } = this;
    const clock = simulated.clock.process();
    const random = seededRandom(`node ${simulated.random()}`);
    const log = (_: object, message: string) => void this.logged.add(message);
    const open = () => ({
      discovery: simulated.registry.discovery(clock),
      lease: simulated.leases.lease(clock, host),
      store: simulated.store.connect(clock, host),
    });
    const system = await ClusterSystem.start("orders", (settings) => {
      settings.node.host = host;
      if (secret !== undefined) settings.secret = secret;
      settings.logger = { debug() {}, info() {}, warn: log, error: log };
      if (stage === "discovery, lease and downing") {
        settings.discovery = simulated.registry.discovery(clock);
        settings.lease = simulated.leases.lease(clock, host);
      } else settings.backend = defineBackend({ name: "simulated", open });
      if (stage !== "backend") Object.assign(settings, { downing: leaseMajority(), insecure: secret === undefined });
      settings.register = (container) => {
        container.registerInstance(CLUSTER_TOKENS.clock, clock);
        container.registerInstance(CLUSTER_TOKENS.random, random);
        container.registerInstance(CLUSTER_TOKENS.nodeId, () => randomNodeId(random));
        container.registerInstance(CLUSTER_TOKENS.transport, simulated.network.transport(host, clock));
      };
    });

    class Owner extends DistributedActor.with("touch") {
      touch(): void {}

      onActivate(): void {
        instances.started("singleton", host, simulated.clock.now());
      }

      override onStop(): void {
        instances.stopped("singleton", host, simulated.clock.now());
      }
    }
    const singleton = system.singleton.host("singleton", Owner);
    const node = { settings: stage, packages, host, system, clock, touch: () => singleton.touch() };
    this.running = [...this.running, node];
    void system.terminated.then(() => this.#forget(node));
    return node;
  }

  /** Starts a node, and waits until it is up. */
  async join(packages: Packages, options?: NodeOptions): Promise<WorldNode> {
    const node = await this.start(packages, options);
    await this.simulated.clock.settle(node.system.cluster.joined());
    return node;
  }

  kill(node: WorldNode): void {
    node.clock.kill();
    this.simulated.network.crash(node.host);
    this.instances.ended(node.host, this.simulated.clock.now());
    this.#forget(node);
  }

  #forget(node: WorldNode): void {
    this.running = this.running.filter((other) => other !== node);
  }
}
