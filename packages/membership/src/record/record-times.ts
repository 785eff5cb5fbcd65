/**
 * All times of the cluster record, in milliseconds. They follow from the four durations below, and from `noticeMs` and
 * `stopMs`, which `sideTimes` derives from the failure detector.
 */
import type { SwimOptions } from "@rollcall/swim";
import { type SideTimes, sideTimes } from "../sides/side-times.js";

/** How often the record machine reviews its decisions while anything is unsettled, such as a missing member. */
export const TICK_MS = 100;
/**
 * The pause between two attempts, such as two reads of a node that follows the record closely because members are
 * missing.
 */
export const RETRY_MS = 250;
/**
 * How long a running process is given to respond, either to a peer or by writing the record. The waits before a node
 * counts as gone build on it.
 */
export const RESPONSE_MS = 1_000;
/**
 * The outage of the registry, such as the election of its leader, that a cluster is meant to outlast without stopping
 * instances. A node that misses most members stops sooner.
 */
export const INTERRUPTION_MS = 5_000;

/**
 * The pause between two reads of the record while nothing happens, and between two questions to one node. Two such
 * pauses fit into `RESPONSE_MS`.
 */
export const POLL_MS = RESPONSE_MS / 2;

/**
 * How long a node that suspends itself without the registry goes on after its last read of the record: 7 s. That
 * outlasts an interruption of the registry: the last read can lie a poll before the interruption, and the next read a
 * poll and a new connection after it.
 */
export const SELF_FENCE_MS = INTERRUPTION_MS + 2 * POLL_MS + RESPONSE_MS;

/**
 * The durations that the rules of the cluster record use, in milliseconds. The comments give the values for a backend's
 * defaults. `one-instance.ts` has the inequality that the durations have to satisfy.
 */
export interface RecordTimes extends SideTimes {
  /**
   * How long a node that misses a member may run its instances without reading the record: 1.5 s. After that, a read
   * has to show that the node is not about to be removed. There is no such grace if the member refuses connections. A
   * majority gets `electionMs` more, and normally is not suspended at all for a member that refuses connections.
   */
  readonly graceMs: number;
  /**
   * How much longer a node in a majority runs its instances without reading the record, so that it outlasts an
   * interruption of the registry, such as an election: 3.5 s.
   */
  readonly electionMs: number;
  /**
   * How long a read that finds a node listed, and not accused of being missing, lets the node run its instances, from
   * when the read was sent: 4 s.
   */
  readonly confirmedMs: number;
  /**
   * How long after a node began to miss a member it may run its instances on reads of a record that accuses no node of
   * being missing: 3.6 s. A majority gets `electionMs` more. An outage of the registry delays the other side's
   * accusation. Without this limit, that side would then have to wait a further `confirmedMs`, in case this node had
   * just read the record. See `one-instance.ts`, step 4.
   */
  readonly undisputedMs: number;
  /**
   * The time that a node needs to stop its instances once it may no longer run them, with a margin: 2.5 s. Other nodes
   * wait for it before they remove a silent node.
   */
  readonly stoppedMs: number;
  /** The least time for which a silent member is missing before it is removed, so that it survives a stall: 8.8 s. */
  readonly patienceMs: number;
  /**
   * How long a roll call (a ping to all members) takes until its result is reported: 0.56 s. A side waits for that
   * result to learn its size, before it accuses silent members.
   */
  readonly rollCallMs: number;
}

export function recordTimes(options: SwimOptions, leastPatienceMs = 0): RecordTimes {
  const sides = sideTimes(options);
  const { noticeMs, stopMs } = sides;
  const holdMs = stopMs;
  const graceMs = sides.holdMs - holdMs;
  const toleratedStallMs = 2 * noticeMs;
  // A margin of a tenth leaves time for the next step: for a new connection after a tolerated stall (`patienceMs`), and
  // for the next request to the registry after a read (`undisputedMs`).
  const slack = 1 / 10;
  return {
    ...sides,
    holdMs,
    graceMs,
    electionMs: Math.max(0, INTERRUPTION_MS - graceMs),
    confirmedMs: noticeMs,
    undisputedMs: noticeMs - slack * noticeMs,
    stoppedMs: holdMs + stopMs + stopMs / 2,
    patienceMs: Math.max(toleratedStallMs + slack * toleratedStallMs, leastPatienceMs),
    rollCallMs: options.probeIntervalMs + 60,
  };
}
