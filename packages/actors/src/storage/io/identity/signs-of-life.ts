import type { ListedNode } from "@rollcall/core/backend";

/**
 * The margin when the expiries of a node's registration in two listings are compared. It allows for rounding, and for
 * the clock of the server. In milliseconds.
 */
const TOLERANCE_MS = 250;

/** A listing of the registered nodes. The server has read them at some time between `sentAt` and `receivedAt`. */
export interface TimedListing {
  readonly nodes: readonly ListedNode[];
  readonly sentAt: number;
  readonly receivedAt: number;
}

/**
 * Whether a service is running: one of its nodes has registered, renewed or withdrawn between two listings. One listing
 * proves nothing, because a node that was killed stays listed until its registration expires.
 */
export function hasActed(service: string, earlier: TimedListing, later: TimedListing): boolean {
  const remainingIn = ({ nodes }: TimedListing) =>
    new Map(nodes.filter((node) => node.service === service).map(({ id, remainingMs }) => [id, remainingMs]));
  const [before, after] = [remainingIn(earlier), remainingIn(later)];
  const isRenewed = ([id, ms]: [string, number]) =>
    later.sentAt + ms > earlier.receivedAt + (before.get(id) ?? -Infinity) + TOLERANCE_MS;
  const isWithdrawn = ([id, ms]: [string, number]) =>
    !after.has(id) && later.receivedAt + TOLERANCE_MS < earlier.sentAt + ms;
  return [...after].some(isRenewed) || [...before].some(isWithdrawn);
}
