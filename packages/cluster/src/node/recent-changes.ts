import type { Clock } from "@rollcall/core";
import type { ClusterChange, ClusterShell, MemberStatus, Reachability } from "@rollcall/membership/internal";

/** A change that this node has seen. */
export interface RecentChange {
  /** Its age in milliseconds. */
  readonly agoMs: number;
  /** `system@host:port#id`. Undefined if `change` is `leading` and no member leads. */
  readonly node: string | undefined;
  /** The new status of the member, its new reachability, or that it leads from then on. */
  readonly change: MemberStatus | Reachability | "leading";
  /**
   * Why the member is `down` or `unreachable`. Absent if this node first saw it as down.
   *
   * - `left`: it has left gracefully
   * - `ended`: its address refused connections, or another process answered there
   * - `silent`: it stopped responding
   * - `downed`: it was downed while this node still reached it
   */
  readonly cause?: "left" | "ended" | "silent" | "downed";
}

/** The parts of a node that know why a member is gone. */
type Witnesses = Pick<ClusterShell, "detector" | "leaving"> & { readonly replacedId?: string | undefined };

const MOST = 50;

/** The latest changes of the cluster, for `explain()`: what led to the current state. */
export class RecentChanges {
  readonly #clock: Clock;
  readonly #changes: { readonly at: number; readonly change: ClusterChange; readonly cause: RecentChange["cause"] }[] =
    [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  note(change: ClusterChange, witnesses: Witnesses): void {
    if (change.kind === "membership" && change.from === change.to) return;
    this.#changes.push({ at: this.#clock.now(), change, cause: causeOf(change, witnesses) });
    if (this.#changes.length > MOST) this.#changes.shift();
  }

  /** Newest first. */
  explain(): RecentChange[] {
    const now = this.#clock.now();
    return this.#changes
      .toReversed()
      .map(({ at, change, cause }) => ({ agoMs: now - at, ...inShort(change), ...(cause && { cause }) }));
  }
}

function inShort(change: ClusterChange): Omit<RecentChange, "agoMs"> {
  if (change.kind === "leadership") return { node: change.to?.node.toString(), change: "leading" };
  const { node, reachability } = change.member;
  return { node: node.toString(), change: change.kind === "membership" ? change.to : reachability };
}

export function causeOf(change: ClusterChange, { detector, leaving, replacedId }: Witnesses): RecentChange["cause"] {
  if (change.kind === "leadership") return undefined;
  const { node, reachability } = change.member;
  const isDowning = change.kind === "membership" && change.to === "down" && change.from !== undefined;
  // Gossip can skip the status `leaving`, but not the leave message.
  if (isDowning && (change.from === "leaving" || leaving.hasLeft(node.id))) return "left";
  if (!isDowning && (change.kind === "membership" || reachability === "reachable")) return undefined;
  if (detector.hasEnded(node.id) || node.id === replacedId) return "ended";
  return reachability === "unreachable" ? "silent" : "downed";
}
