import { type Clock, describeThrown, detached } from "@rollcall/core";
import { withoutSecrets } from "@rollcall/core/internal";
import type { VersionedValue, VersionedValues } from "@rollcall/core/lease";
import type { LeaseCaller } from "../lease/guarded-calls.js";
import { type ClusterRecord, formatRecord, parseRecord, rebuilt } from "./cluster-record.js";
import { RegistryHealth, type RequestKind } from "./registry-health.js";

/** A read without a response does not hold up the next one for longer than this, in milliseconds. */
const OVERTAKE_MS = 700;
const MAX_OPEN_READS = 6;
/** The pause after a write has failed, in milliseconds. */
const RETRY_MS = 250;

export interface RecordClientContext extends LeaseCaller {
  readonly values: VersionedValues;
  readonly key: string;
  /** Whether this node writes its record again if the registry has lost it. Otherwise it forgets the record. */
  readonly insists: () => boolean;
  /** @param sentAt the registry has held the record at this time or later. Undefined if a member has sent it */
  readonly onRecord: (record: ClusterRecord | undefined, sentAt: number | undefined) => void;
  /** Called after each request. */
  readonly onSettled: () => void;
}

/** Reads and writes the cluster record, and keeps the latest revision that this node has seen. */
export class RecordClient {
  record: ClusterRecord | undefined;
  /** When the last request was sent that has found or written {@link record}. */
  readAt = -Infinity;
  readonly health = new RegistryHealth();
  readonly #context: RecordClientContext;
  readonly #clock: Clock;
  /** The requests without a response, oldest first. */
  readonly #requests = new Map<AbortController, { readonly kind: RequestKind; readonly sentAt: number }>();
  readonly #problems: { read?: string | undefined; write?: string | undefined } = {};
  /** What the next write expects. Undefined until a read has settled a conflict or an unknown outcome. */
  #expected: { readonly version: string | undefined } | undefined;
  #learntAt = -Infinity;
  #askedAt = -Infinity;
  /** Open requests that were sent before this time count as lost. They are left to their timeouts. */
  #lostBefore = -Infinity;
  #writableAt = -Infinity;
  #isStopped = false;

  constructor(context: RecordClientContext) {
    this.#context = context;
    this.#clock = context.clock;
  }

  /** Why the last read or the last write has failed. */
  get problem(): string | undefined {
    return this.#problems.read ?? this.#problems.write;
  }

  /** The node needs nothing of the registry. The next incident begins without the faults of this one. */
  rest(): void {
    this.#problems.read = this.#problems.write = undefined;
    this.health.rest();
  }

  /** Starts a read, unless the last request was sent less than `everyMs` ago. */
  follow(everyMs: number): void {
    const { key, values } = this.#context;
    const open = this.#requests.size;
    const pauseMs = Math.max(everyMs, this.#awaited().length > 0 ? OVERTAKE_MS : 0, this.#problems.read ? RETRY_MS : 0);
    if (open >= MAX_OPEN_READS || this.#clock.now() < this.#askedAt + pauseMs) return;
    void this.#request("read", async (signal, sentAt) => {
      const stored = await values.read(key, { signal });
      if (!signal.aborted) this.#found(stored, sentAt);
    });
  }

  /** Tries to replace {@link record}. Reads instead if the version is unknown, so the caller has to decide again. */
  write(next: ClusterRecord, onWritten?: () => void): void {
    const { key, values } = this.#context;
    const expected = this.#expected;
    if (this.#awaited().some(({ kind }) => kind === "write") || this.#clock.now() < this.#writableAt) return;
    if (expected === undefined) {
      this.follow(0);
      return;
    }
    this.#expected = undefined;
    void this.#request("write", async (signal, sentAt) => {
      const version = await values.replace(key, formatRecord(next), { ...expected, signal });
      if (version === undefined || signal.aborted) return;
      if (next.revision >= (this.record?.revision ?? 0)) this.#adopt(next, { version }, sentAt);
      onWritten?.();
    });
  }

  /** A member has sent a revision that it has written. */
  learn(record: ClusterRecord): void {
    if (record.revision > (this.record?.revision ?? 0)) this.#adopt(record, undefined, undefined);
  }

  stop(): void {
    this.#isStopped = true;
    for (const request of this.#requests.keys()) request.abort();
  }

  #awaited(): { readonly kind: RequestKind; readonly sentAt: number }[] {
    return [...this.#requests.values()].filter(({ sentAt }) => sentAt >= this.#lostBefore);
  }

  #found(stored: VersionedValue | undefined, sentAt: number): void {
    const { insists, key, lease, logger } = this.#context;
    const known = this.record;
    const found = stored && parseRecord(stored.value);
    const expected = { version: stored?.version };
    const isOlder = known !== undefined && (found?.revision ?? 0) < known.revision;
    // A later request was faster.
    if (isOlder && sentAt <= this.#learntAt) return;
    const isDamaged = stored !== undefined && found === undefined;
    const what = `the cluster record ${isDamaged ? "is damaged" : found ? "has gone back" : "has vanished"}`;
    const details = { lease: lease.name, key };
    if (isOlder && insists()) {
      this.#expected = expected;
      this.write(rebuilt(known, {}), () =>
        logger.warn(details, `${what}, so this node has written it again. Look for a restore`),
      );
      return;
    }
    if (isDamaged && this.readAt === -Infinity) logger.warn(details, `${what}, and the cluster will replace it`);
    this.#adopt(found, expected, sentAt);
  }

  #adopt(
    record: ClusterRecord | undefined,
    expected: { version: string | undefined } | undefined,
    sentAt: number | undefined,
  ): void {
    if (record?.revision !== this.record?.revision) this.#learntAt = this.#clock.now();
    this.record = record;
    this.#expected = expected;
    this.readAt = Math.max(this.readAt, sentAt ?? -Infinity);
    this.#context.onRecord(record, sentAt);
  }

  async #request(kind: RequestKind, send: (signal: AbortSignal, sentAt: number) => Promise<void>): Promise<void> {
    const { key, lease, logger, onSettled } = this.#context;
    const request = new AbortController();
    const { signal } = request;
    const sentAt = this.#clock.now();
    this.#askedAt = sentAt;
    this.#requests.set(request, { kind, sentAt });
    // The program may have written the lease without `defineLease`, which has a shorter timeout.
    const timer = this.#clock.schedule(lease.ttlMs, () => request.abort(new Error(`${lease.name} did not respond`)));
    try {
      await new Promise((resolve, reject) => {
        signal.addEventListener("abort", () => reject(signal.reason));
        detached(() => send(signal, sentAt)).then(resolve, reject);
      });
      if (this.#awaited().some((other) => other.kind === "read" && other.sentAt <= sentAt - OVERTAKE_MS)) {
        this.#lostBefore = sentAt;
        this.health.failed(sentAt);
      }
      this.#problems[kind] = undefined;
      if (sentAt >= this.#lostBefore) this.health.succeeded(kind, sentAt, this.#clock.now());
    } catch (err) {
      if (!this.#isStopped && sentAt >= (kind === "write" ? this.#lostBefore : this.readAt)) {
        // Once for each outage, which can last for hours.
        if (this.problem === undefined)
          logger.warn({ lease: lease.name, key, request: kind, err }, "cannot use the cluster record");
        this.#problems[kind] = withoutSecrets(describeThrown(err)).replace(/\.$/, "");
        this.health.failed(sentAt);
        if (kind === "write") this.#writableAt = this.#clock.now() + RETRY_MS;
      }
    }
    timer.cancel();
    this.#requests.delete(request);
    onSettled();
  }
}
