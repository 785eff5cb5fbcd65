import type { MisbehavingWorld } from "../../misbehaving/misbehaving-world.ts";
import { keepsOneSide } from "../../misbehaving/plan.ts";
import type { SteadyFault } from "../stored-plan.ts";
import type { Step, StoreFault } from "../stored-steps.ts";

/** The faults in which running members may not reach each other. */
const SEPARATES = /partition|cut|pause|throttle|takeover/;

/** Knows from the faults so far which conditions of docs/production/guarantees.md hold. */
export class Conditions {
  /** Whether the conditions of "One side" hold, or the members reach each other. */
  hasOneCluster = true;
  /** Whether nothing but a readiness check has failed, and no node has left. */
  isHealthy = true;
  readonly #world: MisbehavingWorld;
  #joins = 0;

  constructor(world: MisbehavingWorld) {
    this.#world = world;
  }

  begins(fault: SteadyFault | Step[0], store: StoreFault = "works"): void {
    if (fault !== "failing readiness check" || store !== "works") this.isHealthy = false;
    if (fault === "join") this.#joins++;
    if (fault === "second cluster" || (SEPARATES.test(fault) && this.#mayBothGoOn(store))) this.hasOneCluster = false;
  }

  /** All nodes are up in one cluster again. */
  recovered(): void {
    this.hasOneCluster = true;
  }

  #mayBothGoOn(store: StoreFault): boolean {
    const { size, strategy } = this.#world.plan;
    // The losing side has to be too small to form a cluster.
    if (strategy === "keepMajority") return Math.floor((size + this.#joins) / 2) > size / 2;
    // The surviving side has to keep renewing its lease.
    if (strategy === "backend") return store === "stalls" || store === "fails" || store === "is cut off";
    return !keepsOneSide(strategy);
  }
}
