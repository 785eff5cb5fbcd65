import type * as Cluster from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type * as Backends from "@rollcall/core/backend";
import type * as Testkit from "@rollcall/testkit";
import { Instances } from "../../system/leases/support/instances.ts";
import { load } from "./mixed-world.ts";
import { type Packages, TODAY } from "./released-packages.ts";

const { randomNodeId, seededRandom, SimulatedCluster } = load<typeof Testkit>(TODAY, "@rollcall/testkit");

export interface WorldNode {
  readonly packages: Packages;
  readonly host: string;
  readonly system: Cluster.ClusterSystem;
  readonly clock: Testkit.ProcessClock;
  /** Calls the singleton. */
  touch(): Promise<void>;
}

/** Nodes of several releases with one simulated backend and no other settings, in virtual time. All host a singleton. */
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

  /** @param host default: a new one */
  async start(packages: Packages, host = `10.0.0.${++this.#hosts}`, secret?: string): Promise<WorldNode> {
    const { CLUSTER_TOKENS, ClusterSystem } = load<typeof Cluster>(packages, "@rollcall/cluster");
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
      settings.backend = defineBackend({ name: "simulated", open });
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
    const node = { packages, host, system, clock, touch: () => singleton.touch() };
    this.running = [...this.running, node];
    void system.terminated.then(() => this.#forget(node));
    return node;
  }

  /** Starts a node, and waits until it is up. */
  async join(packages: Packages, host?: string, secret?: string): Promise<WorldNode> {
    const node = await this.start(packages, host, secret);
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
