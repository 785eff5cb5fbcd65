import { describeThrown, wallTime } from "@rollcall/core/internal";
import type { StoredAlarm, StoredRecord } from "@rollcall/core/store";
import { DistributedActor, Refusal, titleOf } from "../../kernel/index.js";
import {
  type EntityInspection,
  type InspectedAlarm,
  type Repair,
  type SendRepair,
  type Shard,
  type ShardGroup,
  toSentInspection,
} from "../../sharding/index.js";
import {
  alarmOf,
  BACKGROUND_ALARM,
  inspectSections,
  parseState,
  repairSend,
  type SetAlarm,
  shownAlarm,
  taskOfAlarm,
} from "../../storage/index.js";
import { keyOf } from "./shards/entity-name.js";

/** The part of an inspection that depends on what is stored. */
type Holdings = Pick<EntityInspection, "alarms" | "bytes" | "lists" | "problem" | "receipts" | "sends" | "values"> & {
  readonly exists?: boolean;
};

export interface EntityAdminContext {
  readonly group: ShardGroup;
  readonly shard: Shard;
  /** The name under which the shard is called. */
  readonly shardName: string;
  /** The node that asks. */
  readonly from: string;
  readonly exposesValues: boolean;
  readonly onRepaired?: ((name: string) => void) | undefined;
}

/** Serves `EntityOperations` on the owner of a shard. It is called like an actor, and is never spawned. */
export class EntityAdmin extends DistributedActor.with(
  "inspect",
  "restart",
  "fireAlarm",
  "deleteAlarm",
  "erase",
  "dropSend",
  "deliverSend",
) {
  readonly #context: EntityAdminContext;

  constructor(context: EntityAdminContext) {
    super();
    this.#context = context;
  }

  async inspect(name: string, withValues: boolean): Promise<EntityInspection> {
    const { exposesValues, group, shard } = this.#context;
    const type = group.type.name;
    if (withValues && !exposesValues) {
      throw new Refusal("INVALID_OPTION", `The values of ${type} are not shown. Host it with exposeValues: true.`);
    }
    shard.states.expire(shard.activations);
    const { exists, values, ...holdings } = this.#inMemory(name) ?? (await this.#inStore(name));
    const activation = shard.activations.get(name);
    const { cell } = activation ?? {};
    const resting = exists || shard.states.has(name) ? "passivated" : exists === undefined ? "unknown" : "absent";
    const isStarting = cell?.current === "onStart" && cell.runningMs !== undefined;
    return toSentInspection({
      type,
      key: keyOf(type, name),
      owner: group.services.node.self.toString(),
      status: cell === undefined ? resting : cell.isStopping ? "stopping" : isStarting ? "starting" : "running",
      waitingCalls: (cell?.waiting ?? 0) + shard.calls.waitingFor(name),
      call: cell?.runningMs === undefined ? undefined : { method: `${activation?.work}`, runningMs: cell.runningMs },
      openStreams: cell?.streams ?? 0,
      lastError: group.actorFailures.lastErrorOf(name),
      ...holdings,
      ...(withValues && { values }),
    });
  }

  restart(name: string, force: boolean): Promise<boolean> {
    return this.#repair("restart", name, force, {}, async (hasRun) => {
      this.#context.group.storage?.alarms.repaired(name);
      return hasRun;
    });
  }

  fireAlarm(name: string, force: boolean, alarm: string): Promise<boolean> {
    const now = () => Math.floor(wallTime(this.#context.group.services.node.clock));
    return this.#repair("fireAlarm", name, force, { alarm }, () => this.#setAlarm(name, alarm, now()));
  }

  deleteAlarm(name: string, force: boolean, alarm: string): Promise<boolean> {
    return this.#repair("deleteAlarm", name, force, { alarm }, () => this.#setAlarm(name, alarm, null));
  }

  erase(name: string, force: boolean): Promise<boolean> {
    const { group, shard } = this.#context;
    return this.#repair("erase", name, force, {}, async (hasRun) => {
      let hasExisted = hasRun || shard.states.has(name) || shard.states.alarms.of(name) !== undefined;
      // Delete the state in memory first, because the shard may move during the request to the store.
      shard.states.delete(name);
      if (group.storage === undefined || !this.#hasStore) shard.states.alarms.set(name, []);
      else {
        await group.storage.rewrite(name, ({ alarms, state }) => {
          hasExisted ||= state !== null || alarms.length > 0;
          return { state: null, alarms: alarms.map((alarm) => ({ name: alarm.name, at: null })), isLast: true };
        });
      }
      group.storage?.alarms.repaired(name, []);
      group.actorFailures.forget(name);
      return hasExisted;
    });
  }

  dropSend(name: string, force: boolean, send: string): Promise<boolean> {
    return this.#repairSend("dropSend", name, force, send);
  }

  deliverSend(name: string, force: boolean, send: string): Promise<boolean> {
    return this.#repairSend("deliverSend", name, force, send);
  }

  #repairSend(repair: SendRepair, name: string, force: boolean, send: string): Promise<boolean> {
    const { storage } = this.#context.group;
    const work = async () => storage !== undefined && this.#hasStore && repairSend(storage, name, repair, send);
    return this.#repair(repair, name, force, { send }, work);
  }

  #repair(
    repair: Repair | SendRepair,
    name: string,
    force: boolean,
    more: object,
    work: (hasRun: boolean) => Promise<boolean>,
  ) {
    const { from, group, shardName, shard } = this.#context;
    return shard.repair(name, force, async (hasRun) => {
      // Refuse the repair if the shard has closed. The caller repeats it at the next owner.
      if (!shard.isOpen) throw new Refusal("ACTOR_STOPPED", `${titleOf(name)} is moving.`, { actor: shardName });
      const hasApplied = await work(hasRun);
      if (hasApplied || repair === "restart") group.actorFailures.end(name);
      this.#context.onRepaired?.(name);
      const details = { ...group.type.about(name), repair, ...more, hasApplied, from };
      group.services.node.logger.warn(details, "an entity is repaired by request");
      return hasApplied;
    });
  }

  /** @param at null deletes the alarm. @returns whether it was there */
  async #setAlarm(name: string, shown: string, at: number | null): Promise<boolean> {
    const { group, shard } = this.#context;
    let alarm = shown;
    let isFound = false;
    let after: StoredAlarm[] = [];
    const change = (alarms: readonly StoredAlarm[]) => {
      alarm =
        (alarms.find((each) => each.name === shown) ?? alarms.find((each) => shownAlarm(each.name) === shown))?.name ??
        shown;
      after = alarms.filter((each) => each.name !== alarm);
      isFound = after.length < alarms.length;
      if (isFound && at !== null) after.push({ name: alarm, at });
    };
    if (group.storage === undefined || !this.#hasStore) {
      change(shard.states.alarms.of(name) ?? []);
      shard.states.alarms.set(name, after);
    } else {
      await group.storage.rewrite(name, ({ alarms, state }) => {
        change(alarms);
        const isLast = after.length === 0 && hasNoValues(state);
        return { state: isLast ? null : undefined, alarms: isFound ? [{ name: alarm, at }] : [], isLast };
      });
    }
    group.storage?.alarms.repaired(name, after);
    return isFound;
  }

  get #hasStore(): boolean {
    return this.#context.group.type.storage?.store !== undefined;
  }

  /** Inspects an entity from memory. Undefined if the store has to be read. */
  #inMemory(name: string): Holdings | undefined {
    const { shard } = this.#context;
    const hasStore = this.#hasStore;
    const contents = shard.activations.get(name)?.stored?.contents;
    if (contents !== undefined) {
      const sections = inspectSections(this.#context.group.storage, name, contents);
      const values = Object.fromEntries(Array.from(contents.values, ([field, { stored }]) => [field, stored]));
      return {
        alarms: listAlarms(contents.alarms, contents.runningTasks),
        bytes: hasStore ? contents.bytes : undefined,
        values,
        ...sections,
      };
    }
    // Do not read the store while the entity loads, because the read would wait behind that load.
    if (shard.activations.get(name)?.work === "loading") return { alarms: [], problem: "It waits for its store." };
    if (hasStore) return undefined;
    const alarms = shard.states.alarms.of(name) ?? [];
    return { exists: alarms.length > 0, alarms: listStored(alarms, undefined), values: {} };
  }

  async #inStore(name: string): Promise<Holdings> {
    const { storage, type } = this.#context.group;
    let record: StoredRecord | null | undefined;
    try {
      record = await storage?.read(keyOf(type.name, name));
    } catch (error) {
      return { alarms: [], problem: describeThrown(error) };
    }
    if (record === undefined) return { alarms: [], problem: `${type.storage?.store?.name} has no method read.` };
    const { alarms, state } = record ?? { alarms: [], state: null };
    if (state === null)
      return { exists: alarms.length > 0, alarms: listStored(alarms, undefined), bytes: 0, values: {} };
    try {
      const parsed = parseState(state);
      const { attempts, migrations, values } = parsed;
      const sections = inspectSections(storage, name, parsed);
      const sizes = Object.entries(values).map(([field, value]) => Buffer.byteLength(field + JSON.stringify(value)));
      const bytes = sizes.reduce((sum, size) => sum + size, 0);
      const known = Math.max(storage?.migrations.length ?? 0, storage?.readsUpToMigration ?? 0);
      const later = `A later release has put its state through migration ${migrations}, and this one reads up to ${known}.`;
      const problem = migrations > known && (sizes.length > 0 || alarms.length > 0) ? later : undefined;
      return { exists: true, alarms: listStored(alarms, attempts), bytes, values, problem, ...sections };
    } catch (error) {
      const problem = `Its state cannot be read: ${describeThrown(error)}.`;
      return { exists: true, alarms: listStored(alarms, undefined), bytes: Buffer.byteLength(state), problem };
    }
  }
}

function listStored(alarms: readonly StoredAlarm[], attempts: unknown): InspectedAlarm[] {
  const own = alarms.filter(({ name }) => name !== BACKGROUND_ALARM);
  return listAlarms(own.map((alarm) => [alarm.name, alarmOf(alarm, attempts)]));
}

function listAlarms(
  alarms: Iterable<readonly [string, SetAlarm]>,
  running?: ReadonlyMap<string, { readonly runningMs: number }>,
): InspectedAlarm[] {
  const listed = Array.from(alarms, ([alarm, { at, failures, nextAt }]) => {
    const name = taskOfAlarm(alarm);
    const task = name !== undefined && { task: { name, runningMs: running?.get(alarm)?.runningMs } };
    return { name: shownAlarm(alarm), at, attempts: failures, nextAt, ...task };
  });
  return listed.sort((one, other) => one.nextAt - other.nextAt);
}

function hasNoValues(state: string | null): boolean {
  try {
    if (state === null) return true;
    const { format, run, values } = parseState(state);
    return format === 1 && run === undefined && Object.keys(values).length === 0;
  } catch {
    // Assume that an unreadable state has values, so that it is not deleted.
    return false;
  }
}
