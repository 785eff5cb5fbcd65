import { Alarm, type Clock } from "@rollcall/core";
import type { RecordId, Store, StoredRecord, StoreRequest } from "@rollcall/core/store";
import { placeOf, sharerOf, spareOf } from "../requests/job-collection.js";
import type { StoreQueue } from "../requests/store-queue.js";
import type { Tenant } from "./slot-hold.js";
import type { Tenancy } from "./tenancy.js";
import type { Term } from "./term.js";

const RETURN_EVERY_MS = 1_000;

export interface LoneTenantContext {
  readonly name: string;
  /** Whether work is in progress, for which another cluster should wait a little. */
  readonly isBusy: () => boolean;
  /** Whether it can move back to this node without interrupting another one. */
  readonly mayReturn: () => boolean;
  readonly standAside: (isAside: boolean) => void;
}

/** The one slot of a job, which keeps its record by itself. */
export class LoneTenant implements Tenant {
  readonly name: string;
  readonly #tenancy: Tenancy;
  readonly #context: LoneTenantContext;
  readonly #return: Alarm;
  readonly #clock: Clock;
  readonly #queue: StoreQueue;
  #place: RecordId | undefined;
  #entered: Promise<Term> | undefined;

  constructor(tenancy: Tenancy, clock: Clock, context: LoneTenantContext, queue: StoreQueue) {
    this.#queue = queue;
    this.name = context.name;
    this.#tenancy = tenancy;
    this.#context = context;
    this.#return = new Alarm(clock, (now) => {
      if (context.mayReturn()) context.standAside(false);
      else this.#return.ringAt(now + RETURN_EVERY_MS);
    });
    this.#clock = clock;
    tenancy.add(this);
  }

  /** Its requests have timeouts, and fail if the database is another one. */
  get store(): Store {
    return this.#queue.store;
  }

  /** Claims the record of the job. If an entity has its id, the job gets another one. */
  async claim(id: RecordId, request: StoreRequest): Promise<StoredRecord & { readonly id: RecordId }> {
    this.#place ??= await placeOf(this.#queue, id, "job");
    const place = this.#place;
    const [record] = (await this.store.claim([place], request)) as [StoredRecord];
    if (place.key !== id.key || sharerOf(record) !== "entity") return { ...record, id: place };
    this.#place = spareOf(id, "job");
    return await this.claim(id, request);
  }

  /** Resolves when no other node has the slot, at that moment. @throws Error that says why this node cannot have it */
  async hold(): Promise<void> {
    const { requests } = this.#tenancy;
    for (;;) {
      this.#entered ??= this.#tenancy.enter(this, 0);
      const entered = this.#entered;
      const term = await entered.catch((error: unknown) => {
        if (this.#entered === entered) this.#entered = undefined;
        throw error;
      });
      const isTrusted = await term.settled();
      if (this.#entered !== entered) throw new Error("this node has given the job up");
      if (isTrusted) return;
      if (!term.isOver || requests.stopped.aborted) throw new Error(requests.problem ?? "the store does not respond");
      this.release();
    }
  }

  release(): void {
    const { holds } = this.#tenancy;
    const entered = this.#entered;
    this.#entered = this.#place = undefined;
    const leave = () => {
      holds.leave(this, 0);
      if (this.#entered === undefined) holds.release(this, 0);
    };
    // The caller of `hold` has the error.
    entered?.then(leave, () => {});
  }

  demand(): "start" {
    return "start";
  }

  standAside(isAside: boolean): void {
    this.#return.ringAt(isAside ? Infinity : this.#clock.now());
    if (isAside) this.#context.standAside(true);
    if (this.#tenancy.isRefused(this)) this.release();
  }

  lost(): void {
    this.release();
  }

  vacate(_slot: number, isUrgent: boolean): void {
    if (isUrgent || !this.#context.isBusy()) this.release();
  }

  /** Resolves when the next owner need not wait for this node. */
  async returned(): Promise<void> {
    await this.#tenancy.returned();
  }

  close(): void {
    this.#return.stop();
    this.release();
    this.#tenancy.remove(this);
  }
}
