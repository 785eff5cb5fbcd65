import { Alarm, detached } from "@rollcall/core";
import type { StoredRecord } from "@rollcall/core/store";
import type { ActorRuntimeContext } from "../definition/actor-runtime-context.js";
import { BATCH_ENTRIES } from "../requests/failed-requests.js";
import type { OtherTenures, Standing } from "./other-tenures.js";
import { KeptElsewhere, SlotHold, type Tenant } from "./slot-hold.js";
import { RENEW_MS, type Tenure } from "./tenure.js";
import type { Change, Records, SlotRecord } from "./tenure-records.js";
import type { Term } from "./term.js";

/** How long actors wait for a slot, which is less than a call does by default. In milliseconds. */
const WAIT_MS = 4_000;
/** The first and the longest pause before the record of a slot is read again, in milliseconds. */
const AGAIN_MS = { first: 10, most: 250 };
/** How often another cluster is asked for a slot, and how long its refusal counts. In milliseconds. */
const ASK_EVERY_MS = 1_000;
/** How long actors may take to stop for another cluster, and how long that then has to take the slot. In milliseconds. */
const VACATE_MS = 5_000;
const ABSTAIN_MS = 3_000;
/** A slot without actors is given back after one to two times this, in milliseconds. */
const UNUSED_MS = 30_000;

export interface SlotHoldsContext {
  readonly node: Pick<ActorRuntimeContext, "clock" | "random">;
  readonly records: Records<SlotRecord>;
  readonly tenure: Tenure;
  readonly others: OtherTenures;
}

/**
 * The slots in which one node may load records of one store. It takes a slot if the record of that names no holder, or one
 * whose tenure is over. All slots that are due share their requests.
 */
export class SlotHolds {
  /** Number of actors that run or load. */
  users = 0;
  readonly #context: SlotHoldsContext;
  readonly #holds = new Map<string, SlotHold>();
  readonly #pending = new Set<SlotHold>();
  readonly #alarm: Alarm;
  readonly #sweep: Alarm;
  #pass: Promise<void> | undefined;

  constructor(context: SlotHoldsContext) {
    const { clock } = context.node;
    this.#context = context;
    this.#alarm = new Alarm(clock, () => this.#proceed());
    this.#sweep = new Alarm(clock, (now) => {
      const held = [...this.#holds.values()].filter(({ term }) => term !== undefined);
      for (const hold of held) if (hold.users === 0 && now - hold.unusedSince >= UNUSED_MS) this.#giveBack(hold);
      if (held.length > 0) this.#sweep.ringAt(now + UNUSED_MS);
    });
  }

  /**
   * For an actor that is going to load. Unless this rejects, {@link leave} has to follow.
   *
   * @returns the term under which the slot is held. It may not be trusted any more
   */
  async enter(tenant: Tenant, slot: number): Promise<Term> {
    const now = this.#now;
    const hold = this.#holdOf(tenant, slot);
    if (hold.refusal !== undefined && now < hold.refusal.until) throw hold.refusal.error;
    hold.isUnwanted = false;
    hold.users++;
    this.users++;
    if (hold.term !== undefined) return hold.term;
    if (hold.wish === undefined) this.#due(hold, now);
    hold.wish ??= { ...Promise.withResolvers<Term>(), since: now, attempts: 0 };
    try {
      return await hold.wish.promise;
    } catch (error) {
      this.leave(tenant, slot);
      throw error;
    }
  }

  /** An actor can send nothing any more. */
  leave(tenant: Tenant, slot: number): void {
    const hold = this.#holdOf(tenant, slot);
    this.users--;
    if (--hold.users > 0) return;
    hold.unusedSince = this.#now;
    if (hold.isUnwanted || hold.term === undefined) this.#giveBack(hold);
  }

  /** This node no longer runs the slot. */
  release(tenant: Tenant, slot: number): void {
    const hold = this.#holds.size === 0 ? undefined : this.#holds.get(`${tenant.name}/${slot}`);
    if (hold !== undefined && !hold.isUnwanted) this.#giveBack(hold);
  }

  /** Another cluster has asked for these slots. */
  vacate(keys: readonly string[]): void {
    const error = new KeptElsewhere("its key moves to another cluster that uses the same store");
    for (const hold of keys.flatMap((key) => this.#holds.get(key) ?? [])) {
      if (hold.term === undefined || hold.vacating !== undefined) continue;
      hold.refusal = { error, until: Infinity };
      hold.vacating = this.#context.node.clock.schedule(VACATE_MS, () => hold.tenant.vacate(hold.slot, true));
      this.#giveBack(hold);
      hold.tenant.vacate(hold.slot, false);
    }
  }

  /** The term has ended, so no record names this node any more. */
  ended(): void {
    for (const hold of [...this.#holds.values()]) {
      const wasHeld = hold.term !== undefined;
      hold.term = undefined;
      this.#returned(hold);
      if (wasHeld && hold.users > 0) hold.tenant.lost(hold.slot);
    }
  }

  /** Resolves when the slots that are due have had an attempt. */
  async settled(): Promise<void> {
    await this.#pass;
    this.#proceed();
    await this.#pass;
  }

  stop(): void {
    this.#alarm.stop();
    this.#sweep.stop();
    for (const hold of this.#holds.values()) {
      hold.vacating?.cancel();
      this.#refuse(hold, new Error("the system has shut down"));
    }
    this.#pending.clear();
  }

  get #now(): number {
    return this.#context.node.clock.now();
  }

  #holdOf(tenant: Tenant, slot: number): SlotHold {
    const key = `${tenant.name}/${slot}`;
    const hold = this.#holds.get(key) ?? new SlotHold(key, tenant, slot);
    // The type may have been stopped, and hosted again.
    hold.tenant = tenant;
    this.#holds.set(key, hold);
    return hold;
  }

  #giveBack(hold: SlotHold): void {
    hold.isUnwanted = true;
    if (hold.users > 0) return;
    hold.term = undefined;
    if (hold.mayBeStored) this.#due(hold, this.#now);
  }

  #returned(hold: SlotHold): void {
    hold.mayBeStored = false;
    hold.version = undefined;
    if (hold.vacating === undefined) return;
    hold.vacating.cancel();
    hold.vacating = undefined;
    hold.refusal &&= { ...hold.refusal, until: this.#now + ABSTAIN_MS };
  }

  #due(hold: SlotHold, at: number): void {
    hold.dueAt = Math.min(hold.dueAt, at);
    this.#pending.add(hold);
    this.#alarm.ringBy(at);
  }

  #proceed(): void {
    if (this.#pass !== undefined) return;
    const now = this.#now;
    const due = [...this.#pending].filter(({ dueAt }) => dueAt <= now).slice(0, BATCH_ENTRIES);
    for (const hold of due) {
      this.#pending.delete(hold);
      hold.dueAt = Infinity;
    }
    this.#pass = detached(() => this.#attempt(due, now)).then(() => {
      this.#pass = undefined;
      for (const { dueAt } of this.#pending) this.#alarm.ringBy(dueAt);
    });
  }

  async #attempt(holds: readonly SlotHold[], begunAt: number): Promise<void> {
    const { node, others } = this.#context;
    const returning = holds.filter(({ isReturning }) => isReturning);
    const wished = holds.filter(({ wish }) => wish !== undefined);
    const expiries = new Map<SlotHold, number>();
    let pauseMs = AGAIN_MS.first;
    const fail = (error: unknown) => {
      pauseMs = RENEW_MS;
      others.forget();
      // What waits behind a request that has failed fails with it. Otherwise the waits of a stalled store would add up.
      for (const hold of [...holds, ...this.#pending]) this.#refuse(hold, error);
    };
    await Promise.all([this.#return(returning).catch(fail), this.#take(wished, expiries).catch(fail)]);
    const now = this.#now;
    // Two nodes stop fencing each other only if one of them waits for longer than an attempt takes.
    const spread = 0.5 + node.random();
    for (const hold of holds) {
      if (hold.isReturning) this.#due(hold, now + pauseMs);
      this.#limitWait(hold);
      if (hold.wish === undefined) continue;
      const backoffMs = Math.min(AGAIN_MS.first * 2 ** hold.wish.attempts++, AGAIN_MS.most);
      const againAt = now + spread * Math.max(backoffMs, now - begunAt);
      const expiresAt = expiries.get(hold) ?? Infinity;
      // If the tenure had expired already, another node has fenced its revocation, and has removed it as a rule.
      this.#due(hold, Math.min(againAt, expiresAt > begunAt ? expiresAt : now + spread * (now - begunAt + 1)));
    }
  }

  async #return(holds: readonly SlotHold[]): Promise<void> {
    const { records, tenure } = this.#context;
    for (const hold of holds) hold.term = undefined;
    const unknown = holds.filter(({ version }) => version === undefined);
    const claimed = unknown.length === 0 ? [] : await records.claim(unknown.map(({ key }) => key));
    for (const [at, hold] of unknown.entries()) {
      const { state, version } = claimed[at] as StoredRecord;
      if (state === null || records.parse(hold.key, state)?.tenure === tenure.key) hold.version = version;
      else this.#returned(hold);
    }
    const own = holds.filter(({ version }) => version !== undefined);
    const changes = own.map(({ key, version }) => ({ key, version: version as number, state: null }));
    for (const hold of own) hold.version = undefined;
    const areRemoved = await records.commit(changes);
    for (const [at, hold] of own.entries()) if (areRemoved[at]) this.#returned(hold);
  }

  /** @param expiries gets the times at which the tenures of the holders can be revoked */
  async #take(holds: readonly SlotHold[], expiries: Map<SlotHold, number>): Promise<void> {
    if (holds.length === 0) return;
    const { others, records, tenure } = this.#context;
    // A slot names only a term whose record exists. Otherwise another node would take that term for over.
    const term = await tenure.trusted();
    for (const hold of holds) hold.version = undefined;
    const claimed = await records.claim(holds.map(({ key }) => key));
    const found = holds.flatMap((hold, at) => {
      const { state, version } = claimed[at] as StoredRecord;
      const read = () => {
        const holder = records.parse(hold.key, state);
        return { hold, version, holder: holder?.tenure === tenure.key ? undefined : holder };
      };
      return this.#unlessUnreadable(hold, read) ?? [];
    });
    const standingOf = await others.judge(found.flatMap(({ holder }) => holder ?? []));
    const taken = new Map<SlotHold, Change>();
    const asked: { readonly key: string; readonly holder: SlotRecord }[] = [];
    for (const { hold, holder, version } of found) {
      const { key } = hold;
      const standing = holder && this.#unlessUnreadable(hold, () => standingOf(holder, hold.tenant.name));
      if (holder === undefined || standing?.kind === "over") {
        const isTaken = this.#now - hold.askedAt < UNUSED_MS && { isTaken: true as const };
        taken.set(hold, { key, version, state: records.format({ tenure: tenure.key, term: term.number, ...isTaken }) });
      } else if (standing?.kind === "unknown") expiries.set(hold, standing.expiresAt);
      else if (standing !== undefined && this.#mayAsk(hold, holder, standing)) asked.push({ key, holder });
      if (hold.wish !== undefined && standing?.kind !== "over") hold.wish.holder = standing?.node;
    }
    await this.#write(taken, term);
    for (const slots of Map.groupBy(asked, ({ holder }) => `${holder.tenure} ${holder.term}`).values()) {
      const keys = slots.map(({ key }) => key);
      await others.ask((slots[0] as (typeof slots)[number]).holder, keys);
    }
  }

  async #write(taken: ReadonlyMap<SlotHold, Change>, term: Term): Promise<void> {
    if (term.isOver) return;
    for (const hold of taken.keys()) hold.mayBeStored = true;
    this.#sweep.ringBy(this.#now + UNUSED_MS);
    const areWritten = await this.#context.records.commit([...taken.values()]);
    for (const [at, [hold, { version }]] of [...taken].entries()) {
      if (!areWritten[at] || term.isOver) continue;
      hold.term = term;
      hold.version = version + 1;
      hold.askedAt = -Infinity;
      hold.wish?.resolve(term);
      hold.wish = undefined;
    }
  }

  /**
   * The larger cluster gets a slot. Between equal ones it changes sides once, for a call, so that they do not take it in
   * turn. An alarm is no reason, because the holder fires it.
   */
  #mayAsk(hold: SlotHold, { isTaken }: SlotRecord, { node, side }: Standing & { kind: "rival" }): boolean {
    const own = this.#context.tenure.side;
    const now = this.#now;
    const demand = hold.tenant.demand(hold.slot);
    const isOutranked = own < side || (own === side && (isTaken === true || demand === "start"));
    if (isOutranked || demand === "alarm") {
      const advice = "Expect this in a partition; otherwise, look for a second cluster of the same name";
      const error = new KeptElsewhere(`${node} keeps its key, and is no member of this cluster. ${advice}`);
      if (isOutranked) hold.refusal = { error, until: now + ASK_EVERY_MS };
      this.#refuse(hold, error);
      return false;
    }
    if (now < hold.askedAt + ASK_EVERY_MS) return false;
    hold.askedAt = now;
    return true;
  }

  #limitWait(hold: SlotHold): void {
    if (hold.wish === undefined || this.#now - hold.wish.since < WAIT_MS) return;
    const { holder = "another node" } = hold.wish;
    this.#refuse(hold, new Error(`${holder} had its key last, has not given it back, and may still be running`));
  }

  #unlessUnreadable<Result>(hold: SlotHold, read: () => Result): Result | undefined {
    try {
      return read();
    } catch (error) {
      this.#refuse(hold, error);
      return undefined;
    }
  }

  #refuse(hold: SlotHold, error: unknown): void {
    hold.wish?.reject(error);
    hold.wish = undefined;
  }
}
