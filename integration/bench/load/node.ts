/** One node of the cluster or of the floor, in a child process. */

import { monitorEventLoopDelay } from "node:perf_hooks";
import type { Kind, LoadNode } from "./candidate.ts";
import { type Call, type LoadResult, makeCalls } from "./make-calls.ts";
import type { Scenario } from "./scenarios.ts";

const delay = monitorEventLoopDelay({ resolution: 1 });
let node: LoadNode;
let call: Call;

export async function serve(kind: Kind, scenario: Scenario): Promise<string> {
  node = await importNode(kind);
  return node.serve(scenario);
}

export async function connect(kind: Kind, scenario: Scenario, address: string): Promise<void> {
  node = await importNode(kind);
  call = await node.connect(scenario, address);
}

export function load(scenario: Scenario): Promise<LoadResult> {
  return makeCalls(call, scenario);
}

export function losses(): readonly string[] {
  return node.losses;
}

/** The longest time for which the event loop stood still since the last call of this function. */
export function longestBlockMs(): number {
  const ms = delay.max / 1_000_000;
  delay.reset();
  delay.enable();
  return ms;
}

async function importNode(kind: Kind): Promise<LoadNode> {
  return kind === "floor" ? (await import("./floor.ts")).node : (await import("./rollcall.ts")).node;
}
