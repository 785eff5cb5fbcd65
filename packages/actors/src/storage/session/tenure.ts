import { DeadlineTimer, detached } from "@rollcall/core";
import { PauseDetector } from "@rollcall/core/internal";
import type { StoredRecord } from "@rollcall/core/store";
import { isLiving } from "@rollcall/membership/internal";
import type { ActorRuntimeContext } from "../../kernel/index.js";
import { patienceOf } from "../io/outage.js";
import { RENEW_MS, TRUST_MS, trustedUntil } from "./one-writer.js";
import type { EndedTerm, Records, TenureRecord } from "./tenure-records.js";
import { Term } from "./term.js";

/** The least time between two attempts, in milliseconds. */
const RETRY_MS = 20;
/** After so many fenced renewals in a row, actors no longer wait for one. */
const MAX_CONFLICTS = 10;
/** A timer that is this late shows that the process has stood still, in milliseconds. */
const STALL_MS = 200;

export interface TenureContext {
  readonly node: Pick<ActorRuntimeContext, "clock" | "guard" | "members" | "random" | "self" | "settings">;
  readonly records: Records<TenureRecord>;
  readonly key: string;
  /** Whether the node needs its tenure now. */
  readonly isNeeded: () => boolean;
  /** The term has ended. @param isLost whether another node has found it expired */
  readonly onEnd: (isLost: boolean) => void;
  /** Another cluster asks for these shards. */
  readonly onAsked: (shards: readonly string[]) => void;
  /** The store has stopped responding to this node. */
  readonly onUnavailable: () => void;
}

/**
 * The record of one node in one store. The node renews it for as long as it needs it, and removes it afterwards. The
 * renewals also tell whether the store works for this node.
 *
 * While a renewal is late, calls and outputs wait for up to 90 % of `settings.actors.callTimeoutMs`. Then a call that
 * has not begun fails with `STORE_UNAVAILABLE`, and a call whose method has run fails with `NOT_CONFIRMED`. A node that
 * can renew its tenure keeps its keys, even if its other requests fail.
 *
 * When a crashed node is down, the other hosts remove its record.
 */
export class Tenure {
  term: Term | undefined;
  /** Whether two attempts in a row have failed, or the present request takes longer than a renewal is trusted. */
  isUnavailable = false;
  /** @internal When the store has last become unavailable. */
  lostAt = -Infinity;
  /** @internal The duration of the faster one of the last two renewals, in milliseconds. */
  latencyMs = 0;
  /** When the last renewal succeeded, and since when all have. */
  workedAt = -Infinity;
  worksSince = Infinity;
  readonly #context: TenureContext;
  readonly #next: DeadlineTimer;
  readonly #late: DeadlineTimer;
  /** The version of the record. Undefined after a request has failed or was fenced. */
  #version: number | undefined;
  #lastMs = 0;
  #beat = 0;
  #confirmedBeat = 0;
  /** Whether the term has to end with the next attempt, whatever its record says. */
  #isVoid = false;
  #trustMs: number = TRUST_MS.least;
  /** Number of attempts in a row that have failed, and that were fenced. */
  #failures = 0;
  #conflicts = 0;
  #attemptAt = -Infinity;
  #attempt: Promise<void> | undefined;
  #awaited: PromiseWithResolvers<Term> | undefined;
  #neededUntil = -Infinity;
  /** Whether the present request has outlasted a pause. */
  #hasPaused = false;
  #isStopped = false;

  constructor(context: TenureContext) {
    const { clock } = context.node;
    this.#context = context;
    this.#next = new DeadlineTimer(clock, () => this.#proceed());
    const pauses = new PauseDetector(STALL_MS);
    this.#late = new DeadlineTimer(clock, (now, dueAt) => {
      // Excuse one pause of the process. After one pause, the response may be waiting to be read. After two, this node
      // is too busy for the store.
      const isExcused = pauses.check(now, dueAt) > 0 && !this.#hasPaused;
      this.#hasPaused = true;
      if (isExcused) this.#late.ringAt(now + this.#trustMs);
      else this.#noteUnavailable();
    });
  }

  get key(): string {
    return this.#context.key;
  }

  /** @internal Whether the present renewal is late, or the last one has taken longer than the time between two. */
  get isSlow(): boolean {
    return this.#hasPaused || this.#trustMs > 4 * RENEW_MS;
  }

  /** Number of members that this node reaches, with itself. */
  get side(): number {
    const { guard, members } = this.#context.node;
    return [...members()].filter(isLiving).length - (guard?.().missing ?? 0);
  }

  /** Resolves with a term that is trusted. Rejects with the error of the next attempt. */
  trusted(): Promise<Term> {
    if (this.term?.isTrusted() === true) return Promise.resolve(this.term);
    if (this.#isStopped) return Promise.reject(new Error("the system has shut down"));
    this.#awaited ??= Promise.withResolvers();
    if (this.#attempt === undefined) this.#next.ringBy(this.#attemptAt + RETRY_MS);
    return this.#awaited.promise;
  }

  /** Renews for a while, to learn whether the store works. */
  probe(forMs: number): void {
    this.#neededUntil = Math.max(this.#neededUntil, this.#context.node.clock.now() + forMs);
    if (this.#attempt === undefined) this.#next.ringBy(this.#attemptAt + RENEW_MS);
  }

  /** Removes the record now unless it is needed, so that the next owners of its shards do not wait. */
  async endIfUnused(): Promise<void> {
    await this.#attempt;
    if (this.#attempt === undefined && !this.#context.isNeeded() && this.#awaited === undefined) {
      this.#neededUntil = -Infinity;
      this.#proceed();
    }
    await this.#attempt;
  }

  /** Ends the term, because the records of its shards and actors may not be what this node has written. */
  restart(): void {
    this.#isVoid = true;
    this.term?.end();
    if (this.#attempt === undefined) this.#next.ringBy(this.#attemptAt + RETRY_MS);
  }

  /** @internal Ends the term at once, so that other nodes may revoke it before it expires. */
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

  /** @returns the time from the start of this attempt to that of the next one */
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
      // `StoreQueue` has logged and counted the error.
      this.#reject(error);
      this.worksSince = Infinity;
      if (++this.#failures === 1) return RETRY_MS;
      this.#noteUnavailable();
      return RENEW_MS;
    }
  }

  /** Learns what has happened to the record. @returns its version */
  async #claim(): Promise<number> {
    const { key, node, onAsked, records } = this.#context;
    const sentAt = node.clock.now();
    const [{ state, version }] = (await this.#watched(records.claim([key]))) as [StoredRecord];
    // Before the first renewal, only this request tells the latency.
    if (this.#beat === 0) this.#measured(node.clock.now() - sentAt);
    const record = this.term && records.parse(key, state);
    const isSame = record !== undefined && record.term === this.term?.number;
    if (isSame && record.beat < this.#confirmedBeat && !this.#isVoid) records.wentBack(key);
    if (this.#isVoid) this.#end(false);
    else if (record?.term !== this.term?.number) this.#end(true);
    else if (record?.asked !== undefined) onAsked(record.asked);
    return version;
  }

  /** @returns undefined if the write was fenced */
  async #write(version: number): Promise<Term | undefined> {
    const { key, node, records } = this.#context;
    const { clock, self } = node;
    const [number, trustMs, sentAt] = [this.term?.number ?? version, this.#trustMs, clock.now()];
    const state = records.format({ node: `${self}`, term: number, beat: ++this.#beat, trustMs, side: this.side });
    // Cap the trust before sending: other nodes go by the new `trustMs`, which may be shorter than the last one.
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
    // Adapt the trust to the latency. With a slow store or a busy process, each renewal would otherwise have expired
    // before the next one is confirmed.
    const enoughMs = Math.ceil(RENEW_MS + 3 * ms);
    this.#trustMs = Math.min(Math.max(enoughMs, TRUST_MS.least), TRUST_MS.most);
  }

  /** Ends the term, and removes the record. If the removal fails, the record expires. */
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
