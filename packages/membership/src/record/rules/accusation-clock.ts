import type { ClusterRecord } from "../cluster-record.js";
import { removableAt } from "../one-instance.js";
import { POLL_MS, RESPONSE_MS, type RecordTimes } from "../record-times.js";
import type { RegistryHealth } from "../registry-health.js";

/**
 * How many requests to the registry a node needs to object to its removal, after another node has accused it of being
 * missing: a read that has just missed the accusation, another read and a write. The accuser allows time for them.
 */
const OBJECTION_REQUESTS = 3;
/**
 * A node that accuses missing members in the record has to repeat that regularly. When it has missed so many
 * repetitions, its accusation counts as abandoned, and other nodes may replace it.
 */
const MISSED_BEATS = 2.5;

/**
 * What a node knows of a missing member that it has accused in the cluster record, to compute when it may remove that
 * member.
 */
export interface Suspect {
  readonly id: string;
  readonly missingSince: number;
  readonly hasEnded: boolean;
  readonly isByMinority: boolean;
  /**
   * When the accuser last missed most members. The accused may then be in a majority, which runs its instances for
   * longer, so the removal has to wait longer too.
   */
  readonly missedMostAt: number;
}

/**
 * When this node first saw the accusation of one node in the record. The waits before that node's removal count from
 * then.
 */
interface SeenAccusation {
  readonly revision: number;
  readonly at: number;
  /**
   * The start of the time without any accusation that came before this accusation. If that time was long, the node can
   * be removed sooner (`one-instance.ts`, step 4).
   */
  readonly calmSince: number;
  /**
   * `RegistryHealth.failedMs` when the accusation was first seen. Later failures of the registry delay the removal,
   * because the accused node could not object meanwhile.
   */
  readonly failedMs: number;
}

/**
 * Measures on this node's own clock how long the cluster record has named members as missing (an accusation), and when
 * an accused node may be removed.
 */
export class AccusationClock {
  readonly #times: RecordTimes;
  readonly #registry: RegistryHealth;
  #seen = new Map<string, SeenAccusation>();
  #objectors = new Set<string>();
  #beat = { revision: 0, at: 0, everyMs: 0 };
  #calm: { readonly disputes: number; readonly revision: number; readonly since: number } | undefined;

  constructor(times: RecordTimes, registry: RegistryHealth) {
    this.#times = times;
    this.#registry = registry;
  }

  /** When the accuser has to repeat its accusation, so that other nodes do not take it for abandoned. */
  get nextBeatAt(): number {
    return this.#beat.at + Math.min(this.beatMs, this.#beat.everyMs);
  }

  /**
   * Whether the accuser has stopped repeating its accusation, so that another node may replace it. The accuser has then
   * ended, or has lost the registry while this node has reached it.
   */
  get isAbandoned(): boolean {
    const { askedAt, worksSince } = this.#registry;
    return askedAt > Math.max(this.#beat.at, worksSince) + MISSED_BEATS * Math.max(this.beatMs, this.#beat.everyMs);
  }

  /**
   * Notes the accusation in a record that this node has seen, and starts the wait before the removal of each newly
   * accused node.
   *
   * @returns the ids of the nodes that are newly accused
   */
  note({ accusation, disputes, revision }: ClusterRecord, now: number): string[] {
    const before = this.#seen;
    const calm = this.#calm;
    const { failedMs } = this.#registry;
    this.#seen = new Map();
    this.#objectors = new Set(accusation?.objectors);
    if (accusation === undefined) {
      this.#calm = { disputes, revision, since: calm?.disputes === disputes ? calm.since : now };
      return [];
    }
    if (accusation.beat !== this.#beat.revision)
      this.#beat = { revision: accusation.beat, at: now, everyMs: accusation.beatMs };
    for (const [id, since] of Object.entries(accusation.accused)) {
      const known = before.get(id);
      const calmSince = since - 1 === calm?.revision ? calm.since : now;
      this.#seen.set(id, known?.revision === since ? known : { revision: since, at: now, calmSince, failedMs });
    }
    return [...this.#seen].flatMap(([id, seen]) => (before.get(id) === seen ? [] : id));
  }

  /**
   * Whether an accused node counts as ended: it refuses connections, and has not shown in the record that it runs
   * (objected). Its removal then does not wait for its instances to stop.
   */
  isEnded({ hasEnded, id }: Pick<Suspect, "hasEnded" | "id">): boolean {
    return hasEnded && !this.#objectors.has(id);
  }

  /**
   * From when an accused node can be expected to have read its accusation, so that its time to object to its removal
   * counts. This is when this node first saw the accusation, plus the time for which the registry has failed since,
   * plus room for the requests of an objection. Infinite if the node is not accused, or while the registry fails.
   */
  readableAt(nodeId: string): number {
    const { failedMs, latencyMs, worksSince } = this.#registry;
    const seen = this.#seen.get(nodeId);
    if (seen === undefined || worksSince === Infinity) return Infinity;
    return seen.at + failedMs - seen.failedMs + OBJECTION_REQUESTS * latencyMs;
  }

  /**
   * From when an accused node may be removed from the record. Infinite if it is not accused, or while the registry
   * fails.
   */
  dueAt(suspect: Suspect): number {
    const { id, isByMinority, missingSince } = suspect;
    const { confirmedMs, patienceMs } = this.#times;
    const seen = this.#seen.get(id);
    if (seen === undefined) return Infinity;
    const readableAt = this.readableAt(id);
    // Remove no node right after an outage of the registry. The accused may notice later that the registry is back, and
    // the network may have come back with it.
    const earliest = this.#registry.worksSince + RESPONSE_MS;
    // A node that seems to have ended gets only a short time to object to its removal. If it runs after all, it has
    // lost most of its connections, and so reads the record very often. If the accuser is in a minority, the accused
    // may still have most of its connections and read less often, so it gets longer.
    if (this.isEnded(suspect)) return Math.max(earliest, readableAt + POLL_MS + (isByMinority ? RESPONSE_MS : 0));
    const stoppedAt = removableAt(this.#times, { ...suspect, accusedAt: seen.at, calmSince: seen.calmSince });
    // Wait twice as long if a minority wants to remove a node that has shown in the record that it runs. If most nodes
    // run and no side is larger, the whole network has failed, and removing them would gain little.
    const patientUntil = missingSince + patienceMs * (isByMinority && this.#objectors.has(id) ? 2 : 1);
    const objectedAt = readableAt + (isByMinority ? confirmedMs : RESPONSE_MS);
    return Math.max(stoppedAt, patientUntil, objectedAt, earliest);
  }

  /**
   * The time between two repetitions of this node's accusation, in milliseconds. It grows with the latency of the
   * registry: an accused node's write that shows that it runs (its objection) has to fit between two repetitions, or
   * its compare-and-set would always fail.
   */
  get beatMs(): number {
    return Math.ceil(RESPONSE_MS + 2 * OBJECTION_REQUESTS * this.#registry.usualLatencyMs);
  }
}
