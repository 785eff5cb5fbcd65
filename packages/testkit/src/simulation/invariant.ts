import type { ClusterEvent, ClusterSystem } from "@rollcall/cluster";
import type { SimulatedCluster } from "../simulated-cluster.js";
import type { FaultLedger } from "./fault-ledger.js";

/** The state that an invariant can check. */
export interface Scene {
  readonly cluster: SimulatedCluster;
  /** Nodes that have neither ended nor been killed, including paused ones. */
  readonly running: readonly ClusterSystem[];
  /** Nodes that may look dead to others, with the reasons. */
  readonly faults: FaultLedger;
  /** The total number of nodes in the simulation. */
  readonly size: number;
  /** Limits from the settings of every node. */
  readonly limits: { readonly bufferedFrames: number; readonly maxHandshakes: number };
  /** Whether the downing strategy downs only unreachable members. */
  readonly sparesTheReachable: boolean;
  /** Whether the downing strategy is `leaseMajority`. */
  readonly decidesByLease: boolean;
  /** Whether a registry gives leases to the nodes. */
  readonly hasLeases: boolean;
  /** Whether all faults are over and all nodes agree. */
  readonly atRest: boolean;
  /** Whether no operation or cluster event has just happened, and no operation is near. Programs can do less then. */
  readonly isQuiet?: boolean;
}

/**
 * A condition that must always hold. Every run creates its own instance, which can keep state. The methods return a
 * description of the violation, or undefined.
 */
export interface Invariant {
  /** A sentence, such as "a removed node never returns". */
  readonly name: string;
  /** Called with every event of every node's `cluster.events`, in order. */
  onEvent?(event: ClusterEvent, by: ClusterSystem, scene: Scene): string | undefined;
  /** Called after every operation, every second in between, and at the end with `atRest`. */
  check?(scene: Scene): string | undefined;
  /** Called at the end until it returns undefined, for up to 30 virtual seconds after all nodes agree. */
  settles?(scene: Scene): string | undefined;
}

/** A violated invariant. */
export interface Violation {
  readonly invariant: string;
  /** What happened instead. */
  readonly message: string;
  /** The virtual time, in milliseconds. */
  readonly atMs: number;
}
