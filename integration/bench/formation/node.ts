/** One node of the cluster or of the floor, in a child process. */
import { readFileSync } from "node:fs";
import { monotonicMs, ownProcessorUs } from "../lib/clock.ts";

export type Kind = "floor" | "rollcall";

/** The ports of all nodes, and which of them is its own. */
export interface Setup {
  readonly ports: readonly number[];
  readonly index: number;
  /** The interval between pings of a floor node, in milliseconds. Default: no pings. */
  readonly pingMs?: number | undefined;
}

export interface Usage {
  readonly at: number;
  /** Milliseconds of processor time since the start. */
  readonly cpuMs: number;
  /** Proportional set size in kilobytes. */
  readonly pssKb: number;
  /** Bytes and frames sent, headers included. */
  readonly sentBytes: number;
  readonly sentFrames: number;
  readonly connections: number;
}

/** When a node knew the expected number of nodes, and when it saw them up, on the machine's monotonic clock. */
export interface Reached {
  readonly knownAt: number;
  readonly upAt: number;
}

export interface BenchNode {
  start(setup: Setup): Promise<void>;
  /** Called when the counts may have changed. */
  onChange: () => void;
  /** How many nodes this one knows, including itself. */
  known(): number;
  /** How many of them are up. The floor has no such state and returns `known()`. */
  up(): number;
  traffic(): { readonly bytes: number; readonly frames: number; readonly connections: number };
}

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

export function usage(): Usage {
  const cpuMs = ownProcessorUs() / 1_000;
  const { bytes, frames, connections } = node.traffic();
  const rollup = readFileSync("/proc/self/smaps_rollup", "utf8");
  const pssKb = Number(/^Pss:\s+(\d+)/m.exec(rollup)?.[1]);
  return { at: monotonicMs(), cpuMs, pssKb, sentBytes: bytes, sentFrames: frames, connections };
}
