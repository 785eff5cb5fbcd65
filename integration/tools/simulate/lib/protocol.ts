import type { Operation } from "@rollcall/testkit";

/** A request to a worker: a seed, and how its scenario is generated. */
export interface Task {
  readonly seed: number;
  readonly nodes: readonly [least: number, most: number];
  readonly steps: number;
  readonly plannedMoves?: boolean;
  /** Whether the programs are misbehaving. The seed alone decides the size and the steps then. */
  readonly misbehaving?: boolean;
  /** Whether the actors have a store with faults. The seed decides the steps then. */
  readonly stored?: boolean;
  /** Like `stored`, for actors with lists, idempotency keys and sends. */
  readonly transfers?: boolean;
  /** Whether an ordinary application goes through planned moves. The seed decides everything then. */
  readonly applications?: boolean;
  /** Whether one fault strikes a supervised cluster. The seed decides the steps then. */
  readonly sides?: boolean;
  /** Whether one fault or two strike a cluster with a backend. */
  readonly outages?: boolean;
  /** With `outages`: so many faults strike instead, and no deadline applies to the keys. */
  readonly faults?: number;
  /** Checks only the invariants whose name contains this text. */
  readonly check?: string;
  /** The events of the scenario. Default: generated from the seed. */
  readonly operations?: readonly Operation[];
  /** Runs the scenario twice, and compares the traces. */
  readonly twice: boolean;
  /** Prints each event; of a failing scenario, only the necessary ones. */
  readonly trace?: boolean;
  /** How often a failing scenario is repeated to shorten it. Default: as often as necessary. */
  readonly shrinkAttempts?: number;
}

/** A worker's answer to a task. */
export type Report =
  | {
      readonly kind: "held";
      readonly seed: number;
      readonly about: string;
      readonly trace: string;
      readonly frames: number;
      readonly virtualMs: number;
      readonly agreedAfterMs: number | undefined;
    }
  | {
      readonly kind: "failed";
      readonly seed: number;
      readonly invariant: string;
      /** Further violated invariants, if the scenario continues after the first. */
      readonly others?: readonly string[];
      readonly message: string;
      /** The events that are necessary for the failure. */
      readonly operations?: readonly Operation[];
    };
