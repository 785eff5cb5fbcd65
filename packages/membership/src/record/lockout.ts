import { type ClusterRecord, revised } from "./cluster-record.js";
import type { OwnSide } from "./own-side.js";

/** How long a node is listed without joining before the leader records it as locked out, in milliseconds. */
const JOIN_WITHIN_MS = 3_000;
/** How long a node that could not reach the cluster leaves the registry to it after it has gone, in milliseconds. */
const UNREACHED_WAIT_MS = 120_000;
const KEPT_IDS = 256;

/**
 * Keeps a process that could not join the cluster from taking its place during a restart. Only the cluster can tell: for
 * the process, a cluster behind a firewall looks like one that has crashed.
 */
export class Lockout {
  readonly #side: OwnSide;
  readonly #wasRefused: () => boolean;
  /** Since when each node id has been listed. */
  #listed = new Map<string, number>();
  #clusterSeenAt: number | undefined;

  /** @param wasRefused whether a handshake of this node has failed for its secret, its certificate or an admission hook */
  constructor(side: OwnSide, wasRefused: () => boolean) {
    this.#side = side;
    this.#wasRefused = wasRefused;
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
    const due = this.#unrecorded(record).flatMap(([id, since]) => (now >= since + JOIN_WITHIN_MS ? id : []));
    return due.length === 0 ? undefined : revised(record, { lockedOut: [...this.#kept(record), ...due] });
  }

  /** Why this node must not form a cluster. */
  obstacle(record: ClusterRecord | undefined, now: number): string | undefined {
    if (record?.lockedOut === undefined || record.members.some(({ id }) => this.#side.has(id))) return undefined;
    const { lockedOut } = record;
    // A process that has started since could form the cluster by itself.
    if (!this.#side.present.every(({ node }) => lockedOut.includes(node.id))) return undefined;
    const advice = "If that cluster has been stopped for good, restart this process";
    if (this.#wasRefused()) return `the cluster has refused this process, so it does not take its place. ${advice}`;
    if (this.#clusterSeenAt === undefined || record.members.some(({ id }) => this.#listed.has(id))) {
      this.#clusterSeenAt = now;
    }
    if (now >= this.#clusterSeenAt + UNREACHED_WAIT_MS) return undefined;
    const seconds = UNREACHED_WAIT_MS / 1_000;
    return `this process could not join the cluster, and takes its place only ${seconds} s after it has gone. ${advice}`;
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
