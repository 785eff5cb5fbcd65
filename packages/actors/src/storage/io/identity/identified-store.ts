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
 * Attempts to write the identity while the loads of other nodes fence it, and the longest pause after the first
 * attempt, in milliseconds.
 */
const ATTEMPTS = 10;
const RETRY_MS = 10;
/** For so long after a request that has shown the identity, other requests need no further check. In milliseconds. */
const FRESH_MS = 2_000;
/** A failover holds up commits for at least so long, in milliseconds. */
const FAILOVER_MS = 50;
/** While checks fail, only so many writes wait for the next one. With their guards, they fit into a request. */
const MAX_UNCHECKED = 490;

/** A record that had at least this version. */
interface Mark extends RecordId {
  readonly version: number;
}

/** The store is not the database that this node has used. No wait mends that. */
export class WrongStoreError extends DiscoveryError {}

export interface IdentityHooks {
  /** What was read from the store may be wrong: the store has gone back in time, or was another one for a while. */
  readonly onDoubt: (hasGoneBack: boolean) => void;
  /** Whether this node waits for the store to have another identity. */
  readonly isAwaited: (id: string) => boolean;
  /** Called each time that the store is refused, and when it is accepted again. */
  readonly onRefusal?: () => void;
}

const highest = (marks: readonly Mark[]): Mark =>
  marks.reduce((one, other) => (other.version > one.version ? other : one));

/**
 * Wraps a store, and refuses it unless it is the database that this node has found at first. Each fencing load includes
 * a copy of the identity, so nothing is loaded from another database. A commit needs no check: it rests on the version
 * from a fencing load.
 *
 * After a restore under running nodes, a job keeps the progress that the cluster knows, so it repeats no occurrence.
 * Handed-over states from before the restore are dropped. An idle node notices an older dump of the same data only with
 * its next request to the store, and until then can still hand over such a state.
 */
export class IdentifiedStore implements Store {
  readonly name: string;
  readonly peek?: NonNullable<Store["peek"]>;
  readonly read?: NonNullable<Store["read"]>;
  /** Undefined until the store has responded. */
  id: string | undefined;
  /** Why this node refuses the store. */
  refusal: DiscoveryError | undefined;
  /** @internal While it is refused: the identity that it has now, if it has one. */
  replacedBy: string | undefined;
  /** How often the store has gone back in time, and when last. */
  rollbacks = 0;
  wentBackAt = -Infinity;
  /** @internal The number of responses that have shown that the store takes writes. */
  changes = 0;
  readonly onDoubt: IdentityHooks["onDoubt"];
  readonly isAwaited: IdentityHooks["isAwaited"];
  readonly #onRefusal: IdentityHooks["onRefusal"];
  readonly #store: Store;
  readonly #node: Pick<ActorRuntimeContext, "clock" | "logger" | "random" | "self">;
  /** The copy that this node uses, and its version after the last fencing load. */
  #copy: Mark | undefined;
  /** The last confirmed writes, for actors and for the tenure, and the last fencing load of an actor. */
  #written: { actor?: Mark; own?: Mark; loaded?: Mark } = {};
  readonly #created = new NewRecords();
  /** The writes of actors since the last renewal of the tenure that a failover may have followed. */
  #unchecked: Mark[] = [];
  #actorWrittenAt = -Infinity;
  #signing: Promise<RecordId> | undefined;
  /** Whether a request has failed, as in a failover, since the marks were compared. */
  #isSuspect = false;
  #shownAt = -Infinity;

  constructor(
    store: Store,
    node: Pick<ActorRuntimeContext, "clock" | "logger" | "random" | "self">,
    hooks: IdentityHooks,
  ) {
    const { peek, read } = store;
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
      // Only peek at the copy when actors load. Loads are frequent. Each update of one row would make the next one
      // slower while a long transaction is open.
      const peeked = ids.every(isInternal) ? undefined : idOf(copy);
      const records = await this.#store.claim([idOf(copy), ...ids], { ...request, peeked });
      const { state, version } = records[0] as StoredRecord;
      if (version > 0) this.changes++;
      if (rollbacks !== this.rollbacks || parseIdentity(state)?.id !== this.id) return records;
      if (peeked !== undefined && version === 0) this.#noteLoads(ids, records.slice(1), loaded, created);
      else if (version <= copy.version) this.wentBack(copy);
      if (this.#copy?.key === copy.key && version > this.#copy.version) this.#copy = { ...copy, version };
      // Check for a rollback if a missing record gets a lower version than the last new record. New records take their
      // versions from one clock or counter. That is no proof: a clock can also step back without a loss.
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
    const alarms = await this.#watched(this.#store.due(query, request));
    if (!this.#isFresh()) await this.verify(request);
    return alarms;
  }

  async keys(query: KeysQuery, request?: StoreRequest): Promise<readonly string[]> {
    const keys = await this.#watched(this.#store.keys(query, request));
    await this.verify(request);
    return keys;
  }

  /**
   * Checks the identity, and creates it in a new store. Then writes the id of this node to a copy, where only the nodes
   * of the same database can see it.
   *
   * @returns that copy
   */
  sign(request?: StoreRequest): Promise<RecordId> {
    this.#signing ??= this.#watched(this.#sign(request)).finally(() => {
      this.#signing = undefined;
    });
    return this.#signing;
  }

  /** The node that has written a copy last. */
  async signerOf(copy: RecordId, request?: StoreRequest): Promise<string | undefined> {
    const [state] = (await this.peek?.([copy], request)) ?? [(await this.claim([copy], request))[0]?.state];
    return parseIdentity(state)?.by;
  }

  /** Finds out whether the store has gone back behind what it has confirmed. Rejects if it is another one. */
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
    // Of the missing records, only the copy and new records count as lost. Others may have been removed in good order.
    const lost =
      marks.find((mark, at) => (versionOf(mark) ?? (at === 0 ? 0 : Infinity)) < mark.version) ??
      created.find(
        (record) => versionOf(record) === undefined && this.#created.isLost(record, versionOf(record.guard)),
      );
    if (lost !== undefined && rollbacks === this.rollbacks && this.#copy !== undefined) this.wentBack(lost);
  }

  /**
   * Reports a rollback of the store, which restarts the stored actors.
   *
   * @param record a record that is older than the store has confirmed
   */
  wentBack({ collection, key }: RecordId): void {
    const what = "the store has gone back in time, so confirmed writes may be lost, and the stored actors restart";
    let advice = "Look for a restore, or a failover to a replica that lags";
    // A deletion leaves the same records as the loss of the first write.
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
   * Looks for a rollback in the records of a fencing load that has left the copy unchanged. `loaded` and `created` are
   * from before its request.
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
      // Forget the last load. Otherwise each check would read its state, however large that is.
      delete this.#written.loaded;
      return;
    }
    this.#written.actor = mark;
    if (now < this.#actorWrittenAt + FAILOVER_MS) this.#unchecked.pop();
    if (this.#store.read !== undefined && this.#unchecked.length < MAX_UNCHECKED) this.#unchecked.push(mark);
    this.#actorWrittenAt = now;
  }

  /** Looks for writes that were lost between two renewals. A loss that includes a renewal fences the next renewal. */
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
      // The marks stay for the next renewal. The next load compares, too, and reports the error.
    }
  }

  /** @internal Rejects if the store is another one. */
  async verify(request: StoreRequest | undefined): Promise<void> {
    await (this.read === undefined ? this.claim([], request) : this.read([], request));
  }

  async #withCopy<Found extends StoredRecord | null>(
    request: StoreRequest | undefined,
    load: (copy: Mark) => Promise<readonly Found[]>,
  ): Promise<readonly Found[]> {
    // Compare first: a fencing load can raise a version above its mark, and so hide a rollback.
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
      // Report a rollback: the store has the same identity, and lacks the copy that this node has written.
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
      // Peek first. A fencing load would fence the node that is creating the identity, and leave rows in a database
      // that is refused.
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
      // Choose a random copy for each attempt: a busy node that loads the same copy would fence each write.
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

  /** @returns the id in the state of the original. @throws DiscoveryError unless it is that of this store */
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
