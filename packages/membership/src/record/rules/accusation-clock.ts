import type { ClusterRecord } from "../cluster-record.js";
import { removableAt } from "../one-instance.js";
import { POLL_MS, RESPONSE_MS, type RecordTimes } from "../record-times.js";
import type { RegistryHealth } from "../registry-health.js";

/** An objection takes a read that has just missed the accusation, another read and a write. */
const OBJECTION_REQUESTS = 3;
/** After how many missed repetitions other nodes replace an accusation. */
const MISSED_BEATS = 2.5;

/** What the accuser knows of an accused node. */
export interface Suspect {
  readonly id: string;
  readonly missingSince: number;
  readonly hasEnded: boolean;
  readonly isByMinority: boolean;
  /** See `ViewOfAccuser`. */
  readonly missedMostAt: number;
}

/** When this node first saw that a node is accused. */
interface SeenAccusation {
  readonly revision: number;
  readonly at: number;
  /** Since when the record had held no accusation before this one. */
  readonly calmSince: number;
  /** `RegistryHealth.failedMs` at that time. */
  readonly failedMs: number;
}

/** Measures on this node's own clock how long an accusation has stood, and when an accused node may be removed. */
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

  /** When the accuser has to repeat its accusation. */
  get nextBeatAt(): number {
    return this.#beat.at + Math.min(this.beatMs, this.#beat.everyMs);
  }

  /** Whether the accuser has ended, or has lost the registry while this node has had it. */
  get isAbandoned(): boolean {
    const { askedAt, worksSince } = this.#registry;
    return askedAt > Math.max(this.#beat.at, worksSince) + MISSED_BEATS * Math.max(this.beatMs, this.#beat.everyMs);
  }

  /** @returns the nodes that are newly accused */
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

  /** Whether a node counts as ended, so that nothing waits for it to stop. */
  isEnded({ hasEnded, id }: Pick<Suspect, "hasEnded" | "id">): boolean {
    return hasEnded && !this.#objectors.has(id);
  }

  /**
   * When the time of an accused node to object has begun. That time stands still while the registry fails, and leaves room
   * for the requests of an objection. Infinite if the node is not accused, or while the registry fails.
   */
  readableAt(nodeId: string): number {
    const { failedMs, latencyMs, worksSince } = this.#registry;
    const seen = this.#seen.get(nodeId);
    if (seen === undefined || worksSince === Infinity) return Infinity;
    return seen.at + failedMs - seen.failedMs + OBJECTION_REQUESTS * latencyMs;
  }

  /** From when the node may be removed. Infinite if it is not accused, or while the registry fails. */
  dueAt(suspect: Suspect): number {
    const { id, isByMinority, missingSince } = suspect;
    const { confirmedMs, patienceMs } = this.#times;
    const seen = this.#seen.get(id);
    if (seen === undefined) return Infinity;
    const readableAt = this.readableAt(id);
    // After an outage, the node may notice later that the registry is back. The network may have come back with it.
    const earliest = this.#registry.worksSince + RESPONSE_MS;
    // A node that has lost most connections reads the record very often. A majority has not, so it needs longer.
    if (this.isEnded(suspect)) return Math.max(earliest, readableAt + POLL_MS + (isByMinority ? RESPONSE_MS : 0));
    const stoppedAt = removableAt(this.#times, { ...suspect, accusedAt: seen.at, calmSince: seen.calmSince });
    // If most nodes run and no side is larger, the whole network has failed. Removing them would gain little.
    const patientUntil = missingSince + patienceMs * (isByMinority && this.#objectors.has(id) ? 2 : 1);
    const objectedAt = readableAt + (isByMinority ? confirmedMs : RESPONSE_MS);
    return Math.max(stoppedAt, patientUntil, objectedAt, earliest);
  }

  /** An objection has to fit between two beats, or its compare-and-set would always fail. */
  get beatMs(): number {
    return Math.ceil(RESPONSE_MS + 2 * OBJECTION_REQUESTS * this.#registry.usualLatencyMs);
  }
}
