import type { StoredRecord } from "@rollcall/core/store";
import type { ActorRuntimeContext } from "../../kernel/index.js";
import { BUSY_MS, DRIFT, promiseEndsAt, RENEW_MS, revocableAt, type ViewOfSuccessor } from "./one-writer.js";
import { type EndedTerm, type Holder, nodeIdOf, type Records, type TenureRecord } from "./tenure-records.js";

/**
 * The most tenures of other nodes that each map of `OtherTenures` remembers. It bounds the memory as nodes come and go.
 */
const REMEMBERED = 2_000;
/**
 * The most shards that another cluster can ask of a node at a time. It bounds the size of that node's tenure record,
 * which lists them.
 */
const MAX_ASKED = 5_000;

/** What this node has last read in the tenure of another node, and when. It tells when the tenure may be revoked. */
interface Sighting extends ViewOfSuccessor {
  readonly record: TenureRecord;
  readonly readAt: number;
}

/**
 * Whether the node that a shard's lock names still holds the lock. With `over`, the tenure under which it took the lock
 * has ended, and this node may take the lock.
 */
export type Standing =
  | { readonly kind: "over" }
  /**
   * The holder may be dead, or about to give the shard back. Unless it renews, its lock can be taken from `expiresAt`
   * on.
   */
  | { readonly kind: "unknown"; readonly node: string; readonly expiresAt: number }
  /**
   * The holder is a running node of another cluster: it renews its tenure. `side` is the number of members that it
   * reaches, which decides which cluster gets the shard.
   */
  | { readonly kind: "rival"; readonly node: string; readonly side: number };

export interface OtherTenuresContext {
  readonly node: Pick<ActorRuntimeContext, "clock" | "standing"> & Partial<Pick<ActorRuntimeContext, "hasLeft">>;
  readonly records: Records<TenureRecord>;
  /**
   * When this node last told a member that it will take no shard of a type for a moment, so that the member could go on
   * serving reads in an outage of the store. See `Witnesses`.
   */
  readonly promisedAt: (nodeId: string, tenant: string) => number;
  readonly onRival: (node: string) => void;
}

/**
 * Watches the tenures of other nodes in one store, and revokes those that have expired, so that this node can take
 * their locks. `one-writer.ts` says when that is safe.
 */
export class OtherTenures {
  /** When this node last found that the tenure of another node had expired, as it does after a crash. */
  expiredAt = -Infinity;
  readonly #context: OtherTenuresContext;
  readonly #sightings = new Map<string, Sighting>();
  readonly #watchedAt = new Map<string, number>();
  /**
   * For the tenure of each other node, the number of the term that this node has last seen in it. It tells whether a
   * lock dates from the holder's last term, so the entry stays when the tenure is gone.
   */
  readonly #lastTerms = new Map<string, number>();
  readonly #ended = new Map<string, EndedTerm>();
  /**
   * The tenures of former members that are known to be gone from the store, each with the term that a lock has named.
   * Further locks of that term can be judged without reading the tenure again.
   */
  readonly #gone = new Map<string, number>();

  constructor(context: OtherTenuresContext) {
    this.#context = context;
  }

  /**
   * Reads the tenures of nodes whose shards may soon be needed, so that the wait for their expiry begins now. Skips a
   * tenure that was watched within `atMostEveryMs`. Rejects if the request fails.
   */
  async watch(tenures: readonly string[], atMostEveryMs: number): Promise<void> {
    const due = tenures.filter((tenure) => this.#now() - (this.#watchedAt.get(tenure) ?? -Infinity) >= atMostEveryMs);
    if (this.#watchedAt.size >= REMEMBERED) this.#watchedAt.clear();
    for (const tenure of due) this.#watchedAt.set(tenure, this.#now());
    try {
      await this.#look(due);
    } catch (error) {
      for (const tenure of due) this.unwatch(tenure);
      throw error;
    }
  }

  /** Notes that a member has given up its tenure, so that the tenure can be revoked without waiting for its expiry. */
  noteEnded(ended: EndedTerm): void {
    if (this.#ended.size >= REMEMBERED) this.#ended.clear();
    this.#ended.set(ended.tenure, ended);
  }

  /**
   * Makes the next {@link watch} read another node's tenure, however recent the last read is. Also forgets the term
   * that was last seen in the tenure, which may be out of date.
   */
  unwatch(tenure: string): void {
    this.#watchedAt.delete(tenure);
    this.#lastTerms.delete(tenure);
  }

  /**
   * Whether a lock dates from the term that its holder was in when it went missing. Only such a lock shows who has run
   * the shard last. A node does not remove the locks of its earlier terms, so these can name a node that has long
   * ceased to run the shard.
   */
  isLastTerm({ tenure, term }: Holder): boolean {
    return this.#lastTerms.get(tenure) === term;
  }

  /**
   * Revokes the expired tenures of nodes that are gone, so that their shards can be locked without a wait later. A
   * revocation that is fenced is not repeated, because another node is usually doing the same.
   *
   * @returns when each tenure that is still valid expires. Tenures of another cluster are left out
   */
  async retire(tenures: readonly string[]): Promise<Map<string, number>> {
    const seen = await this.#look(tenures.filter((tenure) => this.#sightings.get(tenure)?.isRival !== true));
    const expiries = new Map<string, number>();
    for (const [tenure, sighting] of seen) {
      const expiresAt = revocableAt({ ...sighting, isForeign: true });
      if (expiresAt > this.#now()) expiries.set(tenure, expiresAt);
    }
    await this.#revoke(seen.filter(([tenure]) => !expiries.has(tenure)));
    return expiries;
  }

  /**
   * Restarts the waits for the expiry of the other nodes' tenures. Called after a request of this node has failed,
   * because the other nodes may not have been able to renew either.
   */
  forget(): void {
    this.#sightings.clear();
    this.#watchedAt.clear();
  }

  /**
   * Finds out whether the nodes that shard locks name still hold them: reads their tenures, and revokes those that have
   * expired. The `holders` have to come from locks that were read before this call.
   *
   * @returns a function that gives the result for one holder, and throws if the holder's tenure cannot be read
   */
  async judge(holders: readonly Holder[]): Promise<(holder: Holder, tenant: string) => Standing> {
    const { records } = this.#context;
    const seen = new Map<string, Sighting>();
    const due = new Set<string>();
    for (const { tenure, term } of holders) {
      const sighting = this.#sightings.get(tenure);
      if (sighting?.record.term === term && this.#now() < this.#nextReadAt(sighting)) seen.set(tenure, sighting);
      else if (this.#gone.get(tenure) !== term) due.add(tenure);
    }
    const keys = [...due];
    for (const key of keys) seen.delete(key);
    const states = keys.length === 0 ? [] : await records.read(keys);
    const errors = new Map<string, unknown>();
    for (const [at, key] of keys.entries()) {
      try {
        const sighting = this.#see(key, records.parse(key, states[at] ?? null), !this.isMember(key));
        if (sighting !== undefined) seen.set(key, sighting);
      } catch (error) {
        errors.set(key, error);
      }
    }
    if (this.#gone.size >= REMEMBERED) this.#gone.clear();
    for (const { tenure, term } of holders) {
      const isMissing = states[keys.indexOf(tenure)] === null;
      if (isMissing && !this.isMember(tenure)) this.#gone.set(tenure, term);
    }
    const expired = [...seen].filter(
      ([key, sighting]) => revocableAt(sighting) <= this.#now() || this.#hasEnded(key, sighting),
    );
    for (const key of await this.#revoke(expired)) seen.delete(key);
    return ({ tenure, term }, tenant) => {
      if (errors.has(tenure)) throw errors.get(tenure);
      const sighting = seen.get(tenure);
      return this.#standingOf(tenure, tenant, sighting?.record.term === term ? sighting : undefined);
    };
  }

  /**
   * Asks a node of another cluster to give shards back, by writing their keys into the record of that node's tenure.
   * The node finds them with its next renewal.
   */
  async ask({ tenure, term }: Holder, shards: readonly string[]): Promise<void> {
    const { records } = this.#context;
    const [{ state, version }] = (await records.claim([tenure])) as [StoredRecord];
    const record = records.parse(tenure, state);
    if (record !== undefined && record.term !== term) return;
    const asked = [...new Set([...(record?.asked ?? []), ...shards])].slice(0, MAX_ASKED);
    await records.commit([{ key: tenure, version, state: record ? records.format({ ...record, asked }) : null }]);
  }

  isMember(tenure: string): boolean {
    return this.#context.node.standing(nodeIdOf(tenure)) === "member";
  }

  #now(): number {
    return this.#context.node.clock.now();
  }

  #hasEnded(tenure: string, { record }: Sighting): boolean {
    const ended = this.#ended.get(tenure);
    return ended?.term === record.term && record.beat <= ended.beat;
  }

  /**
   * When this node may read the tenure of another node again. If the store lacks `peek`, a read makes the holder's next
   * renewal fail, so the holder must get the time for two requests between two reads.
   */
  #nextReadAt({ isRival, readAt, record }: Sighting): number {
    return this.#context.records.canPeek ? -Infinity : readAt + (isRival ? BUSY_MS : DRIFT * record.trustMs);
  }

  async #look(tenures: readonly string[]): Promise<(readonly [string, Sighting])[]> {
    const { records } = this.#context;
    const states = tenures.length === 0 ? [] : await records.read(tenures);
    return tenures.flatMap((tenure, at) => {
      try {
        const isForeign = this.#sightings.get(tenure)?.isForeign === true && !this.isMember(tenure);
        const sighting = this.#see(tenure, records.parse(tenure, states[at] ?? null), isForeign);
        return sighting === undefined ? [] : [[tenure, sighting] as const];
      } catch {
        // Skip an unreadable record. `judge` reads it again when a shard is needed, and reports the error.
        return [];
      }
    });
  }

  #see(tenure: string, record: TenureRecord | undefined, isForeign: boolean): Sighting | undefined {
    const before = this.#sightings.get(tenure);
    this.#sightings.delete(tenure);
    if (record === undefined) return undefined;
    const isSame = before !== undefined && isSameRenewal(before.record, record);
    const isRival = isForeign && before?.isForeign === true && (before.isRival || !isSame);
    const sighting = { record, since: isSame ? before.since : this.#now(), readAt: this.#now(), isForeign, isRival };
    if (isRival && !isSame) this.#context.onRival(record.node);
    if (this.#sightings.size >= REMEMBERED) this.#sightings.delete(this.#sightings.keys().next().value as string);
    this.#sightings.set(tenure, sighting);
    if (this.#lastTerms.size >= REMEMBERED) this.#lastTerms.clear();
    this.#lastTerms.set(tenure, record.term);
    return sighting;
  }

  #standingOf(tenure: string, tenant: string, sighting: Sighting | undefined): Standing {
    if (sighting === undefined) {
      // The tenure under which the lock was taken is gone from the store. But a holder that cannot reach the store does
      // not know that, and may still serve reads because this node has promised to take no shard for a moment (see
      // `Witnesses`). Wait until that promise has run out.
      const expiresAt = promiseEndsAt(this.#context.promisedAt(nodeIdOf(tenure), tenant));
      return expiresAt <= this.#now() ? { kind: "over" } : { kind: "unknown", node: nodeIdOf(tenure), expiresAt };
    }
    const { node, side, trustMs } = sighting.record;
    if (sighting.isRival && sighting.readAt < sighting.since + trustMs + RENEW_MS) return { kind: "rival", node, side };
    return { kind: "unknown", node, expiresAt: revocableAt(sighting) };
  }

  /**
   * Revokes the expired tenures of other nodes, so that their locks can be taken: removes each record unless it was
   * renewed meanwhile. No later renewal of such a tenure succeeds.
   *
   * @returns the keys of the tenures whose records are gone
   */
  async #revoke(expired: readonly (readonly [string, Sighting])[]): Promise<string[]> {
    if (expired.length === 0) return [];
    if (expired.some(([key, sighting]) => !this.#hasEnded(key, sighting))) this.expiredAt = this.#now();
    const { records } = this.#context;
    const claimed = await records.claim(expired.map(([key]) => key));
    const removals = expired.flatMap(([key, sighting], at) => {
      const { state, version } = claimed[at] as StoredRecord;
      const record = records.parse(key, state);
      const isExpired = record === undefined || isSameRenewal(record, sighting.record);
      return isExpired ? { key, version, state: null, wasGone: record === undefined } : [];
    });
    const areRemoved = await records.commit(removals);
    return removals.filter(({ wasGone }, at) => wasGone || areRemoved[at]).map(({ key }) => key);
  }
}

function isSameRenewal(one: TenureRecord, other: TenureRecord): boolean {
  return one.term === other.term && one.beat === other.beat;
}
