import { describeThrown } from "@rollcall/core/internal";
import type { RecordId } from "@rollcall/core/store";
import { type ActorCell, Refusal, titleOf } from "../kernel/index.js";
import type { AlarmHook } from "./alarms/instance-alarms.js";
import type { TypeAlarms } from "./alarms/type-alarms.js";
import type { OpenRecord } from "./gate/open-record.js";
import type { HostedGroup } from "./hosted-type.js";
import { StoredInstance, type StoredType } from "./instance/stored-instance.js";
import { toStoredKey } from "./records/stored-key.js";
import type { Opener, TypeRecords } from "./records/type-records.js";

export interface InstanceLoaderContext {
  readonly group: HostedGroup;
  readonly shared: StoredType;
  readonly records: TypeRecords;
  readonly alarms: TypeAlarms;
}

/** Gives the instances of one type their storage: opens the record, reads it, and runs the migrations. */
export class InstanceLoader {
  readonly #context: InstanceLoaderContext;
  #problem: string | undefined;
  #hasWarned = false;

  constructor(context: InstanceLoaderContext) {
    this.#context = context;
  }

  /** Why the last instance could not load its state, for `explain()`. Undefined once a load has succeeded. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** The key under which the record of an actor is stored. */
  keyOf(name: string): string {
    return toStoredKey(this.#context.group.type.storage?.keyOf(name) ?? name);
  }

  /**
   * Locks the shard and loads a record, so that this node may write it.
   *
   * @throws ActorError `STORE_UNAVAILABLE`, which says that the actor cannot start
   */
  async open(opener: Opener, key: string, shard: number): Promise<OpenRecord> {
    try {
      return await this.#context.records.open(opener, key, shard);
    } catch (cause) {
      const problem = `the state cannot be loaded: ${describeThrown(cause).replace(/\.$/, "")}`;
      throw this.#cannotStart("STORE_UNAVAILABLE", opener.name, problem, cause);
    }
  }

  /**
   * Loads the record of an instance that starts, runs the migrations, and resumes its alarms and sends.
   *
   * @throws ActorError `STORE_UNAVAILABLE` or `UNDECODABLE`
   */
  async load(cell: ActorCell, actor: AlarmHook): Promise<StoredInstance> {
    const { alarms, group, records, shared } = this.#context;
    const { name } = cell;
    const shard = group.type.shardOf(name);
    const record = await this.open(cell, this.keyOf(name), shard);
    if (record.state === null && record.alarms.length > 0) this.#warnOfUncountedMigrations(name);
    let instance: StoredInstance;
    try {
      instance = new StoredInstance(shared, cell, actor, record);
    } catch (cause) {
      records.close(shard);
      throw this.#unreadable(name, record.id, cause);
    }
    const entity = group.type.single === undefined ? group.shards[shard]?.activations.get(name) : undefined;
    if (entity !== undefined && shared.queue !== undefined) shared.live.add(instance, entity);
    try {
      await this.#prepare(instance, actor);
    } catch (error) {
      instance.end();
      throw error;
    }
    this.#problem = undefined;
    shared.largest?.set(name, instance.contents.bytes);
    if (cell.hasEnded) instance.end();
    else alarms.loaded(instance);
    if (instance.contents.sections !== undefined) void this.#resumeSections(instance);
    return instance;
  }

  /**
   * Resumes the background work of a loaded instance, such as undelivered sends. Waits while the store is read-only,
   * because that work would write, and the refused write would stop each instance as soon as it starts.
   */
  async #resumeSections(instance: StoredInstance): Promise<void> {
    if (instance.queue?.isReadOnly) await instance.queue.available();
    if (!instance.cell.hasEnded && instance.failure === undefined) instance.sectionTasks.loaded();
  }

  /**
   * Runs the migrations. If an alarm has caused the start, and a migration or a start hook is going to run, first
   * stores that the alarm has had another attempt. That code can crash the process just as `onAlarm` can, and the crash
   * has to count towards the alarm's attempts.
   */
  async #prepare(instance: StoredInstance, actor: object): Promise<void> {
    const { alarms, group, shared } = this.#context;
    const { cell, contents, id, name } = instance;
    // Count no attempt of an alarm while the store is read-only. The store would refuse that write, and the reads that
    // wait for this start would fail.
    const isForAlarm = shared.queue?.isReadOnly === false && alarms.isWaking(name);
    const countAttempt = () => {
      if (!cell.hasEnded) instance.attempts.begin();
      const flushing = instance.flush();
      flushing.catch(() => instance.attempts.unconfirmed());
      return flushing;
    };
    const isCounted = isForAlarm && contents.migrations < shared.migrations.length;
    if (isCounted) await countAttempt();
    try {
      await instance.migrate();
    } catch (cause) {
      if (isCounted) {
        instance.attempts.withdraw();
        await instance.flush();
      }
      throw this.#unreadable(name, id, cause);
    }
    if (isForAlarm && ("onStart" in group.type.actor.prototype || "onActivate" in actor)) await countAttempt();
  }

  #unreadable(name: string, { collection, key }: RecordId, cause: unknown): Refusal {
    const { queue } = this.#context.shared;
    queue?.countRefusal("unreadable");
    const what = `the state of ${JSON.stringify(key)} in ${collection} of ${queue?.name}`;
    const problem = `${what} cannot be read or migrated, and stays unchanged: ${describeThrown(cause)}`;
    return this.#cannotStart("UNDECODABLE", name, problem, cause);
  }

  #cannotStart(code: "STORE_UNAVAILABLE" | "UNDECODABLE", actor: string, problem: string, cause: unknown): Refusal {
    this.#problem = problem;
    return new Refusal(code, `${titleOf(actor)} cannot start: ${problem}.`, { actor, cause });
  }

  #warnOfUncountedMigrations(name: string): void {
    const { group, shared } = this.#context;
    if (this.#hasWarned || shared.queue === undefined || shared.migrations.length === 0) return;
    this.#hasWarned = true;
    const what = "alarms are stored without the number of their migrations, so they count as up to date";
    group.services.node.logger.warn(group.type.about(name), what);
  }
}
