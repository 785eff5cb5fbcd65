import type { UniqueNode } from "@rollcall/cluster";
import {
  type ActorClass,
  type ActorServices,
  type Delivery,
  type HandoverStates,
  type OwnershipMachine,
  type OwnershipMessage,
  type SpawnOptions,
  viewOf,
} from "@rollcall/cluster/extension";
import { Alarm } from "@rollcall/core";
import { type EntityStates, entityClass } from "./entity-class.js";
import { keyOf, SHARDS, shardOf } from "./entity-name.js";
import { HostedShard, type ShardHost } from "./hosted-shard.js";
import { IdleEntities } from "./idle-entities.js";
import type { HostingOptions, TypeNodes } from "./type-nodes.js";

/** After an entity could not start, its calls fail with the error for so long, in milliseconds. */
const RESTART_AFTER_MS = 1_000;
/** Shards that this node takes from others at once. With more, each would pause for longer. */
const TAKEN_AT_ONCE = 6;

export interface EntityHostOptions extends HostingOptions {
  readonly actor: ActorClass;
  readonly args: readonly unknown[];
  readonly spawn: Omit<SpawnOptions, "name">;
  readonly idleMs: number;
  readonly maxLive: number;
}

export interface EntityHostContext {
  readonly type: string;
  readonly services: ActorServices;
  readonly nodes: TypeNodes;
  readonly states: HandoverStates;
  /** Sends the message of a shard to another node, together with others of this turn. */
  readonly send: (to: string, shard: number, message: OwnershipMessage) => void;
  /** Members that do not use entities. They own none, and do not answer. */
  readonly isAbsent: (nodeId: string) => boolean;
}

/** The entities of one type on a node that hosts it. */
export class EntityHost implements EntityStates, ShardHost {
  readonly services: ActorServices;
  readonly #context: EntityHostContext;
  readonly #options: EntityHostOptions;
  readonly #class: ActorClass;
  readonly #shards: readonly HostedShard[];
  readonly #failures = new Map<string, { readonly error: unknown; readonly until: number }>();
  readonly #unadvertise: () => void;
  readonly #alarm: Alarm;
  readonly #idle: IdleEntities;
  /** Shards that this node takes from others now, and those that wait for that. Both are mostly empty. */
  readonly #taken = new Set<HostedShard>();
  readonly #untaken = new Set<HostedShard>();
  #live = 0;
  /** What the shards were last reviewed with. Most changes of the cluster do not matter here. */
  #others: ReadonlySet<string> = new Set();
  #members: ReadonlySet<string> = new Set();
  #view = "";
  #owners: object | undefined;
  /** Shards before this one have been given up, while this node leaves. */
  #left = 0;
  readonly strangers = new Set<string>();
  isLeaving = false;
  /** Whether this node leaves, and no other one takes its shards. */
  #isAlone = false;
  #stopped = false;
  /** Called when a shard may have changed its phase while this node leaves. */
  #onSettled: ((shards: readonly HostedShard[]) => void) | undefined;

  constructor(context: EntityHostContext, options: EntityHostOptions) {
    const { nodes, send, services, states, type } = context;
    const { clock, member, self } = services.node;
    this.services = services;
    this.#context = context;
    this.#options = options;
    this.#class = entityClass(options.actor, this, services.node.turns);
    const precedes = (nodeId: string) => {
      const address = member(nodeId)?.node.address;
      return address !== undefined && address < self.address;
    };
    this.#shards = Array.from(
      { length: SHARDS },
      (_, shard) =>
        new HostedShard(this, stateName(type, shard), states, precedes, (to, message) => send(to, shard, message)),
    );
    this.#alarm = new Alarm(clock, (now) => {
      nodes.refresh();
      for (const { machine } of this.#shards) if (machine.nextAt <= now) machine.wake(now);
      this.#settled(this.#shards);
    });
    this.#idle = new IdleEntities(services, this.#shards, options.idleMs, () => this.#forgetFailures());
    this.#unadvertise = nodes.host(options);
    nodes.refresh();
    this.review();
  }

  get look(): number {
    return this.#idle.look;
  }

  /** Must be called when the members or the owners may have changed. */
  review(): void {
    if (this.#stopped) return;
    const { isAbsent, nodes, services } = this.#context;
    const { members, self } = services.node;
    const living = new Set<string>();
    const others = new Set<string>();
    for (const { node, status } of members()) {
      if (node.id === self.id || status === "down" || status === "removed") continue;
      living.add(node.id);
      if (isAbsent(node.id)) continue;
      others.add(node.id);
      // Nodes own nothing while they are joining.
      if (status !== "joining" && !this.#members.has(node.id)) this.strangers.add(node.id);
    }
    this.#members = living;
    const view = viewOf(self.id, living);
    const owners = nodes.nodes;
    const isSame = others.size === this.#others.size && others.isSubsetOf(this.#others);
    if (isSame && view === this.#view && owners === this.#owners) return;
    if (!isSame) this.#others = others;
    for (const nodeId of this.strangers) if (!others.has(nodeId)) this.strangers.delete(nodeId);
    this.#view = view;
    this.#owners = owners;
    this.#reviewShards();
  }

  mayTakeOver(shard: HostedShard): boolean {
    // Calls of a program wait for this one.
    const isUrgent = shard.waitingCalls > 0;
    if (!this.#taken.has(shard) && !isUrgent && this.#taken.size >= TAKEN_AT_ONCE) {
      this.#untaken.add(shard);
      return false;
    }
    this.#untaken.delete(shard);
    this.#taken.add(shard);
    return true;
  }

  update(shard: HostedShard, change: (machine: OwnershipMachine, now: number) => void): void {
    this.#context.nodes.refresh();
    if (this.#stopped) return;
    change(shard.machine, this.services.node.clock.now());
    this.#settled([shard]);
  }

  /** A connection to a member was opened or replaced. */
  connected(nodeId: string): void {
    if (this.#stopped) return;
    const now = this.services.node.clock.now();
    for (const { machine } of this.#shards) machine.connected(nodeId, now);
    this.#settled(this.#shards);
  }

  receive(from: string, messages: readonly [number, OwnershipMessage][]): void {
    this.#context.nodes.refresh();
    if (this.#stopped) return;
    const now = this.services.node.clock.now();
    const shards = messages.flatMap(([number, message]) => {
      const shard = this.#shards[number];
      shard?.machine.receive(from, message, now);
      return shard ?? [];
    });
    this.#settled(shards);
  }

  /** @param shard undefined if the node is gone */
  resume(nodeId: string, shard?: number): void {
    if (shard !== undefined) this.#shards[shard]?.resume(nodeId);
    else for (const each of this.#shards) each.resume(nodeId);
  }

  pulled(shard: number, isHere: boolean): void {
    const hosted = this.#shards[shard];
    if (hosted !== undefined) this.update(hosted, (machine, now) => machine.pulled(isHere, now));
  }

  /** The floor of fences has changed. */
  proceed(): void {
    if (this.#stopped) return;
    const now = this.services.node.clock.now();
    for (const { machine } of this.#shards) machine.proceed(now);
    this.#settled(this.#shards);
  }

  fenceOf(name: string): number | undefined {
    return this.#shardOf(name).machine.fence;
  }

  /** Whether entities of a shard may run here. */
  runs(shard: number): boolean {
    const phase = this.#shards[shard]?.machine.phase;
    return phase === "active" || phase === "stopping";
  }

  deliver(name: string, call: Delivery, from: UniqueNode): void {
    this.#context.nodes.refresh();
    const shard = shardOf(name);
    const isChosen = !this.isLeaving && this.#context.nodes.ownerOf(shard)?.node.id === this.services.node.self.id;
    const hosted = this.#shards[shard] as HostedShard;
    hosted.deliver(name, call, from, isChosen);
    if (this.#untaken.has(hosted)) this.update(hosted, (machine, now) => machine.proceed(now));
  }

  spawn(name: string): void {
    const { args, maxLive, spawn } = this.#options;
    if (this.#live >= maxLive) this.#idle.makeRoom();
    this.services.spawn(this.#class, { ...spawn, name }, [keyOf(this.#context.type, name), ...args]);
    this.#live++;
    this.#idle.started(this.#shardOf(name));
  }

  stopped(name: string): void {
    if (this.#stopped) return;
    this.#live--;
    this.#shardOf(name).stopped(name);
  }

  stateOf(name: string): unknown {
    return this.#shardOf(name).stateOf(name);
  }

  activated(name: string): void {
    this.#shardOf(name).activated(name);
  }

  passivated(name: string, state: unknown): void {
    this.#shardOf(name).passivated(name, state);
  }

  failed(name: string, error: unknown): void {
    // The oldest failure stays first.
    this.#failures.delete(name);
    this.#failures.set(name, { error, until: this.services.node.clock.now() + RESTART_AFTER_MS });
  }

  failureOf(name: string): { readonly error: unknown } | undefined {
    const failure = this.#failures.get(name);
    return failure !== undefined && this.services.node.clock.now() < failure.until ? failure : undefined;
  }

  /**
   * Gives up all shards because this node leaves, and resolves when it has none. Their next owners take them, a few at a
   * time. Those that none takes stop, so that their states can be handed over.
   */
  async leave(): Promise<void> {
    this.isLeaving = true;
    for (const { machine } of this.#shards) machine.leave();
    this.#unadvertise();
    this.#context.nodes.refresh();
    this.#reviewShards();
    const { clock, singletons } = this.services.node;
    const alarm = new Alarm(clock, () => {
      this.#isAlone = true;
      this.#reviewShards();
    });
    alarm.ringAt(clock.now() + singletons.claimRetryMs);
    await new Promise<void>((resolve) => {
      this.#onSettled = (shards) => {
        while (this.#shards[this.#left]?.machine.phase === "idle") this.#left++;
        if (this.#stopped || this.#left === SHARDS) resolve();
        else if (!this.#isAlone && shards.some(({ machine }) => machine.phase === "idle")) {
          this.services.progressed();
          alarm.ringAt(clock.now() + singletons.claimRetryMs);
        }
      };
      this.#onSettled(this.#shards);
    });
    alarm.stop();
  }

  stop(): void {
    this.#stopped = true;
    this.#alarm.stop();
    this.#idle.stop();
    this.#onSettled?.([]);
  }

  explain() {
    const shards = { owned: 0, changing: 0, idle: 0 };
    const waitingFor = new Set<string>();
    const problems = new Set<string>();
    let [waitingCalls, passivated] = [0, 0];
    for (const shard of this.#shards) {
      const { phase } = shard.machine;
      if (phase === "active") shards.owned++;
      else if (phase === "idle") shards.idle++;
      else {
        shards.changing++;
        for (const id of shard.machine.waitingFor) waitingFor.add(id);
      }
      if (shard.problem !== undefined) problems.add(shard.problem);
      waitingCalls += shard.waitingCalls;
      passivated += shard.statesLeft;
    }
    const names = [...waitingFor].map((id) => String(this.services.node.member(id)?.node ?? id));
    return { live: this.#live, passivated, shards, waitingCalls, waitingFor: names, problems: [...problems] };
  }

  #reviewShards(): void {
    const { nodes, services } = this.#context;
    const { clock, self } = services.node;
    const now = clock.now();
    for (const [index, shard] of this.#shards.entries()) {
      const owner = this.#isAlone ? undefined : nodes.ownerOf(index)?.node.id;
      const chosen = this.isLeaving && owner === self.id ? undefined : owner;
      shard.machine.review(chosen, this.#others, now, this.#view);
      if (chosen !== self.id) shard.refuseHeld();
    }
    this.#settled(this.#shards);
  }

  #forgetFailures(): void {
    const now = this.services.node.clock.now();
    for (const [name, { until }] of this.#failures) {
      if (now < until) break;
      this.#failures.delete(name);
    }
  }

  #shardOf(name: string): HostedShard {
    return this.#shards[shardOf(name)] as HostedShard;
  }

  /** Must be called after something was passed to the machines of these shards. */
  #settled(shards: readonly HostedShard[]): void {
    this.#onSettled?.(shards);
    for (const shard of this.#taken) if (shard.machine.phase !== "claiming") this.#taken.delete(shard);
    let next = Number.POSITIVE_INFINITY;
    for (const { machine } of shards) if (machine.nextAt < next) next = machine.nextAt;
    for (const shard of this.#untaken) {
      if (this.#taken.size >= TAKEN_AT_ONCE) break;
      this.#untaken.delete(shard);
      shard.machine.proceed(this.services.node.clock.now());
      next = Math.min(next, shard.machine.nextAt);
    }
    this.#alarm.ringBy(next);
    for (const shard of shards) shard.release();
  }
}

export function stateName(type: string, shard: number): string {
  return `${type}/${shard}`;
}
