import { DeadlineTimer, wallTime } from "@rollcall/core/internal";
import type { StoredAlarm } from "@rollcall/core/store";
import type { UniqueNode } from "@rollcall/membership/internal";
import {
  type ActorError,
  type ActorServices,
  type AlarmsExplanation,
  afterInterruption,
  type Delivery,
  type HungTasks,
  inScope,
  isActorError,
  LAST_RETRY_MS,
  SlowHooks,
  titleOf,
} from "../../kernel/index.js";
import { type SetAlarm, shownAlarm, taskOfAlarm } from "../gate/stored-state.js";
import { ForeignLockError } from "../session/shard-lock.js";
import type { StoreSession } from "../session/store-session.js";
import type { AttemptRules, NamedAlarm } from "./alarm-attempts.js";
import { AlarmListing } from "./alarm-listing.js";
import { AlarmTimers, HORIZON_MS, type Woken } from "./alarm-timers.js";
import type { AlarmedInstance, AlarmedNode, AlarmedShard, AlarmedType, StrayAlarm } from "./alarmed-type.js";
import type { AlarmHook } from "./instance-alarms.js";
import { OpenShards } from "./open-shards.js";

/** The usual pause between two looks for the stored alarms that are due soon (listings), in milliseconds. */
const LIST_EVERY_MS = HORIZON_MS / 2;
/**
 * The pause before this node looks for the due alarms of shards that it has just got, and before it tries again to
 * deliver an alarm that had to wait. In milliseconds.
 */
const LIST_SOON_MS = 100;
/** The pause before the store is asked for due alarms again after that request has failed, in milliseconds. */
const LIST_AGAIN_MS = 1_000;
/**
 * Bounds the memory for alarms that were read from the store and still wait to fire. Once this many wait, the reading
 * pauses before its next page.
 */
const MAX_LISTED = 20_000;
/** The codes of errors that usually pass soon. An alarm that fails with one of them gets only a short backoff. */
const TRANSIENT_CODES = new Set(["STORE_UNAVAILABLE", "NOT_CONFIRMED", "ACTOR_STOPPED", "MAILBOX_FULL", "SHUT_DOWN"]);
/**
 * The made-up node that counts as the caller of `onAlarm`. A shard that has refused a call also refuses the later calls
 * of the same node for a while. Because alarms have a caller of their own, a refused alarm does not hold back this
 * node's real calls.
 */
const SENDER = { id: "alarms" } as UniqueNode;

export interface TypeAlarmsContext {
  readonly services: ActorServices;
  readonly node: AlarmedNode;
  readonly type: AlarmedType;
  readonly shards: readonly AlarmedShard[];
  readonly actorFailures: { end(name: string, kinds: readonly "alarm"[]): void };
  readonly session: StoreSession | undefined;
  readonly collection: string;
  /** Knows which alarms of the type have blocked calls for too long, and how long they have to pause. */
  readonly hungTasks: HungTasks;
  /** Runs and reports the tasks of the type, which are stored as alarms. See `TypeTasks`. */
  readonly tasks: {
    holdForMove(instance: AlarmedInstance, onRelease: () => void): void;
    gaveUp(): void;
    explain(): AlarmsExplanation["tasks"];
    run(instance: AlarmedInstance, actor: object, begun: NamedAlarm, onEnd: () => void): void;
  };
  /** Converts a key in the store to the name of its actor. */
  readonly nameOf: (key: string) => string;
}

/**
 * Fires the alarms of one type in the shards that this node owns.
 *
 * The problem: an alarm has to fire although its actor is not running, and although the node that set it has crashed.
 * And a type can have far more alarms than a node could keep timers for.
 *
 * The idea: an alarm is committed with its actor's record, and the store can list alarms by shard and time. The owner
 * of a shard asks for the alarms that are due soon (a *listing*), and sets a timer for each actor. The timer puts a
 * call of `onAlarm` into the actor's mailbox, which starts the actor if needed.
 *
 * What has to stay true: a stored alarm fires at least once. Timers and listings are only hints, and the loaded record
 * decides whether an alarm is due. An attempt is durable before its handler runs, so a handler that crashes its process
 * backs off. The alarm is deleted in the same commit as the last writes of its handler.
 *
 * `AlarmListing` asks the store, and `ShardAlarms` takes the store's place for a type without one. `AlarmTimers` keeps
 * the timers, `InstanceAlarms` calls the handler, `AlarmAttempts` counts and retries, and `RunningTask` runs the tasks,
 * which are stored as alarms.
 *
 * Alarms are loaded only if they are due within the next 10 s, so later alarms take no memory. A node knows when its
 * own next alarm is due. But another cluster or an SQL statement can also store alarms. To find those alarms, the node
 * asks the store every 5 s, for one type after the other. The node asks only once an hour while it runs no stored actor
 * and knows of no other cluster.
 *
 * A node keeps timers for 20,000 failing alarms of each type. Further failing alarms stay stored, and the node looks
 * for them about once a minute. Only alarms with a timer count as overdue.
 */
export class TypeAlarms {
  readonly rules: AttemptRules;
  readonly #context: TypeAlarmsContext;
  readonly #timers: AlarmTimers;
  readonly #listing: DeadlineTimer;
  /** Lists the alarms in the store that are due soon. Undefined if the type has no store. */
  readonly #stored: AlarmListing | undefined;
  readonly #stopping = new AbortController();
  readonly #open: OpenShards;
  /**
   * For a type without a store: the alarms whose handlers have thrown, by the name of the actor. Their backoff is kept
   * here, because the instance may stop between two attempts.
   */
  readonly #failing = new Map<string, readonly (readonly [name: string, SetAlarm])[]>();
  readonly #slow: SlowHooks<string>;
  #isListing = false;
  #hasNewShards = false;
  #hasListingFailed = false;
  #isUsed: boolean;
  #fired = 0;
  #failed = 0;
  #givenUp = 0;
  #hasStrays = false;

  constructor(context: TypeAlarmsContext) {
    const { clock } = context.services.node;
    this.#context = context;
    this.#open = new OpenShards(context.shards.length);
    this.#isUsed = "onAlarm" in context.type.actor.prototype;
    const quietMs = () => context.node.quietMs();
    const isCrowded = () => context.node.live.isCrowded;
    const runs = (name: string) =>
      context.shards[context.type.shardOf(name)]?.activations.get(name)?.stored !== undefined;
    this.#timers = new AlarmTimers({
      clock,
      quietMs,
      isCrowded,
      runs,
      limit: (kind, task) => context.services.shared.workLimit.run(context.type, kind, task),
      dropped: () => this.#stored?.expect(),
      wake: (name, done) => this.#wake(name, done),
    });
    this.#listing = new DeadlineTimer(clock, () => void this.#list());
    const { collection, services, session, type } = context;
    this.#stored =
      session &&
      new AlarmListing({
        clock,
        queue: session.requests,
        collection,
        shards: this.#open,
        signal: this.#stopping.signal,
        isPollDue: (askedAt) => session.isPollDue(askedAt),
        isFull: () => this.#timers.listed >= MAX_LISTED,
        found: (key, at, shards) => this.#listKey(key, at, shards),
      });
    const { logger, random } = services.node;
    const maxAttempts = type.storage?.maxAlarmAttempts ?? Infinity;
    this.rules = {
      maxAttempts,
      hasOnTaskFailed: "onTaskFailed" in type.actor.prototype,
      random,
      lone: context.node.lone,
      hungTasks: context.hungTasks,
      untried: new Map(),
      interrupted: (name, [alarm, { failures: attempt, interruptions = 0 }]) => {
        const details = { ...type.about(name), alarm: shownAlarm(alarm), attempt };
        const remedy = maxAttempts === Infinity ? ". Set maxAlarmAttempts to end that" : "";
        const advice = `Its handler may be what ends the process, so it fires ever later${remedy}`;
        // Log a first interruption only as information: each crash interrupts the alarms that happen to run.
        if (interruptions === 1) logger.info(details, "an alarm was interrupted");
        else logger.error(details, `an alarm was interrupted again. ${advice}`);
        this.#suspect(name, interruptions);
      },
      gaveUp: (name, [alarm, { at, failures: attempt }]) => {
        this.#givenUp++;
        if (taskOfAlarm(alarm) !== undefined) context.tasks.gaveUp();
        this.#clearSuspicion(name);
        logger.error(
          { ...type.about(name), alarm: shownAlarm(alarm), at, attempt },
          "an alarm has reached maxAlarmAttempts, and is deleted",
        );
      },
    };
    const warn = (name: string, afterMs: number) =>
      logger.warn(
        { ...type.about(name), hook: "onAlarm", afterMs },
        "a hook of an actor has not ended, and its calls wait",
      );
    this.#slow = new SlowHooks(clock, warn, type.hookTimeoutMs);
    for (const shard of new Set(context.shards)) this.settled(shard);
  }

  /**
   * Notes whether this node now serves a shard. If the shard has just opened, this schedules a look for its due alarms.
   */
  settled(shard: AlarmedShard): void {
    const { isOpen, numbers } = shard;
    const before = this.#open.size;
    this.#open.set(numbers, isOpen);
    if (this.#open.size > before) {
      this.#hasNewShards = true;
      this.#stored?.expect();
      if (!this.#isListing) this.#listSoon();
    }
  }

  /**
   * Sets the timer for the alarms that an instance has loaded. In a type without a store, failing alarms first get
   * their count of failures and their backoff back from `#failing`.
   */
  loaded(instance: AlarmedInstance): void {
    for (const [name, { at, failures, nextAt }] of this.#failing.get(instance.name) ?? []) {
      const alarm = instance.contents.alarms.get(name);
      if (alarm?.at === at) Object.assign(alarm, { failures, nextAt });
    }
    // Report the stored interruptions to the members again: all nodes that knew of them may have crashed.
    for (const { interruptions = 0 } of instance.contents.alarms.values()) this.#suspect(instance.name, interruptions);
    this.changed(instance);
  }

  /**
   * Updates the actor's timer, and the time at which the store is next asked for due alarms, after an instance has
   * changed its alarms.
   */
  changed(instance: AlarmedInstance): void {
    if (this.#failing.has(instance.name)) this.#noteFailing(instance);
    // Keep the timer if an earlier attempt to wake the actor has failed, and the actor is starting again. Even a start
    // that fails calls this method: when it loads the alarms, and when it takes a counted attempt back. A new timer
    // would end the backoff, so the failing start would be repeated at once.
    const isBackingOff = instance.alarms.isStarting && this.#timers.hasFailed(instance.name);
    if (!isBackingOff) this.#timers.set(instance.name, instance.nextAlarm);
    for (const { at } of instance.contents.sealedAlarms) this.#stored?.expect(at);
    this.#stored?.expect(instance.contents.sections?.alarmAt ?? Infinity);
  }

  /**
   * Ends the backoff of an actor's alarms after an operator's repair has stopped the actor.
   *
   * @param alarms the actor's present alarms, if the repair has changed them
   */
  repaired(name: string, alarms?: readonly StoredAlarm[]): void {
    this.rules.hungTasks.forget(name);
    if (alarms === undefined) {
      this.#timers.retry(name);
      return;
    }
    const at = Math.min(...alarms.map((alarm) => alarm.at));
    this.#failing.delete(name);
    this.#clearSuspicion(name, true);
    this.#timers.set(name, alarms.length === 0 ? undefined : { at, nextAt: at });
  }

  /** Whether an alarm of the actor is due: the alarm waits for its turn, or is being handled. */
  isWaking(name: string): boolean {
    return this.#timers.isDue(name);
  }

  /**
   * Makes the node ask the store for due alarms for a while even if it expects none. Called when an instance has
   * failed, or a member was downed, because its last commit may still arrive and store an alarm.
   */
  doubt(): void {
    this.#stored?.expectLateCommit();
  }

  listed({ at, collection, key }: StrayAlarm): void {
    if (collection === this.#context.collection && this.#timers.listed < MAX_LISTED) this.#listKey(key, at);
  }

  explain(): AlarmsExplanation | undefined {
    const tasks = this.#context.tasks.explain();
    if (!this.#isUsed && tasks === undefined) return undefined;
    const counts = { fired: this.#fired, failed: this.#failed, givenUp: this.#givenUp };
    const { node, type } = this.#context;
    const { earliest, ...overdue } = this.#timers.overdue();
    const interrupted = node.suspected.of(type.name);
    const keys = {
      ...(earliest && { overdueKey: this.#keyOf(earliest) }),
      ...(interrupted.length > 0 && { interrupted }),
    };
    return { type: type.name, ...counts, ...overdue, ...keys, ...(tasks && { tasks }) };
  }

  stop(): void {
    this.#stopping.abort();
    this.#listing.stop();
    this.#timers.stop();
    this.#slow.stop();
  }

  /** Returns the key of an entity, for reports. Undefined for a singleton. */
  #keyOf(name: string): string | undefined {
    const { single, storage } = this.#context.type;
    return single === undefined ? storage?.keyOf(name) : undefined;
  }

  #suspect(name: string, interruptions: number): void {
    const key = this.#keyOf(name);
    if (interruptions < 2 || key === undefined) return;
    this.#isUsed = true;
    // Let the members remember that this alarm may crash its process, for `rollcall explain`, until well after the
    // latest time at which the next attempt can begin.
    const forMs = afterInterruption(interruptions, () => 1) + LAST_RETRY_MS;
    this.#context.node.suspected.tell({ type: this.#context.type.name, key, interruptions, forMs });
  }

  #clearSuspicion(name: string, always = false): void {
    const key = this.#stored && this.#keyOf(name);
    if (key !== undefined) this.#context.node.suspected.clear(this.#context.type.name, key, always);
  }

  #noteFailing({ contents, name }: AlarmedInstance): void {
    if (this.#stored !== undefined) return;
    const failing = [...contents.alarms].filter(([, { failures }]) => failures > 0);
    if (failing.length === 0) this.#failing.delete(name);
    else this.#failing.set(name, failing);
  }

  /**
   * Schedules a look for due alarms after a short pause, because a node gets its shards a few at a time. If each
   * type needs a request of its own, the pause grows with the number of types.
   */
  #listSoon(): void {
    const { services, session } = this.#context;
    const requests = session?.requests.alarms.areShared === false ? session.tenants.size : 1;
    const pauseMs = Math.min(LIST_SOON_MS * requests, LIST_AGAIN_MS);
    this.#listing.ringBy(services.node.clock.now() + pauseMs);
  }

  async #list(): Promise<void> {
    const { services, shards } = this.#context;
    const { clock } = services.node;
    const until = Math.ceil(wallTime(clock)) + HORIZON_MS;
    let nextAt = clock.now() + LIST_EVERY_MS;
    this.#isListing = true;
    this.#timers.beginListing(this.#hasNewShards || this.#hasListingFailed);
    this.#hasListingFailed = false;
    this.#hasNewShards = false;
    if (this.#stored === undefined) {
      for (const number of this.#open)
        shards[number]?.states.alarms.due(until, (name, at) => this.#timers.list(name, at));
    } else {
      // Try a failed listing again soon. The store's queue has logged and counted the error already.
      await this.#stored.list(until).catch(() => {
        this.#context.session?.suspect();
        this.#hasListingFailed = true;
        nextAt = clock.now() + LIST_AGAIN_MS;
        this.#hasNewShards = false;
      });
    }
    this.#isListing = false;
    if (this.#hasNewShards) this.#listSoon();
    else if (this.#open.size > 0) this.#listing.ringBy(nextAt);
  }

  #listKey(key: string, at: number, shards?: ReadonlySet<number>): void {
    const { collection, nameOf, node, services, type } = this.#context;
    try {
      const shard = type.shardOf(nameOf(key));
      if (shards?.has(shard) !== false || this.#open.has(shard)) {
        const running = this.#context.shards[shard]?.activations.get(nameOf(key))?.stored;
        // The store lists a task as due for as long as it runs. So if the actor has running tasks, ask the instance for
        // its next alarm instead.
        if (running?.contents.runningTasks?.size) this.#timers.set(running.name, running.nextAlarm);
        else this.#timers.list(nameOf(key), at);
        return;
      }
      // The alarm is stored under a wrong shard, so pass it to the owner of its key. The shard of a key depends on the
      // name of the type, and a rename with SQL does not update it.
      const owner = type.choose(shard);
      if (owner !== undefined) node.tell(owner, { collection, key, at });
      if (this.#hasStrays) return;
      this.#hasStrays = true;
      const what =
        "the store has alarms under wrong shards, as after a rename with SQL. They are passed to their owners";
      services.node.logger.warn({ collection, key }, what);
    } catch (err) {
      services.node.logger.error({ collection, key, err }, "the store has an alarm with an invalid key. Delete it");
    }
  }

  #wake(name: string, done: (woken: Woken) => void): void {
    const { services, shards, type } = this.#context;
    const shard = shards[type.shardOf(name)] as AlarmedShard;
    this.#isUsed = true;
    // Drop the timer if the shard is closed on this node, or the singleton does not run. No alarm is lost: the shard's
    // alarms are looked up again when it opens, and a singleton starts by itself and then loads its alarms.
    const isHere = shard.isOpen && (type.single === undefined || shard.activations.has(name));
    if (!shard.isOpen) this.#failing.delete(name);
    if (!isHere) {
      done({ next: undefined });
      return;
    }
    // If Rollcall's own alarm for lists and sends is due in a running instance, handle it directly: it needs no turn in
    // the mailbox.
    const running = shard.activations.get(name)?.stored;
    if (running?.wakeSectionTasks()) {
      done({ next: running.nextAlarm });
      return;
    }
    shard.calls.resume(SENDER.id);
    if (!services.deliver(name, this.#delivery(name, done), SENDER)) done({ retryWithinMs: LIST_SOON_MS });
  }

  #holdTasksForMove(instance: AlarmedInstance): void {
    this.#context.tasks.holdForMove(instance, () => {
      // The wait for the move is over, so schedule the tasks again. If the instance has stopped meanwhile, wake the
      // actor now: should the move have failed, the next instance on this node has to run them.
      if (instance.failure === undefined) this.changed(instance);
      else this.#timers.list(instance.name, wallTime(this.#context.services.node.clock));
    });
  }

  #taskEnded(instance: AlarmedInstance): void {
    this.#clearSuspicion(instance.name);
    this.#reviewTrouble(instance);
    this.changed(instance);
  }

  #reviewTrouble({ contents, name }: AlarmedInstance): void {
    const isFailing = [...contents.alarms].some(
      ([alarm, { failures }]) => failures > Number(contents.runningTasks?.has(alarm) ?? 0),
    );
    if (!isFailing) this.#context.actorFailures.end(name, ["alarm"]);
  }

  #delivery(name: string, onDone: (woken: Woken) => void): Delivery {
    const { services, shards, tasks, type } = this.#context;
    let instance: AlarmedInstance | undefined;
    let hasThrown = false;
    let isDone = false;
    // Report only the first outcome, because a handler that the node has stopped waiting for may still end later.
    const done = (woken: Woken) => {
      if (isDone) return;
      isDone = true;
      this.rules.lone.release(name);
      onDone(woken);
    };
    const report = (alarm: string, err: unknown, attempt = 0) => {
      hasThrown = true;
      this.#clearSuspicion(name);
      if (instance !== undefined) this.#noteFailing(instance);
      const what = attempt < this.rules.maxAttempts ? "onAlarm failed, and is called again later" : "onAlarm failed";
      const [{ logger }, task] = [services.node, taskOfAlarm(alarm)];
      if (task === undefined) logger.error({ ...type.about(name), alarm, attempt, err }, what);
      else logger.error({ ...type.about(name), task, err }, "onTaskFailed failed, and is called again later");
    };
    return {
      method: "onAlarm",
      isPersonal: true,
      bytes: 0,
      invoke: async (actor, _table, _name, scope) => {
        instance = shards[type.shardOf(name)]?.activations.get(name)?.stored;
        if (instance === undefined) throw new Error(`${titleOf(name)} has an alarm, but no method onAlarm(name).`);
        const running = instance;
        running.wakeSectionTasks();
        this.#slow.began(name);
        this.#holdTasksForMove(running);
        const runTask = (begun: NamedAlarm) => {
          // Check again whether the task has to wait for a move, which may have become due while the attempt was
          // stored.
          this.#holdTasksForMove(running);
          tasks.run(running, actor, begun, () => this.#taskEnded(running));
        };
        const firing = inScope(scope, () => running.alarms.fire(actor as AlarmHook, report, running.attempts, runTask));
        const fired = await firing.finally(() => this.#slow.ended(name));
        // If no alarm was due, have the store check the record's version. Another instance may have written the record,
        // and stored an alarm that this instance does not know.
        const { holdsTasks, runningTasks } = running.contents;
        if (fired === undefined && !running.attempts.isWaiting && !runningTasks?.size && !holdsTasks) running.verify();
        return fired;
      },
      succeed: (fired) => {
        if (fired !== undefined) {
          if (taskOfAlarm(fired as string) === undefined) this.#fired++;
          this.#clearSuspicion(name);
        }
        if (instance !== undefined) this.#reviewTrouble(instance);
        done(instance?.attempts.isWaiting ? { retryWithinMs: LIST_SOON_MS } : { next: instance?.nextAlarm });
      },
      abort: () => done({ retryWithinMs: LAST_RETRY_MS }),
      fail: (error) => {
        const code = isActorError(error) ? error.code : undefined;
        // Log an error of the constructor. Normally a caller gets that error, and an alarm has no caller.
        if (!hasThrown && code === undefined)
          services.node.logger.error({ ...type.about(name), err: error }, "cannot start an actor");
        // Another cluster holds the lock of the shard, so leave the alarm to that cluster. If it does not fire the
        // alarm, this node finds the alarm in the store again later.
        if (startFailure(error)?.cause instanceof ForeignLockError) {
          this.#stored?.expect();
          return done({ next: undefined });
        }
        if (hasThrown || code !== "ACTOR_STOPPED" || (error as Error).cause !== undefined) this.#failed++;
        const isPassing = TRANSIENT_CODES.has(startFailure(error)?.code ?? "");
        if (hasThrown && instance?.failure === undefined) done({ next: instance?.nextAlarm });
        else done({ retryWithinMs: isPassing ? LIST_AGAIN_MS * 2 : LAST_RETRY_MS });
      },
    };
  }
}

/**
 * Finds the error of Rollcall that says why an alarm was not delivered. If the actor has stopped because its start
 * failed, that is the error of the start. Undefined for an error of the program.
 */
function startFailure(error: unknown): ActorError | undefined {
  if (!isActorError(error)) return undefined;
  return error.code === "ACTOR_STOPPED" && error.cause !== undefined ? startFailure(error.cause) : error;
}
