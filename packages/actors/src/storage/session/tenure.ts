import { DeadlineTimer, detached, PauseDetector } from "@rollcall/core/internal";
import type { StoredRecord } from "@rollcall/core/store";
import { isLiving } from "@rollcall/membership/internal";
import type { ActorRuntimeContext } from "../../kernel/index.js";
import { patienceOf } from "../io/outage.js";
import { RENEW_MS, TRUST_MS, trustedUntil } from "./one-writer.js";
import type { EndedTerm, Records, TenureRecord } from "./tenure-records.js";
import { Term } from "./term.js";

/**
 * How soon the tenure is renewed again after a first failure, or while actors wait for the tenure. In milliseconds from
 * the start of the last attempt. A renewal that was fenced, or confirmed too late, can be repeated sooner.
 */
const RETRY_MS = 20;
/**
 * After so many renewals of the tenure in a row were fenced (rejected for an old version), the actors that wait for a
 * shard lock fail, instead of waiting for ever.
 */
const MAX_CONFLICTS = 10;
/**
 * A timer that fires this late, in milliseconds, shows that the process has stood still. A late renewal is then not
 * blamed on the store at once.
 */
const STALL_MS = 200;

export interface TenureContext {
  readonly node: Pick<ActorRuntimeContext, "clock" | "guard" | "members" | "random" | "self" | "settings">;
  readonly records: Records<TenureRecord>;
  readonly key: string;
  /**
   * Whether the node needs its tenure now, as when stored actors run. Otherwise the tenure is removed instead of
   * renewed.
   */
  readonly isNeeded: () => boolean;
  /**
   * Called when a term of the tenure has ended, so that all shard locks that were taken in it are void.
   *
   * @param isLost whether the tenure was gone from the store, as when another node has revoked it after its expiry
   */
  readonly onEnd: (isLost: boolean) => void;
  /** Called when a renewal finds that another cluster asks this node to give up these shards. */
  readonly onAsked: (shards: readonly string[]) => void;
  /** Called when the store becomes unavailable to this node: the renewals of its tenure fail, or get no response. */
  readonly onUnavailable: () => void;
}

/**
 * Keeps the tenure of this node in one store. A *tenure* is a session lease: one record in the store, which the node
 * renews, and which all shard locks of the node name. So one renewal keeps all those locks valid. A *term* is one
 * uninterrupted period of a tenure, and a lock is valid only in the term in which it was taken.
 *
 * The node renews its tenure for as long as it needs it, and removes the record afterwards. The renewals also tell
 * whether the store works for this node.
 *
 * While a renewal is late, calls and outputs wait for up to 90 % of `settings.actors.callTimeoutMs`. Then a call that
 * has not begun fails with `STORE_UNAVAILABLE`, and a call whose method has run fails with `NOT_CONFIRMED`. A node that
 * can renew its tenure keeps its keys, even if its other requests fail.
 *
 * When a crashed node is down, the other hosts normally remove its record (`AbsentTenures`).
 */
export class Tenure {
  term: Term | undefined;
  /**
   * Whether the store counts as unavailable to this node: two renewals of the tenure in a row have failed, or a request
   * for the tenure has taken longer than a renewal is valid. False again when a renewal gets a response.
   */
  isUnavailable = false;
  /**
   * When the store last became unavailable to this node. A member that has joined about then or later may have been
   * started to replace this node, and may get its keys even before it is ready. See `Witnesses`.
   */
  lostAt = -Infinity;
  /**
   * The latency of the store, to which timeouts and batch sizes adapt: the duration of the faster one of the last two
   * renewals, in milliseconds.
   */
  latencyMs = 0;
  /** When the last renewal of the tenure succeeded, and so showed that this node reaches the store. */
  workedAt = -Infinity;
  /**
   * Since when all renewals have succeeded. A node that has given its keys away takes them back only after the store
   * has worked for a while. Infinite after a failure, and while the node has no tenure.
   */
  worksSince = Infinity;
  readonly #context: TenureContext;
  readonly #next: DeadlineTimer;
  readonly #late: DeadlineTimer;
  /**
   * The version of the tenure's record in the store, which the next renewal expects. Undefined if it is unknown, as
   * after a request has failed or was fenced: the record has to be loaded first then.
   */
  #version: number | undefined;
  #lastMs = 0;
  #beat = 0;
  #confirmedBeat = 0;
  /**
   * Whether this node has given up its shard locks, as after a rollback of the store. The next renewal then begins a
   * new term of the tenure, even if the stored record still has the old one.
   */
  #isVoid = false;
  #trustMs: number = TRUST_MS.least;
  /** The number of renewals that have failed in a row. From the second one on, the store counts as unavailable. */
  #failures = 0;
  /**
   * The number of renewals in a row that were fenced (rejected for an old version). It sets the backoff, and when
   * waiting actors fail.
   */
  #conflicts = 0;
  #attemptAt = -Infinity;
  #attempt: Promise<void> | undefined;
  #awaited: PromiseWithResolvers<Term> | undefined;
  #neededUntil = -Infinity;
  /**
   * Whether the latest request for the tenure has missed its deadline. That normally makes the store count as
   * unavailable. If the process was paused, the request gets a second deadline, but no third.
   */
  #hasPaused = false;
  #isStopped = false;

  constructor(context: TenureContext) {
    const { clock } = context.node;
    this.#context = context;
    this.#next = new DeadlineTimer(clock, () => this.#proceed());
    const pauses = new PauseDetector(STALL_MS);
    this.#late = new DeadlineTimer(clock, (now, dueAt) => {
      // If the process was paused, wait once more, because the response may have arrived and not been read yet. If the
      // second deadline passes too, count the store as unavailable, even if this node is just too busy to use it.
      const isExcused = pauses.check(now, dueAt) > 0 && !this.#hasPaused;
      this.#hasPaused = true;
      if (isExcused) this.#late.ringAt(now + this.#trustMs);
      else this.#noteUnavailable();
    });
  }

  get key(): string {
    return this.#context.key;
  }

  /**
   * Whether the store is slow for this node: the latest request for the tenure was late, or the last renewal has taken
   * longer than the time between two renewals. It helps to decide whether a node with a blocked event loop gives up its
   * keys.
   */
  get isSlow(): boolean {
    return this.#hasPaused || this.#trustMs > 4 * RENEW_MS;
  }

  /**
   * The size of this node's side of a possible partition: the number of members that it reaches, itself included. If
   * two sides want a shard, the larger one gets it.
   */
  get side(): number {
    const { guard, members } = this.#context.node;
    return [...members()].filter(isLiving).length - guard().missing;
  }

  /**
   * Resolves with the present term as soon as the tenure is valid, so that shards can be locked under it. Begins or
   * renews the tenure if necessary, and rejects if that attempt fails.
   */
  trusted(): Promise<Term> {
    if (this.term?.isTrusted() === true) return Promise.resolve(this.term);
    if (this.#isStopped) return Promise.reject(new Error("the system has shut down"));
    this.#awaited ??= Promise.withResolvers();
    if (this.#attempt === undefined) this.#next.ringBy(this.#attemptAt + RETRY_MS);
    return this.#awaited.promise;
  }

  /** Keeps renewing the tenure for `forMs` even if no actor needs it, to learn whether the store works. */
  probe(forMs: number): void {
    this.#neededUntil = Math.max(this.#neededUntil, this.#context.node.clock.now() + forMs);
    if (this.#attempt === undefined) this.#next.ringBy(this.#attemptAt + RENEW_MS);
  }

  /**
   * Removes the tenure from the store now unless the node needs it, so that the next owners of the node's shards do not
   * wait for its expiry.
   */
  async endIfUnused(): Promise<void> {
    await this.#attempt;
    if (this.#attempt === undefined && !this.#context.isNeeded() && this.#awaited === undefined) {
      this.#neededUntil = -Infinity;
      this.#proceed();
    }
    await this.#attempt;
  }

  /**
   * Ends the present term of the tenure, which voids all shard locks of this node. A later renewal begins a new term.
   * Needed after a rollback of the store, for example, because the records of locks and actors may not be what this
   * node has written.
   */
  restart(): void {
    this.#isVoid = true;
    this.term?.end();
    if (this.#attempt === undefined) this.#next.ringBy(this.#attemptAt + RETRY_MS);
  }

  /**
   * Gives up the tenure, and with it all shard locks, at once and without a request to the store. Returns what the
   * members have to know to revoke the tenure before it expires.
   */
  resign(): EndedTerm | undefined {
    this.restart();
    return this.term && { tenure: this.key, term: this.term.number, beat: this.#beat };
  }

  stop(): void {
    this.#isStopped = true;
    this.#next.stop();
    this.#late.stop();
    this.term?.end();
    this.#reject(new Error("the system has shut down"));
  }

  #isNeeded(): boolean {
    const { isNeeded, node } = this.#context;
    return isNeeded() || this.#awaited !== undefined || node.clock.now() < this.#neededUntil;
  }

  #proceed(): void {
    const isNeeded = this.#isNeeded();
    if (this.#attempt !== undefined || this.#isStopped || (!isNeeded && this.term === undefined)) return;
    this.#attemptAt = this.#context.node.clock.now();
    this.#attempt = detached(() => (isNeeded ? this.#renew() : this.#remove())).then((pauseMs) => {
      this.#attempt = undefined;
      this.#next.ringAt(this.#attemptAt + (this.#awaited === undefined ? pauseMs : Math.min(pauseMs, RETRY_MS)));
    });
  }

  /**
   * Makes one attempt to renew the tenure, which keeps the shard locks of this node valid.
   *
   * @returns the time from the start of this attempt to the start of the next one, in milliseconds
   */
  async #renew(): Promise<number> {
    const { clock, random } = this.#context.node;
    try {
      const term = await this.#write((this.#isVoid ? undefined : this.#version) ?? (await this.#claim()));
      this.#failures = 0;
      this.isUnavailable = false;
      if (term === undefined) {
        if (++this.#conflicts >= MAX_CONFLICTS) this.#reject(new Error("the store fences each commit of this node"));
        // Back off with jitter. Two writers stop fencing each other only if one of them waits for longer than an
        // attempt takes.
        const pauseMs = (clock.now() - this.#attemptAt + 1) * (1 + random() * Math.min(this.#conflicts - 1, 4));
        return this.#conflicts < MAX_CONFLICTS ? pauseMs : Math.max(pauseMs, random() * RENEW_MS);
      }
      this.#conflicts = 0;
      this.workedAt = clock.now();
      this.worksSince = Math.min(this.worksSince, this.workedAt);
      if (!term.isTrusted()) return 0;
      this.#awaited?.resolve(term);
      this.#awaited = undefined;
      return RENEW_MS;
    } catch (error) {
      // `StoreQueue` has logged and counted a failed request. An unreadable tenure record ends up here, too, and is not
      // logged: only the actors that wait for the tenure get that error.
      this.#reject(error);
      this.worksSince = Infinity;
      if (++this.#failures === 1) return RETRY_MS;
      this.#noteUnavailable();
      return RENEW_MS;
    }
  }

  /**
   * Loads the record of the tenure to learn what has happened to it: whether it was revoked or rolled back, or another
   * cluster asks for shards.
   *
   * @returns the version for the next renewal
   */
  async #claim(): Promise<number> {
    const { key, node, onAsked, records } = this.#context;
    const sentAt = node.clock.now();
    const [{ state, version }] = (await this.#watched(records.claim([key]))) as [StoredRecord];
    // Measure this load as the store's latency, because there is no renewal to measure yet.
    if (this.#beat === 0) this.#measured(node.clock.now() - sentAt);
    const record = this.term && records.parse(key, state);
    const isSame = record !== undefined && record.term === this.term?.number;
    if (isSame && record.beat < this.#confirmedBeat && !this.#isVoid) records.wentBack(key);
    if (this.#isVoid) this.#end(false);
    else if (record?.term !== this.term?.number) this.#end(true);
    else if (record?.asked !== undefined) onAsked(record.asked);
    return version;
  }

  /**
   * Writes one renewal of the tenure. If the store confirms it, the node may act on its records for longer.
   *
   * @returns the renewed term. Undefined if the write was fenced
   */
  async #write(version: number): Promise<Term | undefined> {
    const { key, node, records } = this.#context;
    const { clock, self } = node;
    const [number, trustMs, sentAt] = [this.term?.number ?? version, this.#trustMs, clock.now()];
    const state = records.format({ node: `${self}`, term: number, beat: ++this.#beat, trustMs, side: this.side });
    // If this renewal has a shorter `trustMs` than the last one, stop acting earlier, and do so before sending it.
    // Other nodes wait only for the stored `trustMs`, and the write may be applied without a confirmation.
    this.term?.trustAtMostUntil(trustedUntil(sentAt, trustMs));
    this.#version = undefined;
    const [isWritten] = await this.#watched(records.commit([{ key, version, state }]));
    if (!isWritten || this.#isStopped) return undefined;
    this.#version = version + 1;
    this.#confirmedBeat = this.#beat;
    this.#measured(clock.now() - sentAt);
    const term = this.term ?? new Term(number, clock, patienceOf(node.settings.callTimeoutMs), () => records.whyLate);
    this.term = term;
    term.trustUntil(trustedUntil(sentAt, trustMs));
    return term;
  }

  #measured(ms: number): void {
    this.latencyMs = Math.min(this.#lastMs, ms);
    this.#lastMs = ms;
    // Adapt how long a renewal is valid to the latency. With a slow store or a busy process, each renewal would
    // otherwise have expired before the next one is confirmed.
    const enoughMs = Math.ceil(RENEW_MS + 3 * ms);
    this.#trustMs = Math.min(Math.max(enoughMs, TRUST_MS.least), TRUST_MS.most);
  }

  /**
   * Gives up the tenure, which frees all shard locks, and removes its record. If the removal fails, the record expires.
   */
  async #remove(): Promise<number> {
    const { key, records } = this.#context;
    const remove = async (version: number) => (await records.commit([{ key, version, state: null }]))[0];
    const known = this.#version;
    this.#version = undefined;
    this.worksSince = Infinity;
    this.#end(false);
    try {
      if (known === undefined || !(await remove(known))) await remove((await records.claim([key]))[0]?.version ?? 0);
    } catch {
      // `StoreQueue` has logged and counted the error.
    }
    return RENEW_MS;
  }

  #reject(error: unknown): void {
    this.#awaited?.reject(error);
    this.#awaited = undefined;
  }

  #end(isLost: boolean): void {
    const { term } = this;
    this.term = undefined;
    this.#isVoid = false;
    term?.end();
    this.#context.onEnd(isLost);
  }

  async #watched<Result>(request: Promise<Result>): Promise<Result> {
    this.#hasPaused = false;
    this.#late.ringAt(this.#context.node.clock.now() + this.#trustMs);
    try {
      return await request;
    } finally {
      this.#late.ringAt(Infinity);
    }
  }

  #noteUnavailable(): void {
    this.worksSince = Infinity;
    if (this.isUnavailable || this.#isStopped) return;
    this.isUnavailable = true;
    this.lostAt = this.#context.node.clock.now();
    this.#context.onUnavailable();
  }
}
