import type { ClusterSystem } from "@rollcall/cluster";
import { type ManagementHandler, type ManagementOptions, managementHandler } from "@rollcall/management";
import { SimulatedCluster } from "@rollcall/testkit";
import { findAll } from "../../src/findings/find-all.js";
import { clusterReportOf } from "../../src/findings/seen-by.js";
import { ask, type Question, TOKEN } from "./ask.js";

/** A simulated cluster whose nodes have a management. Requests to it take virtual time. */
export class ManagedCluster extends SimulatedCluster {
  readonly #handlers = new Map<ClusterSystem, ManagementHandler>();

  constructor({ backend = false } = {}) {
    super({ discovery: !backend, backend });
  }

  /** Starts nodes, and waits until all are up. */
  async form(count: number): Promise<[ClusterSystem, ClusterSystem, ClusterSystem, ...ClusterSystem[]]> {
    const systems = await Promise.all(Array.from({ length: count }, () => this.start()));
    await this.clock.settle(Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: count }))));
    return systems as [ClusterSystem, ClusterSystem, ClusterSystem];
  }

  /** Gives these nodes a handler. */
  manage(systems: readonly ClusterSystem[], options: ManagementOptions = {}): void {
    for (const system of systems)
      this.#handlers.set(system, managementHandler(system, { token: TOKEN, requireToken: false, ...options }));
  }

  /** What `rollcall explain` finds if it asks this node. */
  async findings(system: ClusterSystem) {
    return findAll(clusterReportOf((await this.ask(system, "/nodes")).report));
  }

  /** Sends a request to the handler of a node. */
  async ask(system: ClusterSystem, path: string, question?: Question) {
    const handler = this.#handlers.get(system);
    if (handler === undefined) throw new Error(`${system.cluster.self} has no handler.`);
    return await this.clock.settle(ask(handler, path, question));
  }
}
