import type { ModulesContainer } from "@nestjs/core";
import type { ClusterSystem } from "@rollcall/cluster";

/** What Terminus shows for the node. */
export type RollcallHealth = {
  readonly status: "up" | "down";
  /** A code of `NODE_SITUATIONS`, or `STOPPING` while a shutdown waits for the load balancer. */
  readonly situation: string;
};

/**
 * A readiness check for `@nestjs/terminus`. `RollcallModule` provides it.
 *
 * Rollcall does not see the other indicators of Terminus. To keep work from a release that fails them, pass the method
 * of your route to `managementServer` before `listen()`:
 * `{ ready: { terminus: () => app.get(HealthController).ready() } }`.
 */
export class RollcallHealthIndicator {
  readonly #system: ClusterSystem;
  readonly #mustThrow: boolean;

  /** @internal */
  constructor(system: ClusterSystem, modules: ModulesContainer) {
    this.#system = system;
    this.#mustThrow = usesTerminus10(modules);
  }

  /**
   * Up while the node is up and no shutdown has begun. Do not use it for liveness: a node that waits for its peers is
   * not ready, and a restart does not help it.
   *
   * @param key the name of the check in the response
   */
  async isReady(key = "rollcall"): Promise<Record<string, RollcallHealth>> {
    const { code } = this.#system.cluster.situation;
    const situation = code === "UP" && this.#system.isStopping ? "STOPPING" : code;
    if (situation === "UP") return { [key]: { status: "up", situation } };
    const causes = { [key]: { status: "down", situation } } as const;
    if (!this.#mustThrow) return causes;
    throw Object.assign(new Error(`The node is not ready: ${situation}.`), { causes, isHealthCheckError: true });
  }
}

/**
 * Terminus 10 counts each result as healthy, and expects a `HealthCheckError`. Terminus 12 answers 500 for any error.
 * The versions are told apart by their providers, so that this package loads without Terminus.
 */
function usesTerminus10(modules: ModulesContainer): boolean {
  const names = [...modules.values()].flatMap(({ providers }) => [...providers.values()].map(({ name }) => name));
  return names.includes("HealthCheckService") && !names.includes("HealthIndicatorService");
}
