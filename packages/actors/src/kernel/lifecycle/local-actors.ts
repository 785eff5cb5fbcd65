import type { Clock } from "@rollcall/core";
import type { TurnScheduler } from "@rollcall/core/internal";
import { describeValue, detached, queueMicrotask, wallTime } from "@rollcall/core/internal";
import type { UniqueNode } from "@rollcall/membership/internal";
import { shutDown, unknownActor } from "../calls/call-errors.js";
import type { CalledActors, Delivery, TerminationListener } from "../calls/delivery.js";
import { adopt, scopeOf } from "../calls/received-calls.js";
import type { ActorClass, SpawnOptions } from "../definition/actor-class.js";
import {
  type ActorRef,
  type AnyActor,
  CONTEXT,
  type KeyedActorContext,
  type Watch,
} from "../definition/distributed-actor.js";
import { type MethodTable, methodTable } from "../definition/distributed-methods.js";
import type { DurableStorage } from "../definition/durable-storage.js";
import { ActorId, type AnyActorRef, isActorName } from "../definition/reference.js";
import { CallChains, CHAIN_TOPIC } from "../diagnosis/call-chains.js";
import { withOuterCall } from "../diagnosis/chain-text.js";
import { ErrorLog } from "../diagnosis/error-log.js";
import { ActorError, isStoreRefusal, Refusal } from "../errors/actor-error.js";
import { entityOf, titleOf } from "../errors/actor-title.js";
import { invalidInput } from "../errors/bad-input.js";
import { inScope } from "../interception/output-scope.js";
import { streamSourceName } from "../interception/stream-names.js";
import { ActorCell, type CellOwner } from "./actor-cell.js";
import { ActorGroup, type CallObserver } from "./actor-group.js";
import type { ActorServices } from "./actor-services.js";
import { GeneratorRun } from "./generator-run.js";
import { NodeOverload } from "./node-overload.js";
import { OpenStreams } from "./open-streams.js";
import { MOVING_HOOKS, SlowHooks } from "./slow-hooks.js";
import { StreamSource } from "./stream-source.js";
import type { WaitingBytes } from "./waiting-bytes.js";

/** The actors of this node. */
export class LocalActors implements CalledActors, CellOwner {
  readonly turns: TurnScheduler;
  readonly clock: Clock;
  readonly waitingBytes: WaitingBytes;
  readonly overload: NodeOverload;
  readonly callTimeoutMs: number;
  readonly streams = new OpenStreams();
  readonly hooks: SlowHooks<ActorCell>;
  readonly chains: CallChains;
  observer: CallObserver | undefined;
  /** Whether calls of other nodes are refused. */
  isLeaving = false;
  readonly #runtime: ActorServices;
  readonly #errors: ErrorLog;
  readonly #cells = new Map<string, ActorCell>();
  /** By class. Without those that have no actors. */
  readonly #groups = new Map<MethodTable, ActorGroup>();
  #isStopped = false;
  #openedStreams = 0;

  constructor(runtime: ActorServices) {
    this.#runtime = runtime;
    this.turns = runtime.node.turns;
    this.clock = runtime.node.clock;
    this.waitingBytes = runtime.waitingBytes;
    this.overload = new NodeOverload(this.turns);
    this.callTimeoutMs = runtime.node.settings.callTimeoutMs;
    this.#errors = new ErrorLog(runtime.node, runtime.codec.wire.types);
    this.chains = new CallChains({
      node: runtime.node,
      find: (name) => this.find(name),
      send: (to, message) => runtime.send(to, CHAIN_TOPIC, message),
    });
    this.hooks = new SlowHooks<ActorCell>(runtime.node.clock, (cell, afterMs) => {
      if (runtime.virtual(cell.name)?.hasSlowHooks?.(cell.name)) return;
      const details = { actor: cell.name, hook: this.workOf(cell), afterMs };
      runtime.node.logger.warn(details, "a hook of an actor has not ended, and its calls wait");
    });
  }

  get time(): number {
    return this.#runtime.turnTime;
  }

  get size(): number {
    return this.#cells.size;
  }

  /** The classes of the actors. */
  get groups(): Iterable<ActorGroup> {
    return this.#groups.values();
  }

  /** A copy of the list of actors. */
  get all(): readonly ActorCell[] {
    return [...this.#cells.values()];
  }

  /** Whether an actor moves to other nodes with its state: it is a singleton or an entity. */
  moves({ name }: ActorCell): boolean {
    return this.#runtime.virtual(name) !== undefined;
  }

  /** Whether an actor only stands for a stream of another one. */
  isStream({ group }: ActorCell): boolean {
    return group.table === methodTable(StreamSource);
  }

  isStored({ name }: ActorCell): boolean {
    return this.#runtime.virtual(name)?.isStored?.(name) === true;
  }

  /** Whether an actor runs no code and has nothing to store, and only waits for its turn to stop. */
  isAsGoodAsStopped(cell: ActorCell): boolean {
    return cell.current === "onStop" && cell.storage?.isCommitting !== true && this.isStored(cell);
  }

  awaitsRun({ name }: ActorCell): boolean {
    return this.#runtime.virtual(name)?.awaitsRun?.(name) === true;
  }

  /** The method or hook that an actor began last, as the program names it. */
  workOf(cell: ActorCell): string {
    if (this.awaitsRun(cell)) return "run";
    return (this.moves(cell) ? MOVING_HOOKS.get(cell.current) : undefined) ?? cell.current;
  }

  find(name: string): ActorCell | undefined {
    return this.#cells.get(name);
  }

  /** @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION` or `NAME_TAKEN`, and what the constructor throws */
  spawn(actorClass: ActorClass, options: SpawnOptions, args: readonly unknown[]): ActorCell {
    const { logger, settings } = this.#runtime.node;
    const table = methodTable(actorClass);
    const { mailboxSize = settings.mailboxSize, reentrant = table.reentrant } = options;
    const name = this.#nameFor(table, options.name);
    if (!(mailboxSize >= 1)) {
      throw new ActorError("INVALID_OPTION", `mailboxSize is ${mailboxSize}; it has to be a number, at least 1.`);
    }
    const actor = new (actorClass as new (...args: readonly unknown[]) => AnyActor)(...args);
    const group = this.#groups.get(table) ?? new ActorGroup(table, actorClass !== StreamSource);
    const cell = new ActorCell(name, actor, group, { mailboxSize, reentrant }, this);
    this.#cells.set(name, cell);
    this.#groups.set(table, group);
    group.countActors(1);
    actor[CONTEXT] = new SpawnedContext(this.#runtime, cell);
    cell.start((err) => {
      // A store that is away is logged once, and not for each actor.
      if (!isStoreRefusal(err)) logger.error({ actor: name, err }, "cannot start an actor");
    });
    return cell;
  }

  receive(name: string, call: Delivery, from: UniqueNode): boolean {
    if (!this.isLeaving && !this.#isStopped) return this.deliver(name, call, from);
    call.fail(new Refusal("SHUT_DOWN", `${this.#runtime.node.self} is leaving the cluster and accepts no more calls.`));
    return true;
  }

  deliver(name: string, call: Delivery, from: UniqueNode): boolean {
    if (call.isGivenUp === true) return true;
    const cell = this.#cells.get(name);
    if (cell?.isStopping === false || cell?.takesQuery(call)) return cell.deliver(call);
    const take = this.#runtime.virtual(name)?.deliver;
    if (take !== undefined) {
      take(name, call, from);
      return true;
    }
    if (cell !== undefined) return cell.deliver(call);
    const { logger, self } = this.#runtime.node;
    const { method } = call;
    const to = new ActorId(self, name);
    logger.debug({ to: to.toString(), method, from: from.toString() }, "dead letter");
    this.#runtime.deadLetters.publish({ to, method, from: from.toString(), reason: "unknown-actor" });
    call.fail(unknownActor({ to, method }));
    return true;
  }

  dropGivenUp(): void {
    // Queries are in no mailbox, and a stop may wait for them.
    for (const sweep of [...this.waitingBytes.sweepers]) sweep();
    if (![...this.#groups.values()].some(({ waiting }) => waiting > 0)) return;
    for (const cell of this.#cells.values()) cell.dropGivenUp();
  }

  watch(name: string, listener: TerminationListener): () => void {
    if (this.#isStopped) return () => {};
    const watchers = this.#cells.get(name)?.watchers;
    if (watchers === undefined) queueMicrotask(() => listener("unknown"));
    watchers?.add(listener);
    return () => watchers?.delete(listener);
  }

  async drain(): Promise<void> {
    const drained: Promise<void>[] = [];
    for (const cell of this.all) {
      if (!this.turns.tryStep()) {
        await this.turns.step();
        this.#runtime.progressed();
      }
      drained.push(cell.drain());
    }
    await Promise.all(drained);
  }

  /** Stops all actors. Watches do not fire. */
  stop(): void {
    this.#isStopped = true;
    this.hooks.stop();
    this.chains.stop();
    for (const cell of this.all) {
      void cell.stop();
      this.streams.interrupt(cell);
      cell.watchers.clear();
    }
  }

  follow(cell: ActorCell, call: Delivery): void {
    if (!this.#isStopped && this.#isProgramCall(cell, call)) call.follower = this.chains.follow(cell.name, call);
  }

  threw(cell: ActorCell, call: Delivery, error: unknown): unknown {
    return this.#isProgramCall(cell, call) ? this.#methodThrew(cell, call.method, error) : error;
  }

  logThrown(actor: string, { className }: MethodTable, method: string, thrown: unknown): void {
    this.#errors.note({ actor, actorClass: className, method }, thrown);
  }

  callbackThrew({ group, name }: ActorCell, callback: string, error: unknown): void {
    this.#errors.noteUncaught({ actor: name, actorClass: group.table.className, method: callback }, error);
  }

  #methodThrew({ group, name }: ActorCell, method: string, error: unknown): unknown {
    this.logThrown(name, group.table, method, error);
    return withOuterCall(error, name, method);
  }

  /** False for alarms and other notifications, which report their own errors, and for the requests of a stream. */
  #isProgramCall(cell: ActorCell, call: Delivery): boolean {
    return call.number !== undefined && !this.isStream(cell);
  }

  stream(cell: ActorCell, generator: AsyncGenerator, { from, method }: Delivery): unknown {
    const runtime = this.#runtime;
    const scope = scopeOf(generator);
    if (scope === undefined) {
      void generator.return(undefined);
      const why = `returned a generator, but is none itself: write async *${method}()`;
      throw new ActorError("INVALID_ACTOR", `${method} of ${cell.group.table.className} ${why}.`);
    }
    if (this.#isStopped) throw shutDown();
    const isNodeStopped = () => this.#isStopped;
    const threw = (error: unknown) => {
      if (this.observer !== undefined) cell.group.observeFailure(method, error, this.observer);
      return this.#methodThrew(cell, method, error);
    };
    let name: string;
    // The program may have given an actor such a name.
    do name = streamSourceName(++this.#openedStreams, { actorClass: cell.group.table.className, method });
    while (this.#cells.has(name));
    const context = { node: runtime.node, streams: this.streams, actor: cell, method, scope, isNodeStopped, threw };
    // Not `runtime.spawn`, which throws while a leaving node handles its last calls.
    const { group } = detached(() =>
      this.spawn(StreamSource, { name }, [new GeneratorRun(generator, context), runtime, from]),
    );
    return runtime.refTo(new ActorId(runtime.node.self, name), group.table.shape, group.table.className);
  }

  onStopped(cell: ActorCell, error: unknown): void {
    const { group, isWorking, name } = cell;
    if (error !== undefined || (isWorking && !this.isAsGoodAsStopped(cell))) this.#runtime.handover.cut();
    this.#cells.delete(name);
    group.countActors(-1);
    if (group.size === 0) this.#groups.delete(group.table);
    const { logger } = this.#runtime.node;
    if (error !== undefined) logger.error({ actor: name, err: error }, "an actor failed while it stopped");
    this.#runtime.virtual(name)?.stopped?.(name);
  }

  passOn({ name }: ActorCell, waiting: readonly Delivery[]): readonly Delivery[] {
    const take = this.#isStopped ? undefined : this.#runtime.virtual(name)?.deliver;
    if (take === undefined) return waiting;
    // At once, because later calls must not overtake them.
    for (const call of waiting) if (!call.isPersonal) take(name, call, call.from ?? this.#runtime.node.self);
    return waiting.filter(({ isPersonal }) => isPersonal);
  }

  #nameFor(table: MethodTable, given: string | undefined): string {
    if (given === undefined) {
      const base = isActorName(table.className) ? table.className : "actor";
      for (;;) {
        const name = `${base}-${++table.numbered}`;
        if (!this.#cells.has(name)) return name;
      }
    }
    if (!isActorName(given)) {
      throw invalidInput(`${describeValue(given)} is not a valid name: use 1 to 256 letters, digits and _ - . : $.`);
    }
    if (this.#cells.has(given)) {
      throw new ActorError("NAME_TAKEN", `An actor named ${given} already runs on this node.`, { actor: given });
    }
    return given;
  }
}

/** The signal outside of calls. */
const NEVER = new AbortController().signal;

/** Without functions of its own, to take little memory for each actor. */
class SpawnedContext implements KeyedActorContext {
  readonly #runtime: ActorServices;
  readonly #cell: ActorCell;
  #storage: DurableStorage | undefined;

  constructor(runtime: ActorServices, cell: ActorCell) {
    this.#runtime = runtime;
    this.#cell = cell;
  }

  get id(): ActorId {
    return new ActorId(this.#runtime.node.self, this.#cell.name);
  }

  get key(): string {
    const entity = entityOf(this.#cell.name);
    if (entity !== undefined) return entity.key;
    throw new ActorError(
      "INVALID_ACTOR",
      `${titleOf(this.#cell.name)} has no key: it is neither an entity nor a worker.`,
    );
  }

  entity<Actor extends AnyActor>(type: unknown, key: string): ActorRef<Actor> {
    return this.#runtime.entityRef(type, key) as ActorRef<Actor>;
  }

  get signal(): AbortSignal {
    const { signal } = this.#cell;
    return signal === undefined ? NEVER : this.#cell.guardSignal(signal);
  }

  get clock(): Clock {
    return this.#cell.guardClock(this.#cell.storage?.clock ?? this.#runtime.node.clock);
  }

  now(): number {
    return wallTime(this.#runtime.node.clock);
  }

  get storage(): DurableStorage {
    // Saves each read a look at the stored instance, which is rarely in the processor's cache.
    this.#storage ??= this.#cell.storage?.handle as DurableStorage | undefined;
    if (this.#storage !== undefined) return this.#storage;
    const { name } = this.#cell;
    const why =
      this.#runtime.virtual(name) === undefined
        ? "it is neither a singleton nor an entity"
        : "host it with the option store; for alarms alone, the method onAlarm(name) is enough";
    throw new ActorError("INVALID_ACTOR", `${titleOf(name)} has no storage: ${why}.`);
  }

  get fence(): number {
    const { name } = this.#cell;
    const { node } = this.#runtime;
    const owner = this.#runtime.virtual(name)?.fence;
    if (owner === undefined) throw new ActorError("NO_FENCE", `${name} is neither a singleton nor an entity.`);
    if (node.fences === undefined) throw new ActorError("NO_FENCE", "Fences need settings.lease on each node.");
    if (!this.#cell.hasEnded && this.#cell.fence === undefined) this.#cell.pinFence(owner(name));
    if (this.#cell.fence !== undefined) return this.#cell.fence;
    const why = "the registry of settings.lease has not responded since members went down or this node started";
    throw new ActorError("NO_FENCE", `${titleOf(name)} has no fence yet: ${why}. Try again.`);
  }

  ref<Self extends AnyActor>(): ActorRef<Self> {
    const { className, shape } = this.#cell.group.table;
    return this.#runtime.refTo(this.id, shape, className) as ActorRef<Self>;
  }

  watchTermination(actor: AnyActorRef): Watch {
    const cell = this.#cell;
    const { logger } = this.#runtime.node;
    const watch = this.#runtime.watch(actor, (termination) => {
      cell.watchers.delete(watch.unwatch);
      cell.notify({
        method: "terminated",
        isPersonal: true,
        bytes: 0,
        invoke: (watcher, _table, _name, scope) => {
          const tell = () => adopt(watcher.terminated?.(termination));
          return detached(scope === undefined ? tell : () => inScope(scope, tell));
        },
        succeed: () => {},
        fail: (error) => logger.error({ actor: cell.name, err: error }, "a hook of an actor failed"),
      });
    });
    cell.watchers.add(watch.unwatch);
    return watch;
  }

  stop(): Promise<void> {
    return detached(() => this.#cell.stopItself());
  }
}
