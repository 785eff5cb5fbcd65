import type { RecordId, Store, StoredRecord, StoreRequest } from "@rollcall/core/store";
import type { StoreQueue } from "./io/store-queue.js";
import { writeOnce } from "./io/write-once.js";
import { claimShared, recordIdFor } from "./records/job-collection.js";
import type { Tenant } from "./session/shard-lock.js";
import type { StoreSession } from "./session/store-session.js";
import type { Term } from "./session/term.js";
import type { StorageHost } from "./session/vitals.js";

export interface JobLockContext {
  readonly name: string;
  /** Whether the job has work in progress. Another cluster that asks for the job's lock then waits a little. */
  readonly isBusy: () => boolean;
  /**
   * Whether the job can move back to this node, after the node had given it away, without interrupting a run on another
   * node.
   */
  readonly mayReturn: () => boolean;
}

/**
 * The storage of a scheduled job: it holds the lock that lets only one node run the job, and loads and writes the job's
 * record. A job has one shard, and so one lock.
 */
export class JobLock implements Tenant {
  readonly name: string;
  readonly #host: (() => StorageHost | undefined) | undefined;
  readonly #session: StoreSession;
  readonly #context: JobLockContext;
  readonly #queue: StoreQueue;
  #place: RecordId | undefined;
  #entered: Promise<Term> | undefined;

  constructor(session: StoreSession, context: JobLockContext, host?: () => StorageHost | undefined) {
    this.#host = host;
    this.#queue = session.requests;
    this.name = context.name;
    this.#session = session;
    this.#context = context;
    session.add(this);
  }

  get host(): StorageHost | undefined {
    return this.#host?.();
  }

  get isBusy(): boolean {
    return this.#context.isBusy();
  }

  /** The store of the job, wrapped so that its requests have timeouts, and fail if they reach another database. */
  get store(): Store {
    return this.#queue.store;
  }

  /**
   * Loads the job's record, which makes further writes of earlier instances fail. Jobs share their collection with the
   * entity type `job`. If such an entity has the record `id` already, the job gets another one (see
   * `job-collection.ts`), so use the returned `id` for writes.
   */
  async claim(id: RecordId, request: StoreRequest): Promise<StoredRecord & { readonly id: RecordId }> {
    this.#place ??= await recordIdFor(this.#queue, id, "job");
    const claim = async (place: RecordId) => (await this.store.claim([place], request))[0] as StoredRecord;
    const record = await claimShared(id, this.#place, "job", claim);
    this.#place &&= record.id;
    return record;
  }

  /** Replaces the state of a loaded record. @returns false if the load of another instance has fenced the write */
  write(
    { id, version }: { readonly id: RecordId; readonly version: number },
    state: string,
    signal: AbortSignal,
  ): Promise<boolean> {
    const write = { ...id, version, state, alarms: [], shard: 0 };
    return writeOnce(this.#queue, { write, signal, expectsConflicts: true, failure: (_, cause) => cause });
  }

  /**
   * Takes the job's lock, or checks that it is still valid. When this resolves, no other node may run the job. The lock
   * can be lost at any time afterwards.
   *
   * @throws Error that says why this node cannot have the lock
   */
  async hold(): Promise<void> {
    for (;;) {
      this.#entered ??= this.#session.enter(this, 0);
      const entered = this.#entered;
      const permit = await entered.catch((error: unknown) => {
        if (this.#entered === entered) this.#entered = undefined;
        throw error;
      });
      const isValid = await this.#session.confirm(permit);
      if (this.#entered !== entered) throw new Error("this node has given the job up");
      if (isValid) return;
      this.release();
    }
  }

  release(): void {
    const entered = this.#entered;
    this.#entered = this.#place = undefined;
    const leave = () => {
      this.#session.close(this, 0);
      if (this.#entered === undefined) this.#session.release(this, 0);
    };
    // Ignore the error, which the caller of `hold` gets.
    entered?.then(leave, () => {});
  }

  demand(): "start" {
    return "start";
  }

  setCordoned(isCordoned: boolean): void {
    if (isCordoned && this.#session.isRefused(this)) this.release();
  }

  lost(): void {
    this.release();
  }

  vacate(_shard: number, isUrgent: boolean): void {
    if (isUrgent || !this.#context.isBusy()) this.release();
  }

  /**
   * Resolves when the released lock is free, so that the job's next owner need not wait for this node. Also resolves if
   * the store is unavailable or takes too long.
   */
  async returned(): Promise<void> {
    await this.#session.returned();
  }

  close(): void {
    this.release();
    this.#session.remove(this);
  }
}
