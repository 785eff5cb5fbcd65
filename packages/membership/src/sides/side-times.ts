import type { SwimOptions } from "@rollcall/swim";
import { swimNoticeMs } from "@rollcall/swim";

/** The times by which the sides of a partition keep out of each other's way, in milliseconds. */
export interface SideTimes {
  /** A node knows this soon after a partition which members it still reaches, at any size. */
  readonly noticeMs: number;
  /** How long a node is suspended before it stops its instances, and how long those may take to stop. */
  readonly holdMs: number;
  readonly stopMs: number;
  /** How long after a member went missing its instances have certainly stopped, if its side cannot win. */
  readonly takeoverMs: number;
}

/** Hooks and busy machines need this much, however fast the probes are. */
const LEAST_NOTICE_MS = 4_000;

/** With the preset `lan`: 4 s to notice, 2.5 s to wait for the network, 1 s to stop, and a margin of 1 s. */
export function sideTimes(options: SwimOptions): SideTimes {
  const noticeMs = Math.max(LEAST_NOTICE_MS, swimNoticeMs(options));
  return { noticeMs, holdMs: (5 / 8) * noticeMs, stopMs: noticeMs / 4, takeoverMs: (17 / 8) * noticeMs };
}

/**
 * With a lease, any side can win, so a side that is not the smaller one cannot tell from its size whether it has to
 * stop. It goes on for `patienceMs` after a member went missing, and a winner that is not the larger side waits for that.
 *
 * @param here the counted members on this side
 * @param there the silent ones
 * @param decidesWithinMs how long a side waits before it asks for the lease
 */
export function leaseTimes(
  { holdMs, noticeMs, stopMs, takeoverMs }: SideTimes,
  { here, there }: { readonly here: number; readonly there: number },
  decidesWithinMs: number,
): { readonly patienceMs: number; readonly takeoverMs: number } {
  // Each of two nodes misses the other in the first round, and one of them has to go on soon.
  if (here === 1 && there === 1) {
    const stoppedMs = decidesWithinMs + holdMs + stopMs + noticeMs / 2;
    return { patienceMs: decidesWithinMs, takeoverMs: Math.max(takeoverMs, stoppedMs) };
  }
  const patienceMs = decidesWithinMs + takeoverMs + noticeMs / 8;
  return { patienceMs: here < there ? 0 : patienceMs, takeoverMs: here > there ? takeoverMs : takeoverMs + patienceMs };
}
