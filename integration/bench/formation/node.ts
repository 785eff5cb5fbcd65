/** One node of the cluster or of the floor, in a child process. */

import { readFileSync } from "node:fs";
import { monotonicMs, ownProcessorUs } from "../lib/clock.ts";
import type { BenchNode, Kind, Reached, Setup, Usage } from "./candidate.ts";

let node: BenchNode;
let setup: Setup;

export async function prepare(kind: Kind, given: Setup): Promise<void> {
  node = kind === "floor" ? (await import("./floor.ts")).node : (await import("./rollcall.ts")).node;
  setup = given;
}

export function start(size: number): Promise<Reached> {
  const reached = expect(size);
  void node.start(setup).then(node.onChange);
  return reached;
}

export function expect(size: number): Promise<Reached> {
  let knownAt: number | undefined;
  return new Promise((resolve) => {
    node.onChange = () => {
      if (node.known() >= size) knownAt ??= monotonicMs();
      if (knownAt !== undefined && node.up() >= size) resolve({ knownAt, upAt: monotonicMs() });
    };
    node.onChange();
  });
}

export const losses = () => node.losses();

export function usage(): Usage {
  const cpuMs = ownProcessorUs() / 1_000;
  const { bytes, frames, connections } = node.traffic();
  const rollup = readFileSync("/proc/self/smaps_rollup", "utf8");
  const pssKb = Number(/^Pss:\s+(\d+)/m.exec(rollup)?.[1]);
  return { at: monotonicMs(), cpuMs, pssKb, sentBytes: bytes, sentFrames: frames, connections };
}
