export type Kind = "floor" | "rollcall";

/** The ports of all nodes, and which of them is its own. */
export interface Setup {
  readonly ports: readonly number[];
  readonly index: number;
  /** The interval between pings of a floor node, in milliseconds. Default: no pings. */
  readonly pingMs?: number | undefined;
  /** How many of the first nodes the discovery lists. Default: 1. */
  readonly contacts?: number | undefined;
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
  /** How often a member has become unreachable or down. */
  losses(): number;
  traffic(): { readonly bytes: number; readonly frames: number; readonly connections: number };
}
