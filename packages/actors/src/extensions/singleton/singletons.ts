import { ActorError } from "../../actor-error.js";
import type { ActorClass, ArgumentsOf, Sound, SpawnOptions } from "../../definition/actor-class.js";
import type { ActorRef } from "../../definition/distributed-actor.js";
import { methodTable } from "../../definition/distributed-methods.js";
import { ActorId, type AnyActorRef, targetOf } from "../../definition/reference.js";
import type { ActorServices } from "../actor-services.js";
import { HandoverStates, type Recipients } from "../handover/handover-states.js";
import { MovingCalls, MovingTarget } from "../moving-calls.js";
import type { NodeReceptionist } from "../receptionist/receptionist.js";
import { onLeader, type SingletonAllocation } from "./allocation.js";
import { GrantedStates } from "./granted-states.js";
import { SingletonHost, type SingletonHostExplanation } from "./singleton-host.js";
import { fromWire, hostsKey, instanceKey, instanceName, type SingletonMessage, toWire } from "./singleton-message.js";

/** Topics of the messages of singletons, and of those that hand over their states. */
export const SINGLETON_TOPIC = "$singleton";
export const HANDOVER_TOPIC = "$handover";

/** Maximum size of a state's part in one message, in bytes. */
const PART_BYTES = 256 * 1024;

/** An actor class to host, with options. */
export interface SingletonSpec<Class extends ActorClass> extends Omit<SpawnOptions, "name"> {
  readonly actor: Class;
  /** Chooses the node that runs the instance. Use the same allocation on all nodes. Default `onLeader()`. */
  readonly allocation?: SingletonAllocation | undefined;
}

/** Actors with one instance in the cluster: `system.singleton`. */
export interface Singletons {
  /**
   * Lets this node run the instance, as long as the node is up. Returns a reference to the instance, which may run on
   * any node. Further calls with the same name only return the reference.
   *
   * @param name the same on all nodes: letters, digits and `_ - . : $`
   * @param actor an actor class, which may have the hooks of `SingletonHooks`; or a class with options
   * @param args the arguments of its constructor
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION` or `SHUT_DOWN`
   */
  host<Class extends ActorClass>(
    name: string,
    actor: (Class & Sound<Class>) | SingletonSpec<Class & Sound<Class>>,
    ...args: ArgumentsOf<Class>
  ): ActorRef<InstanceType<Class>>;
  /**
   * Returns a reference to the instance without hosting it. Calls wait while there is no instance.
   *
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION` or `SHUT_DOWN`
   */
  proxy<Class extends ActorClass>(name: string, actor: Class & Sound<Class>): ActorRef<InstanceType<Class>>;
}

/** An entry of `explain().actors.singletons`. */
export interface SingletonExplanation {
  readonly name: string;
  /** The node that runs the instance, as far as this node knows. */
  readonly instanceOn: string | undefined;
  /** Number of calls of this node that wait for an instance. */
  readonly waitingCalls: number;
  /** Undefined if this node does not host the singleton. */
  readonly host: SingletonHostExplanation | undefined;
}

interface Known {
  readonly calls: MovingCalls;
  readonly target: MovingTarget;
  host: SingletonHost | undefined;
}

/** The singletons that a node hosts or calls. */
export class NodeSingletons {
  readonly #runtime: ActorServices;
  readonly #receptionist: NodeReceptionist;
  /** The states that singletons on this node left for their next instances. */
  readonly #states: HandoverStates;
  readonly #granted: GrantedStates;
  readonly #sendWire: (to: string, message: unknown) => boolean;
  readonly #known = new Map<string, Known>();
  #stopped = false;

  /** @internal */
  constructor(runtime: ActorServices, receptionist: NodeReceptionist) {
    this.#runtime = runtime;
    this.#receptionist = receptionist;
    const { clock, logger, settings, singletons } = runtime.node;
    this.#states = new HandoverStates({
      clock,
      retryMs: singletons.claimRetryMs,
      partBytes: Math.min(PART_BYTES, Math.floor(settings.maxMessageBytes / 2)),
      send: runtime.connect(HANDOVER_TOPIC, {
        receive: (from, message) => this.#states.receive(from, message),
        gone: (nodeId) => this.#states.gone(nodeId),
      }),
      onProgress: () => runtime.progressed(),
      onPulled: (name, isHere) => this.#known.get(name)?.host?.update((machine, now) => machine.pulled(isHere, now)),
    });
    this.#granted = new GrantedStates(runtime, this.#states);
    this.#sendWire = runtime.connect(SINGLETON_TOPIC, {
      receive: (from, message) => this.#receive(from, message),
      gone: (nodeId) => this.#granted.gone(nodeId),
    });
    runtime.onChange(() => {
      for (const { host } of this.#known.values()) host?.review();
    });
    runtime.provide({
      prefix: instanceName(""),
      fence: (name) => this.#known.get(name.slice(instanceName("").length))?.host?.machine.fence,
    });
    runtime.node.fences?.onChange(() => {
      for (const { host } of this.#known.values()) host?.update((machine, now) => machine.proceed(now));
    });
    runtime.onLeave(async () => {
      await Promise.all([...this.#known.values()].map(({ host }) => host?.leave().then(() => runtime.progressed())));
      await this.#states.handOver((name) => this.#recipients(name));
      const why = "the state of a singleton is lost: the last node that can hold it leaves";
      for (const singleton of this.#states.names) logger.info({ singleton }, why);
    });
  }

  host(name: string, spec: SingletonSpec<ActorClass>, args: readonly unknown[]): AnyActorRef {
    const { actor, allocation = onLeader(), ...options } = spec;
    const known = this.#find(name);
    methodTable(actor);
    if (known.host === undefined) {
      this.#runtime.node.fences?.renew();
      const context = { runtime: this.#runtime, receptionist: this.#receptionist, states: this.#states };
      const send = (to: string, message: SingletonMessage) => this.#send(to, name, message);
      const mayHideState = () => "onPassivate" in actor.prototype && this.#granted.hasOldMembers();
      known.host = new SingletonHost(name, { actor, args, options, allocation }, { ...context, send, mayHideState });
      this.#receptionist.observe(hostsKey(name), () => known.host?.review());
    }
    return this.proxy(name, actor);
  }

  proxy(name: string, actor: ActorClass): AnyActorRef {
    const { className, shape } = methodTable(actor);
    const { target } = this.#find(name);
    target.className = className;
    return shape.make(target);
  }

  /** Called by the node when it stops. Calls that wait for an instance fail with `SHUT_DOWN`. */
  stop(): void {
    this.#stopped = true;
    this.#states.stop();
    for (const { calls, host } of this.#known.values()) {
      host?.stop();
      calls.stop();
    }
  }

  /** The singletons that this node hosts or calls. */
  explain(): readonly SingletonExplanation[] {
    const { member } = this.#runtime.node;
    return [...this.#known].map(([name, { calls, host }]) => ({
      name,
      instanceOn: this.#receptionist.origins(instanceKey(name).id).map((id) => String(member(id)?.node ?? id))[0],
      waitingCalls: calls.waiting,
      host: host?.explain(),
    }));
  }

  #find(name: string): Known {
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    if (this.#stopped)
      throw new ActorError("SHUT_DOWN", `The system has shut down, so the singleton ${name} is not available.`);
    if (typeof name !== "string" || !/^[\w$.:-]{1,200}$/.test(name)) {
      const wanted = "use 1 to 200 letters, digits and _ - . : $";
      throw new ActorError("INVALID_OPTION", `${JSON.stringify(name)} is not a valid name for a singleton: ${wanted}.`);
    }
    const key = instanceKey(name);
    const calls = new MovingCalls(this.#runtime, {
      current: () => this.#receptionist.lookup(key)[0],
      targetAt: (ref) => targetOf(ref as AnyActorRef),
      describe: () => `the singleton ${name}`,
      idWithout: () => new ActorId(this.#runtime.node.self, instanceName(name)),
      whyNone: () => this.#whyNone(name),
      limit: [this.#runtime.node.singletons.bufferSize, "settings.singletons.bufferSize"],
    });
    this.#receptionist.observe(key.id, () => calls.flush());
    const fresh = { calls, target: new MovingTarget(calls, name), host: undefined };
    this.#known.set(name, fresh);
    return fresh;
  }

  /** Why there is no instance, or why this node does not know it. */
  #whyNone(name: string): string {
    const { code, message } = this.#runtime.node.situation();
    const host = this.#known.get(name)?.host?.explain();
    if (code !== "UP") return `this node is not up: ${message}`;
    if (this.#receptionist.origins(hostsKey(name)).length === 0) return "no node hosts it";
    if (host?.problem !== undefined) return host.problem;
    if (host !== undefined && host.waitingFor.length > 0) return `${host.waitingFor.join(", ")} did not answer`;
    return "see explain().actors.singletons on the nodes that host it";
  }

  #receive(from: string, wire: unknown): void {
    if (this.#stopped) return;
    const [name, message, granted] = fromWire(wire);
    const host = this.#known.get(name)?.host;
    const newest = Math.max(message.generation, host?.machine.generation ?? 0);
    if (granted !== undefined) this.#granted.receive(name, granted, newest);
    if (host !== undefined) host.update((machine, now) => machine.receive(from, message, now));
    else if (message.kind === "claim") {
      // This node hosts no instance, but it may hold the state of the last one.
      const [holds, moves] = [this.#states.generation(name), this.#states.moves(name)];
      this.#send(from, name, { kind: "grant", claim: message.claim, generation: holds ?? 0, holds, moves });
    }
  }

  #send(to: string, name: string, message: SingletonMessage): void {
    if (this.#runtime.node.member(to) === undefined) return;
    const isGrant = message.kind === "grant";
    const isChosen = this.#known.get(name)?.host?.chosen?.id === to;
    if (isGrant && !isChosen && this.#granted.defers(name, to, message.claim)) return;
    const granted = isGrant ? this.#granted.release(name, to, message.generation) : undefined;
    if (this.#sendWire(to, toWire(name, message, granted)) || granted === undefined) return;
    // The node waits for the grant, but cannot receive a state that is larger than one message.
    const why = "the state of a singleton is lost: a node of an older release cannot receive it";
    this.#runtime.node.logger.error({ singleton: name, to }, why);
    this.#sendWire(to, toWire(name, message));
  }

  /** In this order: the next host, other hosts, other members, joining and leaving ones. */
  #recipients(name: string): Recipients {
    const { members, self, standing } = this.#runtime.node;
    const hosts = this.#receptionist.origins(hostsKey(name));
    const chosen = this.#known.get(name)?.host?.chosen?.id;
    if (chosen !== undefined && chosen !== self.id && this.#granted.isOld(chosen)) {
      return { nodes: [], isExpected: standing(chosen) === "member" };
    }
    const ranks: [rank: number, nodeId: string][] = [];
    for (const { node, reachability, status } of members()) {
      const { id } = node;
      const isThere = standing(id) === "member" && reachability === "reachable" && !this.#granted.isOld(id);
      if (id === self.id || !isThere) continue;
      const isHost = hosts.includes(id);
      const rank = id === chosen ? 0 : status === "leaving" ? 4 : status === "joining" ? 3 : isHost ? 1 : 2;
      ranks.push([rank, id]);
    }
    return { nodes: ranks.sort(([a], [b]) => a - b).map(([, id]) => id), isExpected: false };
  }
}
