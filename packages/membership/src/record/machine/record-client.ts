import { type ClusterRecord, rebuilt } from "../cluster-record.js";
import type { Emit, RecordOutput, RegistryResponse } from "../record-io.js";
import { RESPONSE_MS, RETRY_MS } from "../record-times.js";
import { RegistryHealth, type RequestKind } from "../registry-health.js";

/**
 * How long a read of the record without a response holds up the next read, in milliseconds. After that, the next read
 * is sent beside it.
 */
const OVERTAKE_MS = RESPONSE_MS - RETRY_MS;
const MAX_OPEN_READS = 6;

export interface RecordClientContext {
  readonly emit: Emit;
  /** Where the record lies in the registry, for log messages. */
  readonly where: { readonly lease: string; readonly key: string };
  /**
   * Whether this node writes its record again if the registry has lost it. A member that is up does. Other nodes accept
   * what the registry has.
   */
  readonly restoresRecord: () => boolean;
}

interface OpenRequest {
  readonly kind: RequestKind;
  readonly sentAt: number;
  readonly write?: Write;
}

export interface Write {
  readonly before: ClusterRecord | undefined;
  readonly next: ClusterRecord;
  /** The outputs that the machine emits if this write of the record succeeds. */
  readonly afterwards: readonly RecordOutput[];
}

/** What the machine learns from one response of the registry. */
export interface News {
  /**
   * Set if the response has shown the current record: when its request was sent. The registry has held
   * `RecordClient.record` at this time or later.
   */
  readonly foundAt?: number | undefined;
  /** The write of the cluster record that the response has confirmed, if any, so that the machine can follow it up. */
  readonly written?: Write | undefined;
}

/** Decides which requests for the record go to the registry, and keeps the latest revision that this node has seen. */
export class RecordClient {
  record: ClusterRecord | undefined;
  /**
   * When the last request was sent that has found or written {@link record}. It tells how recent this node's knowledge
   * is.
   */
  readAt = -Infinity;
  /** When the last read or write was sent to the registry, whatever its outcome. It paces the reads. */
  askedAt = -Infinity;
  readonly health = new RegistryHealth();
  readonly #context: RecordClientContext;
  /** The requests to the registry that have had no response yet, by their numbers, oldest first. */
  readonly #requests = new Map<number, OpenRequest>();
  readonly #problems: { read?: string | undefined; write?: string | undefined } = {};
  #lastRequest = 0;
  /**
   * The version in the registry that the next compare-and-set expects. Undefined after a conflict or an unknown
   * outcome, until a read has found the version.
   */
  #expected: { readonly version: string | undefined } | undefined;
  #learntAt = -Infinity;
  /**
   * Open requests that were sent before this time count as lost. It moves when a request succeeds while a much older
   * read is still open. Lost requests are left to their timeouts, and new requests do not wait for them.
   */
  #lostBefore = -Infinity;
  #writableAt = -Infinity;

  constructor(context: RecordClientContext) {
    this.#context = context;
  }

  /** Why the last read or the last write of the record has failed. Undefined if neither has. */
  get problem(): string | undefined {
    return this.#problems.read ?? this.#problems.write;
  }

  /**
   * Whether the registry can be read: the last read has not failed. A failed write is no sign of a lasting outage,
   * because no other write may follow it and show the recovery.
   */
  get canRead(): boolean {
    return this.#problems.read === undefined;
  }

  /**
   * Called when all is settled, and the node has nothing to write. Forgets the last failed write and the latencies, so
   * that the next incident begins without them.
   */
  rest(): void {
    this.#problems.write = undefined;
    this.health.rest();
  }

  /**
   * Polls the cluster record: starts a read, unless the last request was sent less than `everyMs` ago. The pause can be
   * longer while requests are open or fail.
   */
  follow(everyMs: number, now: number): void {
    const pauseMs = Math.max(everyMs, this.#awaited().length > 0 ? OVERTAKE_MS : 0, this.#problems.read ? RETRY_MS : 0);
    if (this.#requests.size >= MAX_OPEN_READS || now < this.askedAt + pauseMs) return;
    this.#context.emit({ kind: "read", request: this.#open({ kind: "read", sentAt: now }) });
  }

  /**
   * Tries to replace {@link record} in the registry by compare-and-set. Reads instead if the version is unknown, and
   * does nothing while another write is open. So the caller has to decide again later.
   */
  write(next: ClusterRecord, now: number, afterwards: readonly RecordOutput[] = []): void {
    const expected = this.#expected;
    if (this.#awaited().some(({ kind }) => kind === "write") || now < this.#writableAt) return;
    if (expected === undefined) {
      this.follow(0, now);
      return;
    }
    this.#expected = undefined;
    const request = this.#open({ kind: "write", sentAt: now, write: { before: this.record, next, afterwards } });
    this.#context.emit({ kind: "write", request, record: next, ...expected });
  }

  /**
   * Adopts a revision of the record that a member has sent, if it is newer than {@link record}.
   *
   * @returns whether it was newer
   */
  learn(record: ClusterRecord, now: number): boolean {
    const isNewer = record.revision > (this.record?.revision ?? 0);
    if (isNewer) this.#adopt(record, undefined, now);
    return isNewer;
  }

  respond(response: RegistryResponse, now: number): News {
    const request = this.#requests.get(response.request);
    if (request === undefined) return {};
    this.#requests.delete(response.request);
    if (response.kind === "failed") {
      this.#failed(request, response, now);
      return {};
    }
    this.#succeeded(request, now);
    const { sentAt, write } = request;
    const { version } = response;
    const written = version === undefined ? undefined : write;
    const found = response.kind === "read" ? response.record : written?.next;
    const isCurrent =
      response.kind === "read"
        ? this.#isCurrent(found, version, sentAt, now)
        : found !== undefined && found.revision >= (this.record?.revision ?? 0);
    if (!isCurrent) return { written };
    this.#adopt(found, { version }, now);
    this.readAt = Math.max(this.readAt, sentAt);
    return { foundAt: sentAt, written };
  }

  #open(request: OpenRequest): number {
    this.askedAt = request.sentAt;
    this.#requests.set(++this.#lastRequest, request);
    return this.#lastRequest;
  }

  #awaited(): OpenRequest[] {
    return [...this.#requests.values()].filter(({ sentAt }) => sentAt >= this.#lostBefore);
  }

  /**
   * Whether the result of a read replaces {@link record}. If the registry has lost that record and this node is up,
   * writes it again.
   */
  #isCurrent(found: ClusterRecord | undefined, version: string | undefined, sentAt: number, now: number): boolean {
    const { emit, restoresRecord, where } = this.#context;
    const known = this.record;
    const isOlder = known !== undefined && (found?.revision ?? 0) < known.revision;
    // Ignore an older revision if the read was sent before this node learnt of the newer one. The read was only
    // overtaken, and the registry has lost nothing.
    if (isOlder && sentAt <= this.#learntAt) return false;
    const isDamaged = version !== undefined && found === undefined;
    const what = `the member list in the registry ${isDamaged ? "is damaged" : found ? "has gone back" : "has vanished"}`;
    const warning = (message: string) => ({ kind: "log", level: "warn", details: where, message }) as const;
    if (isOlder && restoresRecord()) {
      this.#expected = { version };
      const causes = version === undefined ? "a restore, or for members that use a second registry" : "a restore";
      this.write(rebuilt(known, {}), now, [warning(`${what}, so this node has written it again. Look for ${causes}`)]);
      return false;
    }
    if (isDamaged && this.readAt === -Infinity) emit(warning(`${what}, and the cluster will replace it`));
    return true;
  }

  #adopt(record: ClusterRecord | undefined, expected: { version: string | undefined } | undefined, now: number): void {
    if (record?.revision !== this.record?.revision) this.#learntAt = now;
    this.record = record;
    this.#expected = expected;
  }

  #succeeded({ kind, sentAt }: OpenRequest, now: number): void {
    if (this.#awaited().some((other) => other.kind === "read" && other.sentAt <= sentAt - OVERTAKE_MS)) {
      this.#lostBefore = sentAt;
      this.health.failed(sentAt);
    }
    this.#problems[kind] = undefined;
    if (sentAt >= this.#lostBefore) this.health.succeeded(kind, sentAt, now);
  }

  #failed({ kind, sentAt }: OpenRequest, { err, problem }: { err?: unknown; problem: string }, now: number): void {
    const { emit, where } = this.#context;
    // Ignore this failure if a later request has already succeeded.
    if (sentAt < (kind === "write" ? this.#lostBefore : this.readAt)) return;
    // Log only the first failure of an outage, because an outage can last for hours.
    if (this.problem === undefined) {
      const details = { ...where, request: kind, err };
      emit({ kind: "log", level: "warn", details, message: "cannot use the member list in the registry" });
    }
    this.#problems[kind] = problem;
    this.health.failed(sentAt);
    if (kind === "write") this.#writableAt = now + RETRY_MS;
  }
}
