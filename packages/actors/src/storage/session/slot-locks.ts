import { Alarm, detached } from "@rollcall/core";
import { backoffMs } from "@rollcall/core/internal";
import type { StoredRecord } from "@rollcall/core/store";
import type { ActorRuntimeContext } from "../../definition/actor-runtime-context.js";
import { BATCH_ENTRIES, isTimeout } from "../io/failed-requests.js";
import { LocksAhead } from "./locks-ahead.js";
import type { OtherTenures } from "./other-tenures.js";
import { keyOf, type LockOwner, SlotLock, UNUSED_MS } from "./slot-lock.js";
import { RENEW_MS, type Tenure } from "./tenure.js";
import type { Change, Records, SlotRecord } from "./tenure-records.js";
import type { Term } from "./term.js";

/** The first and the longest pause before the record of a slot is read again, in milliseconds. */
const AGAIN_MS = { first: 10, most: 250 };
/** After timeouts, an attempt shrinks down to so many locks. Each attempt may have so many more than the last one. */
const LEAST_AT_ONCE = 64;

export interface SlotLocksContext {
  readonly node: Pick<ActorRuntimeContext, "clock" | "random">;
  readonly records: Records<SlotRecord>;
  readonly tenure: Tenure;
  readonly others: OtherTenures;
  /** Whether another cluster may want the slots that this node does not use. */
  readonly mayHaveRival: () => boolean;
}

/**
 * The slots in which one node may load records of one store. The node locks a slot if the slot's record names no holder,
 * or a holder whose tenure is over. All locks that are due share their requests.
 */
export class SlotLocks {
  /** Number of actors that run or load. */
  users = 0;
  readonly #context: SlotLocksContext;
  readonly #locks = new Map<string, SlotLock>();
  /** When the records of locks have to be read or written. */
  readonly #dueAt = new Map<SlotLock, number>();
  readonly #ahead = new LocksAhead();
  readonly #alarm: Alarm;
  readonly #sweep: Alarm;
  #pass: Promise<void> | undefined;
  #atOnce = BATCH_ENTRIES;

  constructor(context: SlotLocksContext) {
    const { clock } = context.node;
    this.#context = context;
    this.#alarm = new Alarm(clock, () => this.#proceed());
    this.#sweep = new Alarm(clock, (now) => {
      const held = [...this.#locks.values()].filter(({ phase }) => phase === "held");
      if (context.mayHaveRival()) this.#ahead.reset();
      for (const lock of held) if (!this.#ahead.keeps(lock.ownerName)) lock.releaseIfUnused(now);
      if (held.length > 0) this.#sweep.ringAt(now + UNUSED_MS);
    });
  }

  /**
   * For an actor that is going to load. Unless this rejects, the slot stays locked until {@link leave}.
   *
   * @returns the term under which the slot is locked. It may not be trusted any more
   */
  async enter(owner: LockOwner, slot: number): Promise<Term> {
    const lock = this.#lockOf(owner, slot);
    const isMiss = lock.phase === "free";
    const entering = lock.enter(owner);
    if (isMiss && !this.#context.mayHaveRival()) this.#ahead.missed(owner, this.#now);
    this.users++;
    try {
      return await entering;
    } catch (error) {
      this.leave(owner, slot);
      throw error;
    }
  }

  /** An actor can send nothing any more. */
  leave(owner: LockOwner, slot: number): void {
    this.users--;
    this.#locks.get(keyOf(owner, slot))?.leave();
  }

  /** This node no longer runs the slot. */
  release(owner: LockOwner, slot: number): void {
    if (this.#locks.size > 0) this.#locks.get(keyOf(owner, slot))?.release();
  }

  /** Another cluster has asked for these slots. */
  vacate(keys: readonly string[]): void {
    for (const key of keys) this.#locks.get(key)?.vacate();
  }

  /** The term has ended, so no record names this node any more. */
  ended(): void {
    this.#ahead.reset();
    for (const lock of [...this.#locks.values()]) lock.termEnded();
  }

  /** Resolves when the locks that are due have had an attempt. */
  async settled(): Promise<void> {
    await this.#pass;
    this.#proceed();
    await this.#pass;
  }

  stop(): void {
    this.#alarm.stop();
    this.#sweep.stop();
    for (const lock of this.#locks.values()) lock.stop();
    this.#dueAt.clear();
    this.#ahead.reset();
  }

  get #now(): number {
    return this.#context.node.clock.now();
  }

  #lockOf(owner: LockOwner, slot: number): SlotLock {
    const lock = this.#locks.get(keyOf(owner, slot)) ?? new SlotLock(owner, slot, this.#context.node.clock, this.#due);
    this.#locks.set(lock.key, lock);
    return lock;
  }

  readonly #due = (lock: SlotLock, at = this.#now): void => {
    this.#dueAt.set(lock, Math.min(this.#dueAt.get(lock) ?? Infinity, at));
    this.#alarm.ringBy(at);
  };

  #proceed(): void {
    if (this.#pass !== undefined) return;
    this.#ahead.fill((owner, slot) => this.#lockOf(owner, slot).acquireAhead());
    const now = this.#now;
    const due = [...this.#dueAt].flatMap(([lock, at]) => (at <= now ? lock : [])).slice(0, this.#atOnce);
    for (const lock of due) this.#dueAt.delete(lock);
    this.#pass = detached(() => this.#attempt(due, now)).then(() => {
      this.#pass = undefined;
      if (due.length > 0) this.#ahead.attemptEnded(this.#now - now);
      if (this.#ahead.isDue) this.#alarm.ringBy(now);
      for (const at of this.#dueAt.values()) this.#alarm.ringBy(at);
    });
  }

  async #attempt(locks: readonly SlotLock[], begunAt: number): Promise<void> {
    const { node, others } = this.#context;
    const acquiring = locks.filter(({ phase }) => phase === "acquiring");
    const releasing = locks.filter(({ phase }) => phase === "releasing");
    const expiries = new Map<SlotLock, number>();
    let pauseMs = AGAIN_MS.first;
    this.#atOnce = Math.min(this.#atOnce + LEAST_AT_ONCE, BATCH_ENTRIES);
    const fail = (error: unknown) => {
      pauseMs = RENEW_MS;
      if (isTimeout(error)) this.#atOnce = Math.max(this.#atOnce >> 2, LEAST_AT_ONCE);
      others.forget();
      this.#ahead.failed(this.#now);
      // What waits behind a request that has failed fails with it. Otherwise the waits of a stalled store would add up.
      for (const lock of [...locks, ...this.#dueAt.keys()]) lock.fail(error);
    };
    await Promise.all([this.#release(releasing).catch(fail), this.#acquire(acquiring, expiries).catch(fail)]);
    const now = this.#now;
    // Two nodes stop fencing each other only if one of them waits for longer than an attempt takes.
    const spread = 0.5 + node.random();
    for (const lock of locks) {
      const attempts = lock.attemptEnded();
      if (lock.phase === "releasing") this.#due(lock, now + pauseMs);
      if (attempts === undefined) continue;
      const delayMs = backoffMs(attempts, AGAIN_MS.first, AGAIN_MS.most);
      const againAt = now + spread * Math.max(delayMs, now - begunAt);
      const expiresAt = expiries.get(lock) ?? Infinity;
      // If the tenure had expired already, another node has fenced its revocation, and has removed it as a rule.
      this.#due(lock, Math.min(againAt, expiresAt > begunAt ? expiresAt : now + spread * (now - begunAt + 1)));
    }
  }

  async #release(locks: readonly SlotLock[]): Promise<void> {
    const { records, tenure } = this.#context;
    const versions = new Map(locks.map((lock) => [lock, lock.beginRequest()]));
    const unknown = locks.filter((lock) => versions.get(lock) === undefined);
    const claimed = unknown.length === 0 ? [] : await records.claim(unknown.map(({ key }) => key));
    for (const [at, lock] of unknown.entries()) {
      const { state, version } = claimed[at] as StoredRecord;
      if (state === null || records.parse(lock.key, state)?.tenure === tenure.key) versions.set(lock, version);
      else lock.released();
    }
    const own = [...versions].flatMap(([lock, version]) => (version === undefined ? [] : { lock, version }));
    const areRemoved = await records.commit(own.map(({ lock, version }) => ({ key: lock.key, version, state: null })));
    for (const [at, { lock }] of own.entries()) if (areRemoved[at]) lock.released();
  }

  /** @param expiries gets the times at which the tenures of the holders can be revoked */
  async #acquire(locks: readonly SlotLock[], expiries: Map<SlotLock, number>): Promise<void> {
    if (locks.length === 0) return;
    const { others, records, tenure } = this.#context;
    // A slot names only a term whose record exists. Otherwise another node would take that term for over.
    const term = await tenure.trusted();
    for (const lock of locks) lock.beginRequest();
    const claimed = await records.claim(locks.map(({ key }) => key));
    const found = locks.flatMap((lock, at) => {
      const { state, version } = claimed[at] as StoredRecord;
      const read = () => {
        const holder = records.parse(lock.key, state);
        return { lock, version, holder: holder?.tenure === tenure.key ? undefined : holder };
      };
      return unlessUnreadable(lock, read) ?? [];
    });
    const standingOf = await others.judge(found.flatMap(({ holder }) => holder ?? []));
    const taken = new Map<SlotLock, Change>();
    const asked: { readonly key: string; readonly holder: SlotRecord }[] = [];
    for (const { holder, lock, version } of found) {
      const { key } = lock;
      const standing = holder && unlessUnreadable(lock, () => standingOf(holder, lock.ownerName));
      if (holder === undefined || standing?.kind === "over") {
        const isTaken = lock.wasAskedFor && { isTaken: true as const };
        taken.set(lock, { key, version, state: records.format({ tenure: tenure.key, term: term.number, ...isTaken }) });
      } else if (standing?.kind === "unknown") expiries.set(lock, standing.expiresAt);
      else if (standing && lock.contest(standing.node, tenure.side - standing.side, holder.isTaken === true)) {
        asked.push({ key, holder });
      }
      if (standing?.kind !== "over") lock.foundHolder(standing?.node);
    }
    await this.#write(taken, term);
    for (const slots of Map.groupBy(asked, ({ holder }) => `${holder.tenure} ${holder.term}`).values()) {
      const keys = slots.map(({ key }) => key);
      await others.ask((slots[0] as (typeof slots)[number]).holder, keys);
    }
  }

  async #write(taken: ReadonlyMap<SlotLock, Change>, term: Term): Promise<void> {
    if (term.isOver) return;
    for (const lock of taken.keys()) lock.writing();
    this.#sweep.ringBy(this.#now + UNUSED_MS);
    const areWritten = await this.#context.records.commit([...taken.values()]);
    for (const [at, [lock, { version }]] of [...taken].entries()) {
      if (areWritten[at] && !term.isOver) lock.acquired(term, version + 1);
    }
  }
}

function unlessUnreadable<Result>(lock: SlotLock, read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    lock.fail(error);
    return undefined;
  }
}
