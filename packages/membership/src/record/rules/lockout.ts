import { type ClusterRecord, type RecordedMember, revised } from "../cluster-record.js";
import type { OwnSide } from "../own-side.js";
import type { RecordView } from "../record-io.js";

/** How long a node is listed without joining before the leader records it as locked out, in milliseconds. */
const JOIN_WITHIN_MS = 3_000;
/** How long a node that could not join the cluster waits for its return, in milliseconds. */
const RETURN_WITHIN_MS = 120_000;
const KEPT_IDS = 256;

/** Whether the program has set a secret or TLS. `optional` during a transition. */
export type OwnCredentials = "required" | "optional" | "none";

export interface LockoutContext {
  readonly side: OwnSide;
  readonly own: RecordedMember;
  readonly credentials: OwnCredentials;
  readonly view: RecordView;
}

/**
 * Keeps a process that could not join the cluster from taking its place during a restart. Only the cluster can tell: for
 * the process, a cluster behind a firewall looks like one that has crashed.
 */
export class Lockout {
  /** Whether this node was refused by a cluster that has gone for good. Its supervisor can start a new process. */
  hasToEnd = false;
  readonly #context: LockoutContext;
  readonly #side: OwnSide;
  /** Since when each node id has been listed. */
  #listed = new Map<string, number>();
  #clusterSeenAt: number | undefined;

  constructor(context: LockoutContext) {
    this.#context = context;
    this.#side = context.side;
  }

  listed(nodeIds: readonly string[], now: number): void {
    this.#listed = new Map(nodeIds.map((id) => [id, this.#listed.get(id) ?? now]));
  }

  /** When the leader has to record the next node. */
  dueAt(record: ClusterRecord | undefined): number {
    return Math.min(...this.#unrecorded(record).map(([, since]) => since + JOIN_WITHIN_MS));
  }

  /** @returns what the leader has to write */
  next(record: ClusterRecord, now: number): ClusterRecord | undefined {
    const isGuarded = this.#context.credentials === "required";
    if (isGuarded !== (record.isGuarded === true)) return revised(record, { isGuarded });
    const due = this.#unrecorded(record).flatMap(([id, since]) => (now >= since + JOIN_WITHIN_MS ? id : []));
    return due.length === 0 ? undefined : revised(record, { lockedOut: [...this.#kept(record), ...due] });
  }

  /** Why this node must not form a cluster. */
  obstacle(record: ClusterRecord | undefined, now: number): string | undefined {
    const { credentials, own, view } = this.#context;
    if (record === undefined || record.members.some(({ id }) => this.#side.has(id))) return undefined;
    // A process that has started since could form the cluster by itself.
    const isLockedOut = this.#side.present.every(({ node }) => record.lockedOut?.includes(node.id));
    const isNeighbour = () => record.members.some(({ places }) => places.some((place) => own.places.includes(place)));
    const lacksCredentials = record.isGuarded === true && credentials === "none" && !isNeighbour();
    if (!isLockedOut && !lacksCredentials) return undefined;
    if (this.#clusterSeenAt === undefined || record.members.some(({ id }) => this.#listed.has(id))) {
      this.#clusterSeenAt = now;
    }
    const isOver = now >= this.#clusterSeenAt + RETURN_WITHIN_MS;
    const remedy = lacksCredentials ? "restart this process with ROLLCALL_TRANSITION=secret" : "restart this process";
    const when = `${RETURN_WITHIN_MS / 1_000} s after that has gone. If that cluster has been stopped for good, ${remedy}`;
    if (isLockedOut && view.wasRefused) {
      this.hasToEnd = isOver;
      return `the cluster has refused this process, which does not take its place, and ends ${when}`;
    }
    const why = lacksCredentials ? "lacks the secret or TLS of the cluster" : "could not join the cluster";
    return isOver ? undefined : `this process ${why}, and takes its place only ${when}`;
  }

  #kept(record: ClusterRecord | undefined): string[] {
    const all = record?.lockedOut ?? [];
    // A laptop that sleeps is not listed, so ids are dropped only to make room.
    return all.filter((id, at) => this.#listed.has(id) || at >= all.length - KEPT_IDS / 8);
  }

  #unrecorded(record: ClusterRecord | undefined): [id: string, since: number][] {
    const kept = this.#kept(record);
    const known = new Set([...kept, ...(record?.tombstones ?? [])]);
    const isOutside = (id: string) => this.#side.table.get(id) === undefined && !this.#side.isGone(id);
    return [...this.#listed].filter(([id]) => isOutside(id) && !known.has(id)).slice(0, KEPT_IDS - kept.length);
  }
}
