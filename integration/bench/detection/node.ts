/** One process of a mesh, in a child process. */

import { monotonicMs } from "../lib/clock.ts";
import type { Kind, Observer } from "./candidate.ts";

const wholeMesh = Promise.withResolvers<void>();
const awaitedLosses = new Map<number, (at: number) => void>();
let downed = 0;

/** Listens, and connects to the ports of the contacts. @returns its own port */
export async function start(kind: Kind, contacts: readonly number[], size: number): Promise<number> {
  const observer: Observer = {
    whole: wholeMesh.resolve,
    lost: (port) => awaitedLosses.get(port)?.(monotonicMs()),
    downed: () => downed++,
  };
  if (kind === "floor") return (await import("./floor.ts")).start(contacts, size, observer);
  return (await import("./rollcall.ts")).start(kind, contacts, size, observer);
}

export function whole(): Promise<void> {
  return wholeMesh.promise;
}

/** @returns the time on the machine's monotonic clock at which the process on this port is lost next */
export function nextLoss(port: number): Promise<number> {
  return new Promise((resolve) => awaitedLosses.set(port, resolve));
}

/** Blocks the event loop. */
export function stall(ms: number): void {
  const end = performance.now() + ms;
  while (performance.now() < end);
}

export function downedMembers(): number {
  return downed;
}
