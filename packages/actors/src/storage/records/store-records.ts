import type { RecordId, StoredRecord } from "@rollcall/core/store";
import type { OpenRecord } from "../gate/open-record.js";
import type { StoreQueue } from "../io/store-queue.js";
import type { Tenant } from "../session/shard-lock.js";
import type { StoreSession } from "../session/store-session.js";
import { claimShared, entityKeys, hasEntity, JOB_TYPE, recordIdFor } from "./job-collection.js";
import type { Opener, TypeRecords } from "./type-records.js";

/** Opens, reads and lists the records of one type in its store. A record is opened under the lock of its shard. */
export class StoreRecords implements TypeRecords {
  readonly #session: StoreSession;
  readonly #queue: StoreQueue;
  readonly #tenant: Tenant;
  readonly #needsLock: (shard: number) => boolean;
  readonly #collection: string;
  /** Whether scheduled jobs have their records in the same collection. */
  readonly #isShared: boolean;
  /**
   * By shard and key, the records of actors that have failed during an outage of the store. They stay open until the
   * outage is over, so that the actors can restart from them and serve reads.
   */
  readonly #kept = new Map<number, Map<string, OpenRecord>>();

  constructor(session: StoreSession, tenant: Tenant, collection: string, needsLock: (shard: number) => boolean) {
    this.#needsLock = needsLock;
    this.#session = session;
    this.#queue = session.requests;
    this.#tenant = tenant;
    this.#collection = collection;
    this.#isShared = tenant.name === JOB_TYPE;
    session.add(tenant);
  }

  get isUnavailable(): boolean {
    return this.#session.isUnavailableFor(this.#tenant);
  }

  async open(opener: Opener, key: string, shard: number): Promise<OpenRecord> {
    const kept = this.#kept.get(shard)?.get(key);
    if (kept !== undefined) {
      this.#kept.get(shard)?.delete(key);
      const record = kept.isUnread ? await this.#reread(kept) : kept;
      if (record && kept.permit.state() === "valid" && !(opener.needsRecord && kept.guard)) return record;
      this.close(shard);
    }
    const id = this.#idOf(key);
    const guard = opener.needsRecord ? undefined : this.#session.lockIdOf(this.#tenant, shard);
    const claim = (place: RecordId) => this.#queue.claim(place, opener, guard);
    const load = this.#isShared
      ? async () => await claimShared(id, await recordIdFor(this.#queue, id, "entity"), "entity", claim)
      : () => claim(id);
    const { permit, record } = await this.#queue.patiently(() => this.#lockAndLoad(shard, load), opener);
    return { id, ...record, shard, permit, commits: this.#queue };
  }

  close(shard: number, confirmed?: OpenRecord): void {
    if (confirmed === undefined || this.#isShared) {
      this.#session.close(this.#tenant, shard);
      return;
    }
    if (!this.#kept.has(shard)) {
      this.#kept.set(shard, new Map());
      void this.#queue.available().then(() => this.#closeKept(shard));
    }
    this.#kept.get(shard)?.set(confirmed.id.key, confirmed);
  }

  /** Does nothing: the store has the alarms already. */
  alarmsChanged(): void {}

  has(key: string): Promise<boolean> {
    const id = this.#idOf(key);
    return this.#query((queue) => (this.#isShared ? hasEntity(queue, id) : queue.has(id)));
  }

  read(key: string): Promise<StoredRecord | null | undefined> {
    const id = this.#idOf(key);
    return this.#query(async (queue) => await queue.read(this.#isShared ? await recordIdFor(queue, id, "entity") : id));
  }

  keys(from: string, limit: number): Promise<readonly string[]> {
    const query = { collection: this.#collection, from, limit };
    return this.#query((queue) => (this.#isShared ? entityKeys(queue, query) : queue.keys(query)));
  }

  release(shard: number): void {
    this.#closeKept(shard);
    this.#session.release(this.#tenant, shard);
  }

  returned(): Promise<void> {
    return this.#session.returned();
  }

  stop(): void {
    this.#session.remove(this.#tenant);
  }

  async #lockAndLoad<Found extends StoredRecord>(shard: number, load: () => Promise<Found>) {
    try {
      return await this.#session.open(this.#tenant, shard, load);
    } finally {
      // If the shard has left this node meanwhile, have its lock released as soon as its records are closed. That can
      // happen because a move waits for running actors, but not for a repair, or for the load of an actor that was
      // given up.
      if (!this.#needsLock(shard)) this.release(shard);
    }
  }

  async #reread(kept: OpenRecord): Promise<OpenRecord | undefined> {
    const record = await this.#queue.reread(kept.id, kept.version);
    return record && { ...kept, ...record, isUnread: false };
  }

  #closeKept(shard: number): void {
    for (let open = this.#kept.get(shard)?.size ?? 0; open > 0; open--) this.close(shard);
    this.#kept.delete(shard);
  }

  #idOf(key: string): RecordId {
    return { collection: this.#collection, key };
  }

  /**
   * Runs a read-only request, which needs no lock. Fails instead if this node has another database than the other
   * hosts.
   */
  async #query<Result>(request: (queue: StoreQueue) => Promise<Result>): Promise<Result> {
    try {
      const mismatch = this.#session.mismatchOf(this.#tenant);
      if (mismatch !== undefined) throw new Error(mismatch);
      return await this.#queue.patiently(() => request(this.#queue));
    } catch (error) {
      this.#session.suspect();
      throw error;
    }
  }
}
