import { DiscoveryError, sleep } from "@rollcall/core";
import { backoffMs } from "@rollcall/core/internal";
import type {
  ClaimRequest,
  DueAlarm,
  DueQuery,
  KeysQuery,
  RecordId,
  RecordWrite,
  Store,
  StoredRecord,
  StoreRequest,
  WriteResult,
} from "@rollcall/core/store";
import type { ActorRuntimeContext } from "../../../kernel/index.js";
import { anyCopy, copyOf, formatIdentity, newId, originalOf, parseIdentity } from "./identity-record.js";
import { type NewRecord, NewRecords } from "./new-records.js";
import { idOf, isInternal, nameOf } from "./record-names.js";

/**
 * How often a node tries to write the record that identifies the database, or a copy of it. An attempt fails if another
 * node loads that record meanwhile.
 */
const ATTEMPTS = 10;
/** The base of the random backoff between two attempts to write the identity, in milliseconds. */
const RETRY_MS = 10;
/**
 * For so long after a response has shown that the store is still the same database, loads and listings of alarms need
 * no separate check of it. In milliseconds.
 */
const FRESH_MS = 2_000;
/**
 * The least time that a failover of the database is assumed to take, in milliseconds. A failover can lose the last
 * writes before it. If two writes are confirmed within this time, no failover came between them, so the node checks
 * only the later one for a loss.
 */
const FAILOVER_MS = 50;
/**
 * The most confirmed writes that the node remembers, to check later that the store has not lost them. They pile up
 * while checks fail. So many still fit into one request, together with the locks of their shards.
 */
const MAX_UNCHECKED = 490;

/**
 * A record, and a version that the store has confirmed for it. A lower version later shows that the store has gone back
 * in time.
 */
interface Mark extends RecordId {
  readonly version: number;
}

/**
 * The store is not the database that this node has used. Waiting does not mend that, so the request is not repeated.
 */
export class WrongStoreError extends DiscoveryError {}

export interface IdentityHooks {
  /**
   * Called when what was read from the store may be wrong: the store has gone back in time (`hasGoneBack`), or was
   * another database for a while.
   */
  readonly onDoubt: (hasGoneBack: boolean) => void;
  /**
   * Whether this node should accept a store with this new identity, because it is the database of the other hosts.
   * Otherwise a node refuses any database but its first.
   */
  readonly isAwaited: (id: string) => boolean;
  /** Called each time that the node refuses the store as another database, and when it accepts the store again. */
  readonly onRefusal?: () => void;
}

const highest = (marks: readonly Mark[]): Mark =>
  marks.reduce((one, other) => (other.version > one.version ? other : one));

/**
 * Wraps a store, and notices when it becomes another database, or goes back in time.
 *
 * The address of a database can come to lead elsewhere, and a restore or a failover can lose confirmed writes. The
 * actors in memory then no longer fit their records. So each store has an identity, a record that its first node
 * creates (`identity-record.ts`), and the node refuses the store unless it is the database that it has found at first.
 * The only exception is a change to the database of the other hosts. To notice a rollback, the node remembers some
 * versions that the store has confirmed (*marks*), and the records that it has created (`NewRecords`). It compares them
 * with the store after failures and after renewals of its tenure, and restarts the stored actors if a write is lost.
 *
 * What has to stay true: each fencing load (one that raises the versions of its records) includes a copy of the
 * identity, so nothing is loaded from another database. A commit needs no check, because it depends on the version from
 * a fencing load. `ServiceAdmission` keeps two services from using the same records.
 *
 * After a restore under running nodes, a job keeps the progress that the cluster knows, so it repeats no occurrence.
 * Handed-over states from before the restore are dropped. An idle node notices an older dump of the same data only with
 * its next request to the store, and until then can still hand over such a state.
 */
export class IdentifiedStore implements Store {
  readonly name: string;
  readonly dueOfAll?: NonNullable<Store["dueOfAll"]>;
  readonly peek?: NonNullable<Store["peek"]>;
  readonly read?: NonNullable<Store["read"]>;
  /** The identity of the database that this node uses. Undefined until the store has responded. */
  id: string | undefined;
  /**
   * The error with which requests fail while the store is not the database that this node has used. Otherwise
   * undefined.
   */
  refusal: DiscoveryError | undefined;
  /**
   * While this node refuses the store: the identity of the database that it finds there now, if that has one. The node
   * tells the other hosts of it.
   */
  replacedBy: string | undefined;
  /**
   * How often this node has found that the store has gone back in time, and so lost writes. A change shows that what
   * was read before may be outdated.
   */
  rollbacks = 0;
  /**
   * When this node last found that the store has gone back in time. Version conflicts shortly afterwards are blamed on
   * that.
   */
  wentBackAt = -Infinity;
  /**
   * The number of responses that have shown that the store takes writes. When it grows, a read-only phase is over.
   */
  changes = 0;
  readonly onDoubt: IdentityHooks["onDoubt"];
  readonly isAwaited: IdentityHooks["isAwaited"];
  readonly #onRefusal: IdentityHooks["onRefusal"];
  readonly #store: Store;
  readonly #node: Pick<ActorRuntimeContext, "clock" | "logger" | "random" | "self">;
  /**
   * The copy of the identity record that this node includes in its loads, to see that they come from the right
   * database. Its version is the latest confirmed one, so a lower version shows that the store has lost writes.
   */
  #copy: Mark | undefined;
  /**
   * The latest versions that the store has confirmed: of the last write of an actor, of the last write of this node's
   * tenure or of a shard's lock (`own`), and of the last load of an actor. A lower version later shows that the store
   * has lost writes.
   */
  #written: { actor?: Mark; own?: Mark; loaded?: Mark } = {};
  readonly #created = new NewRecords();
  /**
   * The confirmed writes of actors that a failover may have lost since. They are checked after the next renewal of this
   * node's tenure in the store.
   */
  #unchecked: Mark[] = [];
  #actorWrittenAt = -Infinity;
  #signing: Promise<RecordId> | undefined;
  /**
   * Whether the next load first has to check that the store has lost no confirmed writes. Set when a request fails, as
   * in a failover, or a write meets a version conflict. Cleared when such a check begins.
   */
  #isSuspect = false;
  #shownAt = -Infinity;

  constructor(
    store: Store,
    node: Pick<ActorRuntimeContext, "clock" | "logger" | "random" | "self">,
    hooks: IdentityHooks,
  ) {
    const { dueOfAll, peek, read } = store;
    if (dueOfAll) this.dueOfAll = (queries, request) => this.#listed(dueOfAll.call(store, queries, request), request);
    this.onDoubt = hooks.onDoubt;
    this.isAwaited = hooks.isAwaited;
    this.#onRefusal = hooks.onRefusal;
    this.name = store.name;
    this.#store = store;
    this.#node = node;
    if (peek !== undefined) this.peek = (ids, request) => this.#watched(peek.call(store, ids, request));
    if (read === undefined) return;
    this.read = (ids, request) => this.#withCopy(request, (copy) => read.call(store, [idOf(copy), ...ids], request));
  }

  async claim(ids: readonly RecordId[], request?: ClaimRequest): Promise<readonly StoredRecord[]> {
    const { rollbacks } = this;
    return await this.#withCopy(request, async (copy) => {
      const { actor, loaded } = this.#written;
      const newest = (actor && this.#created.get(actor)?.version) ?? 0;
      const created = ids.map((id) => this.#created.get(id));
      // If actors load, ask the store to only read the copy of the identity, and not to raise its version. Loads are
      // frequent, and each update of that one row would make the next one slower while a long transaction is open.
      const peeked = ids.every(isInternal) ? undefined : idOf(copy);
      const records = await this.#store.claim([idOf(copy), ...ids], { ...request, peeked });
      const { state, version } = records[0] as StoredRecord;
      if (version > 0) this.changes++;
      if (rollbacks !== this.rollbacks || parseIdentity(state)?.id !== this.id) return records;
      if (peeked !== undefined && version === 0) this.#noteLoads(ids, records.slice(1), loaded, created);
      else if (version <= copy.version) this.wentBack(copy);
      if (this.#copy?.key === copy.key && version > this.#copy.version) this.#copy = { ...copy, version };
      // New records take their versions from one clock or counter of the store. If it is now behind the last record
      // that this node has created, the store may have lost writes. A clock can also just step back, so let `compare`
      // decide. A result with a `guard` is a missing record, and its `version` is the one that a new record would have
      // got.
      if (records.some((record) => record.guard !== undefined && record.version < newest)) await this.compare(request);
      return records;
    });
  }

  async commit(writes: readonly RecordWrite[], request?: StoreRequest): Promise<readonly WriteResult[]> {
    if (this.refusal !== undefined) throw this.refusal;
    const { rollbacks } = this;
    const isRenewal = writes[0]?.collection.endsWith("/$/tenures") === true;
    const unchecked = isRenewal ? [...this.#unchecked] : [];
    const created = isRenewal ? this.#created.all : [];
    this.#created.sending(writes);
    const results = await this.#watched(this.#store.commit(writes, request));
    if (results.includes("ok")) this.changes++;
    const write = writes.findLast(({ guard, isLast }, at) => results[at] === "ok" && !(guard && isLast));
    if (results.includes("fenced")) this.#isSuspect = true;
    if (write === undefined || rollbacks !== this.rollbacks) return results;
    const { collection, key, version } = write;
    this.#note({ collection, key, version: version + 1 });
    if (this.#store.read !== undefined) this.#created.written(writes, results);
    if (unchecked.length + created.length > 0) void this.#check(unchecked, created, request);
    return results;
  }

  async due(query: DueQuery, request?: StoreRequest): Promise<readonly DueAlarm[]> {
    return await this.#listed(this.#store.due(query, request), request);
  }

  async #listed<Alarms>(listing: Promise<Alarms>, request: StoreRequest | undefined): Promise<Alarms> {
    const alarms = await this.#watched(listing);
    if (!this.#isFresh()) await this.verify(request);
    return alarms;
  }

  async keys(query: KeysQuery, request?: StoreRequest): Promise<readonly string[]> {
    const keys = await this.#watched(this.#store.keys(query, request));
    await this.verify(request);
    return keys;
  }

  /**
   * Checks the identity of the store, and creates it in a new store. Then writes the id of this node (its signature)
   * into a copy of the identity record, where only the nodes of the same database can see it. Another node can thus
   * tell this database from a restored backup of it.
   *
   * @returns the id of that copy
   */
  sign(request?: StoreRequest): Promise<RecordId> {
    this.#signing ??= this.#watched(this.#sign(request)).finally(() => {
      this.#signing = undefined;
    });
    return this.#signing;
  }

  /**
   * Reads the signature in a copy of the identity record: the id of the node that has written the copy last. It shows
   * whether that node uses the same database as this one.
   */
  async signerOf(copy: RecordId, request?: StoreRequest): Promise<string | undefined> {
    const [state] = (await this.peek?.([copy], request)) ?? [(await this.claim([copy], request))[0]?.state];
    return parseIdentity(state)?.by;
  }

  /**
   * Checks whether the store has lost writes (a rollback): reads records whose versions the store has confirmed, and
   * calls {@link wentBack} if one is older now. Rejects if the store is another database. Does nothing if the store
   * lacks `read`.
   */
  async compare(request?: StoreRequest, ...further: readonly Mark[]): Promise<void> {
    const { rollbacks } = this;
    const copy = this.#copy;
    if (copy === undefined || this.#store.read === undefined) return;
    const confirmed = [copy, ...further, ...Object.values(this.#written), ...this.#created.all.slice(-1)];
    const created = confirmed.flatMap((mark) => this.#created.get(mark) ?? []);
    const marks = [...Map.groupBy([...confirmed, ...created.map(({ guard }) => guard)], nameOf).values()].map(highest);
    const ids = [originalOf(this.#node.self.system), ...marks.map(idOf)];
    this.#isSuspect = false;
    const [original, ...records] = await this.#watched(this.#store.read(ids, request));
    this.#accept(original?.state ?? null);
    const versions = new Map(marks.map((mark, at) => [nameOf(mark), records[at]?.version]));
    const versionOf = (id: RecordId) => versions.get(nameOf(id));
    // Of the missing records, count only the copy of the identity and newly created records as lost writes. Other
    // records may have been removed on purpose.
    const lost =
      marks.find((mark, at) => (versionOf(mark) ?? (at === 0 ? 0 : Infinity)) < mark.version) ??
      created.find(
        (record) => versionOf(record) === undefined && this.#created.isLost(record, versionOf(record.guard)),
      );
    if (lost !== undefined && rollbacks === this.rollbacks && this.#copy !== undefined) this.wentBack(lost);
  }

  /**
   * Reports that the store has lost confirmed writes, as after a restore. The stored actors then restart, because their
   * states in memory no longer fit their records.
   *
   * @param record a record that is older than the store has confirmed
   */
  wentBack({ collection, key }: RecordId): void {
    const what = "the store has gone back in time, so confirmed writes may be lost, and the stored actors restart";
    let advice = "Look for a restore, or a failover to a replica that lags";
    // Mention deletion as a cause for a new record: deleting it looks the same as the loss of its first write.
    if (this.#created.get({ collection, key }) !== undefined)
      advice += ". This record is new, so deleting it by hand causes this error, too";
    this.#node.logger.error({ store: this.name, collection, key }, `${what}. ${advice}`);
    this.rollbacks++;
    this.wentBackAt = this.#node.clock.now();
    this.#copy &&= { ...this.#copy, version: 0 };
    this.#forgetMarks();
    this.onDoubt(true);
  }

  #isFresh(): boolean {
    return this.refusal === undefined && this.#node.clock.now() < this.#shownAt + FRESH_MS;
  }

  #forgetMarks(): void {
    this.#written = {};
    this.#unchecked = [];
    this.#created.forget();
  }

  /**
   * Looks for signs that the store has lost confirmed writes, in the records that a load has returned. This is needed
   * if the load has left the copy of the identity unchanged, so that the copy's version shows nothing. `loaded` and
   * `created` are what this node knew before the request.
   */
  #noteLoads(
    ids: readonly RecordId[],
    records: readonly StoredRecord[],
    loaded: Mark | undefined,
    created: readonly (NewRecord | undefined)[],
  ): void {
    const lost = records.findIndex(({ guard, version }, at) => {
      const [id, record] = [ids[at] as RecordId, created[at]];
      if (guard !== undefined) return record !== undefined && this.#created.isLost(record, guard.version);
      return id.key === loaded?.key && id.collection === loaded.collection && version <= loaded.version;
    });
    const last = records.findLastIndex(({ guard }) => guard === undefined);
    if (lost >= 0) this.wentBack(ids[lost] as RecordId);
    else if (last >= 0)
      this.#written.loaded = { ...(ids[last] as RecordId), version: (records[last] as StoredRecord).version };
  }

  #note(mark: Mark): void {
    const now = this.#node.clock.now();
    this.#shownAt = now;
    if (mark.collection.includes("/$/")) {
      this.#written.own = mark;
      // Forget the version of the last loaded record. Otherwise each check for lost writes would read that record's
      // state, however large.
      delete this.#written.loaded;
      return;
    }
    this.#written.actor = mark;
    if (now < this.#actorWrittenAt + FAILOVER_MS) this.#unchecked.pop();
    if (this.#store.read !== undefined && this.#unchecked.length < MAX_UNCHECKED) this.#unchecked.push(mark);
    this.#actorWrittenAt = now;
  }

  /**
   * Looks for writes of actors that the store has lost between two renewals of this node's tenure. A loss that includes
   * a renewal needs no such check, because the next renewal then fails with a version conflict.
   */
  async #check(
    marks: readonly Mark[],
    created: readonly NewRecord[],
    request: StoreRequest | undefined,
  ): Promise<void> {
    try {
      await this.compare(request, ...marks);
      this.#unchecked = this.#unchecked.filter((mark) => !marks.includes(mark));
      this.#created.forget(created);
    } catch {
      // The check for lost writes has failed, so these writes are checked after the next renewal of the tenure. The
      // next load checks, too, and reports the error.
    }
  }

  /**
   * Checks that the store is still the same database, with a request that loads no actor. Rejects if it is another one.
   */
  async verify(request: StoreRequest | undefined): Promise<void> {
    await (this.read === undefined ? this.claim([], request) : this.read([], request));
  }

  async #withCopy<Found extends StoredRecord | null>(
    request: StoreRequest | undefined,
    load: (copy: Mark) => Promise<readonly Found[]>,
  ): Promise<readonly Found[]> {
    // Check for lost writes first, and only then load. A load can raise a version above the confirmed one, and so hide
    // the loss.
    if (this.#isSuspect || !this.#isFresh()) await this.compare(request);
    if (this.#copy === undefined || this.refusal !== undefined) await this.sign(request);
    for (let isAgain = false; ; isAgain = true) {
      const [{ id, rollbacks }, copy] = [this, this.#copy as Mark];
      const [found, ...records] = await this.#watched(load(copy));
      if (parseIdentity(found?.state)?.id === this.id) {
        this.#shownAt = this.#node.clock.now();
        return records;
      }
      if (isAgain) throw this.#error("its responses come from different databases. Check where its address leads");
      await this.sign(request);
      // Report that the store has lost writes: it is the same database, but lacks the copy of the identity that this
      // node has written.
      if (copy.version > 0 && id === this.id && rollbacks === this.rollbacks) this.wentBack(copy);
    }
  }

  async #sign(request: StoreRequest | undefined): Promise<RecordId> {
    const { clock, logger, random, self } = this.#node;
    const store = this.#store;
    const write = async (record: RecordId, { version }: StoredRecord, state: string) =>
      (await store.commit([{ ...record, version, state, alarms: [], shard: 0 }], request))[0] === "ok";
    const original = originalOf(self.system);
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      if (attempt > 0) await sleep(clock, random() * backoffMs(attempt, RETRY_MS), request?.signal);
      // First read the identity without changing its version (`peek`). A `claim` would disturb a node that is just
      // creating the identity, and leave rows in a database that is refused.
      let [state = null] = (await store.peek?.([original], request)) ?? [];
      if (this.id === undefined ? parseIdentity(state) === undefined : store.peek === undefined) {
        const [record] = (await store.claim([original], request)) as [StoredRecord];
        // Replace a damaged identity like a missing one if this node is starting: it has nothing to compare it with.
        const isNew = parseIdentity(record.state) === undefined && this.id === undefined;
        if (isNew && record.state !== null)
          logger.warn({ store: this.name, ...original }, "the identity of the store is damaged, and is replaced");
        state = isNew ? formatIdentity({ id: newId(clock, random) }) : record.state;
        if (isNew && !(await write(original, record, state as string))) continue;
      }
      const id = this.#accept(state);
      // Choose a random copy of the identity record for each attempt: a busy node that loads the same copy could keep
      // raising its version, so that each write would fail.
      const copy = copyOf(self.system, anyCopy(random));
      const [record] = (await store.claim([copy], request)) as [StoredRecord];
      if (!(await write(copy, record, formatIdentity({ id, by: self.id })))) continue;
      this.#copy = { ...copy, version: record.version + 1 };
      this.changes++;
      this.#shownAt = clock.now();
      return copy;
    }
    throw this.#error("the store fences each commit of this node");
  }

  /**
   * Checks the stored state of the identity record against the identity that this node knows. Adopts the stored
   * identity if the node knows none yet, or if the other hosts use that database. Otherwise a difference makes the node
   * refuse the store.
   *
   * @returns the identity
   * @throws DiscoveryError if the identity is missing, damaged or that of another database
   */
  #accept(state: string | null): string {
    const { logger, self } = this.#node;
    const found = parseIdentity(state)?.id;
    if (found !== undefined && found !== this.id && (this.id === undefined || this.isAwaited(found))) {
      this.id = found;
      this.#copy = undefined;
      this.#forgetMarks();
    }
    const wasRefused = this.refusal !== undefined;
    if (found === undefined || found !== this.id) {
      const back = "Bring the database back; or, if the change is deliberate, restart the nodes in any order";
      let why = `it is another database than before: its identity is ${found}, and was ${this.id}. ${back}`;
      if (state === null) why = `its records have vanished, and its identity ${this.id} with them. ${back}`;
      else if (found === undefined)
        why = `the record "id" in ${originalOf(self.system).collection} is damaged. Restore it, or restart the nodes in any order`;
      this.refusal = this.#error(why);
      if (!wasRefused) logger.error({ store: this.name, err: this.refusal }, "this node refuses its store");
      this.replacedBy = found;
      this.#onRefusal?.();
      throw this.refusal;
    }
    this.refusal = this.replacedBy = undefined;
    if (!wasRefused) return found;
    this.#onRefusal?.();
    this.onDoubt(false);
    return found;
  }

  async #watched<Result>(request: Promise<Result>): Promise<Result> {
    try {
      return await request;
    } catch (error) {
      this.#isSuspect = true;
      throw error;
    }
  }

  #error(why: string): DiscoveryError {
    return new WrongStoreError("UNAVAILABLE", `${this.name}: ${why}.`, { adapter: this.name });
  }
}
