import { type Clock, systemClock } from "@rollcall/core";
import { describeThrown } from "@rollcall/core/internal";
import type { VersionedValues } from "@rollcall/core/lease";
import { type Logger, quietLogger } from "@rollcall/membership/internal";

/** The round trip is the shortest of the last reads. The first reads of a node can include a login, so it needs several. */
const READS = { least: 3, most: 8 };
/** From this round trip on, the longest chains of requests, such as a takeover, come near their timeouts. In milliseconds. */
const DISTANT_MS = 50;
/** A backend that has left the reads without a response for this long has another problem than its distance. */
const SILENT_MS = 2_000;
/** A node that has made no read for this long knows nothing current of its backend. Not all nodes read regularly. */
const CURRENT_MS = 10_000;

/** How the backend responds to the reads of the cluster record. All times are in milliseconds. */
export interface BackendResponses {
  /**
   * How far the backend is: the shortest of this node's last eight reads. Absent until the backend has responded a few
   * times, while it fails, and if the node reads no record.
   */
  readonly roundTripMs?: number;
  /** The age of `roundTripMs`. Absent while the node reads regularly. */
  readonly measuredAgoMs?: number;
  /** For how long reads have failed, or had no response. Absent during the first two seconds of that. */
  readonly failingForMs?: number;
  /** The last time that the backend was failing, if it has responded since. */
  readonly lastOutage?: { readonly beganAgoMs: number; readonly endedAgoMs: number };
}

type Details = Partial<Record<"backend" | "code" | "err" | "problem", unknown>>;

/**
 * Measures how far the backend is, by the reads of the cluster record and the access record, which a node makes anyway.
 * Each of them is one request. An adapter cannot tell a distant server from a silent one, so this class also adds the
 * distance to the warnings of timeouts.
 */
export class RoundTrip {
  readonly #backend: string;
  readonly #durationsMs: number[] = [];
  #clock: Clock = systemClock;
  #logger: Logger = quietLogger;
  /** When the first read after the last response was sent. */
  #awaitedSince = Infinity;
  /** When the last read ended, and how many are in flight. */
  #activeAt = -Infinity;
  #reads = 0;
  #respondedAt = -Infinity;
  #lastOutage: { readonly beganAt: number; readonly endedAt: number } | undefined;
  /** Whether the node has warned of a timeout before it knew the round trip. */
  #owesCause = false;

  constructor(backend: string) {
    this.#backend = backend;
  }

  /** In milliseconds. Undefined until the backend has responded a few times. */
  get ms(): number | undefined {
    return this.#durationsMs.length < READS.least ? undefined : Math.round(100 * Math.min(...this.#durationsMs)) / 100;
  }

  /** What `explain()` says of the backend's responses. */
  explain(): BackendResponses {
    const { ms } = this;
    const now = this.#clock.now();
    const outage = this.#lastOutage;
    const isCurrent = this.#reads > 0 || now < this.#activeAt + CURRENT_MS;
    if (isCurrent && this.#isSilent) return { failingForMs: Math.round(now - this.#awaitedSince) };
    return {
      ...(ms !== undefined && { roundTripMs: ms }),
      ...(ms !== undefined && !isCurrent && { measuredAgoMs: Math.round(now - this.#respondedAt) }),
      ...(outage && {
        lastOutage: { beganAgoMs: Math.round(now - outage.beganAt), endedAgoMs: Math.round(now - outage.endedAt) },
      }),
    };
  }

  /** Returns the same values, and measures their reads. */
  measuring(values: VersionedValues): VersionedValues {
    return {
      read: async (key, request) => {
        const sentAt = this.#clock.now();
        this.#awaitedSince = Math.min(this.#awaitedSince, sentAt);
        this.#reads++;
        try {
          const found = await values.read(key, request);
          this.#responded(this.#clock.now() - sentAt);
          return found;
        } finally {
          this.#reads--;
          this.#activeAt = this.#clock.now();
        }
      },
      replace: (key, value, request) => values.replace(key, value, request),
    };
  }

  /** Returns the logger for the parts of the node. From now on, reads are measured with the node's clock. */
  around(logger: Logger, clock: Clock): Logger {
    [this.#logger, this.#clock] = [logger, clock];
    const warn: Logger["warn"] = (details, message) => {
      const isTimeout = this.#isTimeout(Object(details), message);
      this.#owesCause ||= isTimeout && this.ms === undefined;
      const distance = isTimeout ? this.#describe() : undefined;
      logger.warn(distance === undefined ? details : { ...details, distance }, message);
    };
    return { ...logger, warn };
  }

  get #isSilent(): boolean {
    return this.#clock.now() > this.#awaitedSince + (this.ms ?? 0) + SILENT_MS;
  }

  #responded(durationMs: number): void {
    this.#respondedAt = this.#clock.now();
    if (this.#isSilent) this.#lastOutage = { beganAt: this.#awaitedSince, endedAt: this.#respondedAt };
    this.#awaitedSince = Infinity;
    if (this.#durationsMs.push(durationMs) > READS.most) this.#durationsMs.shift();
    // Wait for all reads, because those of a starting node may have waited for a connection or a table.
    if (!this.#owesCause || this.#durationsMs.length < READS.most) return;
    this.#owesCause = false;
    const distance = this.#describe();
    const message = "the distance of the backend may have caused the timeouts of the start";
    if (distance !== undefined) this.#logger.warn({ backend: this.#backend, distance }, message);
  }

  #isTimeout({ backend, code, err, problem }: Details, message: string): boolean {
    if ((code ?? Object(err).code) !== "TIMED_OUT") return false;
    return backend === this.#backend || describeThrown(err ?? problem ?? message).includes(this.#backend);
  }

  /** Undefined unless the distance is a likely cause of timeouts. */
  #describe(): string | undefined {
    const { ms = 0 } = this;
    if (ms < DISTANT_MS || this.#isSilent) return undefined;
    return `the backend responds, but a request takes ${Math.round(ms)} ms, and some steps need dozens in a row. Run the nodes in its region`;
  }
}
