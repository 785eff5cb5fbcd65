import type { UniqueNode } from "@rollcall/cluster";
import {
  type ActorServices,
  type Delivery,
  type HandoverStates,
  OwnershipMachine,
  type OwnershipMessage,
  Refusal,
} from "@rollcall/cluster/extension";
import { describeThrown } from "@rollcall/core";

/** When nodes start together, each first claims what it will not own once it knows the others. In milliseconds. */
const YIELD_MS = 20;

/** A call that waits for the shard, or for the next instance of its entity. */
interface HeldCall {
  readonly name: string;
  readonly call: Delivery;
  readonly from: UniqueNode;
}

/** An entity that runs, with what is needed to find out that it is idle. */
export interface LiveEntity {
  /** Number of calls that it had handled at the last look, and the number of that look. */
  handled: number;
  seenAt: number;
  /** Calls for its next instance. Set while this one is stopping. */
  next: HeldCall[] | undefined;
}

/** The host of the shards of one type. */
export interface ShardHost {
  readonly services: ActorServices;
  /** Number of the last look for idle entities. */
  readonly look: number;
  /** Members that may have run entities before this node knew them, because two clusters have merged. */
  readonly strangers: ReadonlySet<string>;
  /** Whether this node leaves, so that the shard has to move. */
  readonly isLeaving: boolean;
  /** Why the entity could not start a short time ago. */
  failureOf(name: string): { readonly error: unknown } | undefined;
  /** @throws what the constructor of the entity throws */
  spawn(name: string): void;
  /** Whether the shard can be taken from the node that runs it now. If not, the host continues its claim later. */
  mayTakeOver(shard: HostedShard): boolean;
  /** Passes something to the machine of a shard that may change its phase, or the time of its next wake-up. */
  update(shard: HostedShard, change: (machine: OwnershipMachine, now: number) => void): void;
}

/** One shard on a node that hosts its type: who may run it, its entities, and the states that they left. */
export class HostedShard {
  readonly machine: OwnershipMachine;
  readonly live = new Map<string, LiveEntity>();
  /** Why the shard cannot move to another node, or what it could not take along. */
  problem: string | undefined;
  readonly #host: ShardHost;
  readonly #services: ActorServices;
  readonly #states: HandoverStates;
  readonly #name: string;
  /** The states of entities that do not run, by name. */
  #left = new Map<string, unknown>();
  /** Number of entities that ran when the shard began to stop, and have not stopped yet. */
  #finishing = 0;
  /** Calls that arrived before this node may run the shard. */
  #held: HeldCall[] = [];
  /** Nodes whose calls are refused, because an earlier one was: they would overtake it. */
  readonly #behind = new Set<string>();

  /** @param name of the shard's state */
  constructor(
    host: ShardHost,
    name: string,
    states: HandoverStates,
    precedes: (nodeId: string) => boolean,
    send: (to: string, message: OwnershipMessage) => void,
  ) {
    const { node } = host.services;
    this.#host = host;
    this.#services = host.services;
    this.#states = states;
    this.#name = name;
    this.machine = new OwnershipMachine({
      ...{ selfId: node.self.id, name, states, precedes, send },
      ...{ retryMs: node.singletons.claimRetryMs, restartMs: 0, yieldMs: YIELD_MS },
      mayTakeOver: () => host.mayTakeOver(this),
      floor: node.fences?.floor,
      start: () => this.#start(),
      stop: () => {
        // Most shards have no entities when their node leaves.
        if (this.live.size > 0 || this.#left.size > 0) void this.#stop();
        else this.machine.stopped(true, this.#services.node.clock.now());
      },
    });
  }

  get waitingCalls(): number {
    return this.#held.length;
  }

  /** Number of states of entities that do not run. */
  get statesLeft(): number {
    return this.#left.size;
  }

  stateOf(name: string): unknown {
    return this.#left.get(name);
  }

  activated(name: string): void {
    this.#left.delete(name);
  }

  passivated(name: string, state: unknown): void {
    if (state !== undefined) this.#left.set(name, state);
  }

  /** @param isChosen whether this node is to own the shard */
  deliver(name: string, call: Delivery, from: UniqueNode, isChosen: boolean): void {
    const { phase } = this.machine;
    const held = { name, call, from };
    if (this.#behind.has(from.id)) {
      this.#refuse(held);
      return;
    }
    const stopping = this.live.get(name);
    const { settings } = this.#services.node;
    if (phase === "active" && stopping === undefined && this.#held.length === 0 && !this.#isDisputed)
      this.#activate(held);
    else if (phase === "active" && stopping !== undefined) {
      stopping.next ??= [];
      this.#hold(stopping.next, held, settings.mailboxSize, "settings.actors.mailboxSize");
    } else if (this.#mustServe(from)) {
      this.#serve(held);
    } else if (isChosen && phase !== "stopping") {
      this.#hold(this.#held, held, settings.mailboxSize, "settings.actors.mailboxSize");
    } else this.#refuse(held);
  }

  /**
   * Whether to handle a call although the shard is stopping. Perhaps an entity that has to finish waits for it: the next
   * owner only starts when that entity has stopped. If two clusters have merged, the other owner runs already.
   */
  #mustServe(from: UniqueNode): boolean {
    const isOwn = from.id === this.#services.node.self.id;
    return isOwn && this.machine.phase === "stopping" && this.#finishing > 0 && !this.#isDisputed;
  }

  #serve(held: HeldCall): void {
    const stopping = this.live.get(held.name);
    if (stopping === undefined) {
      this.#activate(held);
      void this.#services.drainNamed(held.name);
      return;
    }
    stopping.next ??= [];
    this.#hold(stopping.next, held, this.#services.node.settings.mailboxSize, "settings.actors.mailboxSize");
  }

  /** A node repeats the calls that were refused, before later ones. */
  resume(nodeId: string): void {
    this.#behind.delete(nodeId);
  }

  /** Delivers the calls that wait, if this node may start entities now. */
  release(): void {
    if (this.#held.length === 0 || this.machine.phase !== "active" || this.#isDisputed) return;
    for (const held of this.#held.splice(0)) this.#deliver(held);
  }

  /** An entity has stopped. */
  stopped(name: string): void {
    const next = this.live.get(name)?.next ?? [];
    this.live.delete(name);
    for (const held of next) this.#deliver(held);
  }

  /** Refuses the calls that wait: another node is to own the shard. Their callers repeat them there. */
  refuseHeld(): void {
    for (const held of this.#held.splice(0)) this.#refuse(held);
  }

  /** Passivates an entity. Calls that arrive meanwhile wait for its next instance. */
  passivate(name: string): void {
    void this.#services.stopNamed(name);
  }

  /** Whether a member may run entities of this shard that it started in another cluster. */
  get #isDisputed(): boolean {
    return this.machine.isMissing(this.#host.strangers);
  }

  #activate(held: HeldCall): void {
    const { call, name } = held;
    const failure = this.#host.failureOf(name);
    if (failure !== undefined) {
      call.fail(failure.error);
      return;
    }
    try {
      this.#host.spawn(name);
    } catch (error) {
      call.fail(error);
      return;
    }
    this.live.set(name, { handled: 0, seenAt: this.#host.look, next: undefined });
    this.#deliver(held);
  }

  #deliver(held: HeldCall): void {
    // Without room for the call, its caller repeats it.
    if (!this.#services.deliver(held.name, held.call, held.from)) this.#refuse(held);
  }

  #hold(waiting: HeldCall[], held: HeldCall, limit: number, setting: string): void {
    if (waiting.length < limit) {
      waiting.push(held);
      return;
    }
    const message = `${waiting.length} calls wait for ${held.name}, and ${setting} allows no more.`;
    held.call.fail(new Refusal("MAILBOX_FULL", message, { actor: held.name }));
  }

  #refuse({ call, from, name }: HeldCall): void {
    this.#behind.add(from.id);
    // Callers recognise the name, and send the call to the next owner.
    const message = `${this.#services.node.self} does not own ${name}.`;
    call.fail(new Refusal("ACTOR_STOPPED", message, { actor: name }));
  }

  #start(): void {
    const state = this.#states.consume(this.#name);
    if (state !== undefined) this.#unpack(state.bytes);
    if (this.#held.length === 0) {
      this.machine.started(this.#services.node.clock.now());
      return;
    }
    // Then the calls that wait start entities, which is code of the program.
    queueMicrotask(() => this.#host.update(this, (machine, now) => machine.started(now)));
  }

  async #stop(): Promise<void> {
    this.#finishing = this.live.size;
    const finish = async (name: string) => {
      await this.#services.stopNamed(name);
      this.#finishing--;
      this.#services.progressed();
    };
    await Promise.all([...this.live.keys()].map(finish));
    // Calls of this node may have started others meanwhile.
    const running = () => [...this.live.keys()].filter((name) => this.#services.isRunning(name));
    for (let names = running(); names.length > 0; names = running()) {
      await Promise.all(names.map((name) => this.#services.drainNamed(name)));
    }
    const canMove = this.#keep();
    this.#host.update(this, (machine, now) => machine.stopped(canMove, now));
  }

  /** Keeps the states of all entities for the next owner. @returns whether that is possible */
  #keep(): boolean {
    this.problem = undefined;
    if (this.#left.size === 0) return true;
    try {
      this.#pack();
      return true;
    } catch (error) {
      this.problem = `a result of onPassivate cannot be handed over: ${describeThrown(error)}`;
      this.#services.node.logger.error({ shard: this.#name, err: error }, "entities cannot move to another node");
      if (!this.#host.isLeaving) return false;
      // The other states of the shard can still be handed over.
      for (const [name, state] of this.#left) if (!this.#canPack(state)) this.#left.delete(name);
      this.#pack();
      return true;
    }
  }

  #pack(): void {
    const bytes = this.#services.pack(this.#left);
    this.#states.keep(this.#name, { generation: this.machine.nextGeneration(), bytes });
    this.#left = new Map();
  }

  #unpack(bytes: Uint8Array): void {
    try {
      this.#left = this.#services.unpack(bytes) as Map<string, unknown>;
    } catch (error) {
      this.problem = `the states of entities cannot be read, and are lost: ${describeThrown(error)}`;
      this.#services.node.logger.error({ shard: this.#name, err: error }, this.problem);
    }
  }

  #canPack(state: unknown): boolean {
    try {
      this.#services.pack(state);
      return true;
    } catch {
      return false;
    }
  }
}
