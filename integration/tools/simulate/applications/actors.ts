import { DistributedActor, hasTask, startTask, type TaskRun } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import type { EntityHooks } from "@rollcall/entities";
import type { Audit, RoomInstance } from "./audit.ts";
import type { Host, Work } from "./work.ts";

/** An entity that counts its calls in memory, and hands the count over. */
export class Room extends DistributedActor.with("add") implements EntityHooks<number> {
  readonly #host: Host;
  readonly #audit: Audit;
  readonly #instance: RoomInstance;

  constructor(key: string, host: Host, audit: Audit) {
    super();
    this.#host = host;
    this.#audit = audit;
    this.#instance = { key, host, count: 0, working: 0, workedUntil: 0, hasPassivated: false };
  }

  onActivate(count: number | undefined): void {
    this.#instance.count = count ?? 0;
    this.#audit.activated(this.#instance, count);
  }

  async add(work: Work): Promise<number> {
    await this.#perform(work);
    return ++this.#instance.count;
  }

  async onPassivate(): Promise<number> {
    await this.#perform(this.#host.hookOf(this.#instance.key));
    this.#instance.hasPassivated = true;
    return this.#instance.count;
  }

  async #perform(work: Work): Promise<void> {
    this.#instance.working++;
    try {
      await this.#host.perform(work);
    } finally {
      this.#instance.working--;
      this.#instance.workedUntil = this.#audit.now;
    }
  }
}

/** An entity that stores the count of its calls. */
export class Account extends DistributedActor.with("add", "begin") {
  protected readonly host: Host;

  constructor(_key: string, host: Host) {
    super();
    this.host = host;
  }

  async add(work: Work): Promise<number> {
    await this.host.perform(work);
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    return count;
  }

  /** Starts a task of this duration, unless a task is running. */
  begin(ms: number): void {
    const { storage } = this.context;
    if (hasTask(storage, "work")) return;
    storage.set("ms", ms);
    startTask(storage, "work");
  }
}

/** A separate class, because a node treats a type with `onTask` differently when it leaves. */
export class AccountWithTasks extends Account {
  async onTask(_name: string, { signal }: TaskRun): Promise<void> {
    await sleep(this.host.clock, this.context.storage.get<number>("ms") ?? 0, signal);
  }
}
