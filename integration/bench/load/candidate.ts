import type { Call } from "./make-calls.ts";
import type { Scenario } from "./scenarios.ts";

export type Kind = "floor" | "rollcall";

export interface LoadNode {
  /** Starts the actors. @returns the address for `connect` */
  serve(scenario: Scenario): Promise<string>;
  connect(scenario: Scenario, address: string): Promise<Call>;
  /** Members that became unreachable or down in the view of this node, since the start. */
  readonly losses: readonly string[];
}
