import {
  type ActorClass,
  ActorError,
  type ActorServices,
  type AnyActorRef,
  HandoverStates,
  MovingTarget,
  methodTable,
  type OwnershipMessage,
  type Recipients,
  Refusal,
} from "@rollcall/cluster/extension";
import { checkValues, detached, listNames, optionRule } from "@rollcall/core";
import { EntityHost, stateName } from "./entity-host.js";
import { nameOf, prefixOf, shardOf } from "./entity-name.js";
import type { EntityRefs, EntitySpec, EntityTypeOptions } from "./entity-options.js";
import { OwnershipBatch, readBatch, readResume, resumeMessage } from "./ownership-message.js";
import { rendezvous } from "./placement.js";
import { ShardRoute } from "./shard-route.js";
import { hostsKey, TypeNodes } from "./type-nodes.js";

/** Topics of the messages about owners, and of those that hand over states. */
const OWNERSHIP_TOPIC = "$entities";
const STATES_TOPIC = "$entities.states";
/** Maximum size of a state's part in one message, in bytes. */
const PART_BYTES = 256 * 1024;
/** Nodes say that they do not use an extension since this minor version of the protocol. Older ones have no entities. */
const MINOR_VERSION = 5;

const RESOLVED = Promise.resolve();
const NAME = /^[\w-]{1,64}$/;
const RULES = Object.freeze({
  idleMs: optionRule.atLeast(1, "a number of milliseconds"),
  maxLive: optionRule.atLeast(1),
  capacity: optionRule.between(0.001, 1_000),
  mailboxSize: optionRule.atLeast(1),
  reentrant: optionRule.flag,
  zone: {
    what: "a text of 1 to 64 letters, digits and . _ -",
    holds: (value: unknown) => typeof value === "string" && /^[\w.-]{1,64}$/.test(value),
  },
  placement: {
    what: "a Placement, such as rendezvous(), with a name of letters, digits, _ and -",
    holds: (value: unknown) => {
      const { choose, name } = Object(value) as Record<string, unknown>;
      return typeof choose === "function" && typeof name === "string" && NAME.test(name);
    },
  },
});

/** A type of entities on one node. */
interface EntityType {
  readonly nodes: TypeNodes;
  /** By shard, those that calls have been made to. */
  readonly routes: Map<number, ShardRoute>;
  host: EntityHost | undefined;
}

/** The types of entities that a node hosts or calls. */
export class NodeEntities {
  readonly #services: ActorServices;
  readonly #types = new Map<string, EntityType>();
  readonly #states: HandoverStates;
  readonly #absent = new Set<string>();
  /** Whether the node hosts no more types, because it leaves; and whether the system has stopped. */
  #isLeaving = false;
  #isStopped = false;
  readonly #sendWire: (to: string, message: unknown) => boolean;
  /** Messages of this turn by node and type. */
  readonly #batches = new Map<string, Map<string, OwnershipBatch>>();

  constructor(services: ActorServices) {
    this.#services = services;
    const { clock, settings, singletons } = services.node;
    this.#sendWire = services.connect(OWNERSHIP_TOPIC, {
      receive: (from, wire) => {
        this.#present(from);
        const resumed = readResume(wire);
        if (resumed !== undefined) {
          this.#types.get(resumed.type)?.host?.resume(from, resumed.shard);
          return;
        }
        const { messages, type } = readBatch(wire);
        const host = this.#types.get(type)?.host;
        if (host === undefined) this.#grant(from, type, messages);
        else host.receive(from, messages);
      },
      connected: (nodeId) => {
        // 0 before the first connection.
        const version = services.node.minorVersion(nodeId);
        if (version > 0 && version < MINOR_VERSION) this.#lacks(nodeId);
        else for (const { host } of this.#types.values()) host?.connected(nodeId);
      },
      absent: (nodeId) => this.#lacks(nodeId),
      gone: (nodeId) => {
        this.#absent.delete(nodeId);
        for (const { host } of this.#types.values()) host?.resume(nodeId);
      },
    });
    this.#states = new HandoverStates({
      clock,
      retryMs: singletons.claimRetryMs,
      partBytes: Math.min(PART_BYTES, Math.floor(settings.maxMessageBytes / 2)),
      send: services.connect(STATES_TOPIC, {
        receive: (from, message) => this.#states.receive(from, message),
        connected: (nodeId) => this.#states.connected(nodeId),
        gone: (nodeId) => this.#states.gone(nodeId),
      }),
      onProgress: () => services.progressed(),
      onPulled: (name, isHere) => {
        const [type, shard] = placeOf(name);
        this.#types.get(type)?.host?.pulled(shard, isHere);
      },
    });
    services.node.fences?.onChange(() => {
      for (const { host } of this.#types.values()) host?.proceed();
    });
    services.onLeave(() => this.#leave());
    services.onStop(() => this.#stop());
    services.explainWith("entities", () => this.explain());
  }

  host(type: string, given: ActorClass | EntitySpec<ActorClass>, ...args: readonly unknown[]): EntityRefs<never> {
    const spec: EntitySpec<ActorClass> = typeof given === "object" && given !== null ? given : { actor: given };
    const { idleMs = 120_000, maxLive = 100_000, capacity = 1 } = spec;
    const { member, self } = this.#services.node;
    const { actor, placement, zone = member(self.id)?.attributes?.zone, mailboxSize, reentrant } = spec;
    const names = [...Object.keys(RULES), "actor"];
    const unknown = Object.keys(spec).find((name) => !names.includes(name));
    if (unknown !== undefined) {
      throw new ActorError("INVALID_OPTION", `there is no option ${unknown}: ${listNames(unknown, names)}`);
    }
    checkValues({ capacity, idleMs, mailboxSize, maxLive, reentrant, zone }, RULES, (name, what, shown) =>
      invalid(`${name} is ${shown}; it has to be ${what}`),
    );
    const refs = this.#refs(type, actor, { placement });
    const known = this.#types.get(type) as EntityType;
    if (this.#isLeaving) {
      throw new ActorError("SHUT_DOWN", `The system is shutting down, or has shut down, so it does not host ${type}.`);
    }
    if (known.host !== undefined) {
      throw new ActorError("NAME_TAKEN", `This node hosts ${type} already. Use proxy() for further references.`);
    }
    this.#services.node.fences?.renew();
    const { nodes } = known;
    const context = {
      ...{ type, nodes, services: this.#services, states: this.#states },
      isAbsent: (nodeId: string) => this.#absent.has(nodeId),
      send: (to: string, shard: number, message: OwnershipMessage) => this.#batch(to, type).add(shard, message),
    };
    known.host = detached(
      () =>
        new EntityHost(context, { actor, args, spawn: { mailboxSize, reentrant }, capacity, zone, idleMs, maxLive }),
    );
    return refs;
  }

  proxy(type: string, actor: ActorClass, options: EntityTypeOptions = {}): EntityRefs<never> {
    return this.#refs(type, actor, options);
  }

  explain() {
    return Object.fromEntries(
      [...this.#types].map(([type, { host, nodes, routes }]) => {
        const waiting = [...routes.values()].reduce((sum, { calls }) => sum + calls.waiting, 0);
        const hostedBy = nodes.nodes.map(({ node }) => node.toString());
        return [type, { hostedBy, waitingCalls: waiting, problem: nodes.problem, host: host?.explain() }];
      }),
    );
  }

  #refs(type: string, actor: ActorClass, { placement }: EntityTypeOptions): EntityRefs<never> {
    const { className, shape } = methodTable(actor);
    if (typeof type !== "string" || !NAME.test(type)) {
      throw invalid(`${JSON.stringify(type)} is not a valid type: use 1 to 64 letters, digits, _ and -`);
    }
    checkValues({ placement }, RULES, (name, what, shown) => invalid(`${name} is ${shown}; it has to be ${what}`));
    const known = this.#types.get(type) ?? this.#add(type, placement ?? rendezvous());
    const { name } = known.nodes.placement;
    if (placement !== undefined && placement.name !== name) {
      throw invalid(`this node already places ${type} by ${name}, not by ${placement.name}: use one placement`);
    }
    return {
      get: (key) => {
        const target = this.#target(known, type, nameOf(type, key));
        target.className = className;
        return shape.make(target) as AnyActorRef as never;
      },
      ownerOf: (key) => known.nodes.ownerOf(shardOf(nameOf(type, key)))?.node.toString(),
    };
  }

  #add(type: string, placement: NonNullable<EntityTypeOptions["placement"]>): EntityType {
    const services = this.#services;
    const routes = new Map<number, ShardRoute>();
    const nodes = new TypeNodes(services, type, placement, () => {
      known.host?.review();
      for (const route of routes.values()) route.review();
    });
    const known: EntityType = { nodes, routes, host: undefined };
    this.#types.set(type, known);
    services.provide({
      prefix: prefixOf(type),
      target: (name) => this.#target(known, type, name),
      deliver: (name, call, from) => {
        if (known.host !== undefined) known.host.deliver(name, call, from);
        else call.fail(new Refusal("UNKNOWN_ACTOR", `${services.node.self} does not host ${type}.`, { actor: name }));
      },
      stopped: (name) => known.host?.stopped(name),
      fence: (name) => known.host?.fenceOf(name),
    });
    return known;
  }

  #target({ nodes, routes }: EntityType, type: string, name: string): MovingTarget {
    const shard = shardOf(name);
    let route = routes.get(shard);
    if (route === undefined) {
      const host = () => this.#types.get(type)?.host;
      const { self } = this.#services.node;
      route = new ShardRoute(this.#services, type, shard, nodes, {
        isHere: () => host()?.runs(shard) === true,
        resume: (nodeId) => {
          if (nodeId === self.id) host()?.resume(nodeId, shard);
          else this.#sendWire(nodeId, resumeMessage(type, shard));
        },
      });
      routes.set(shard, route);
      if (this.#isStopped) route.stop();
    }
    return new MovingTarget(route.calls, name);
  }

  /** Confirms that this node, which does not host the type, runs no entities. It may hold states of them. */
  #grant(to: string, type: string, messages: readonly [shard: number, message: OwnershipMessage][]): void {
    for (const [shard, { claim, kind }] of messages) {
      if (kind !== "claim") continue;
      const name = stateName(type, shard);
      const [holds, moves] = [this.#states.generation(name), this.#states.moves(name)];
      this.#batch(to, type).add(shard, { kind: "grant", claim, generation: holds ?? 0, holds, moves });
    }
  }

  /** In this order: the next owner, other nodes that host the type, other members, and leaving ones. */
  #recipients(name: string): Recipients {
    const [type, shard] = placeOf(name);
    const { members, self, standing } = this.#services.node;
    const next = this.#types.get(type)?.nodes.ownerOf(shard)?.node.id;
    const hosts = this.#services.advertised(hostsKey(type));
    const ranks: [rank: number, nodeId: string][] = [];
    for (const { node, reachability, status } of members()) {
      const { id } = node;
      const isThere = reachability === "reachable" && standing(id) === "member" && !this.#absent.has(id);
      if (id === self.id || !isThere) continue;
      ranks.push([id === next ? 0 : status === "leaving" ? 3 : hosts.has(id) ? 1 : 2, id]);
    }
    return { nodes: ranks.sort(([a], [b]) => a - b).map(([, id]) => id), isExpected: false };
  }

  #batch(to: string, type: string): OwnershipBatch {
    if (this.#batches.size === 0) void RESOLVED.then(() => this.#sendBatches());
    const types = this.#batches.get(to) ?? new Map<string, OwnershipBatch>();
    this.#batches.set(to, types);
    const batch = types.get(type) ?? new OwnershipBatch();
    types.set(type, batch);
    return batch;
  }

  #sendBatches(): void {
    const batches = [...this.#batches];
    this.#batches.clear();
    for (const [to, types] of batches) for (const [type, batch] of types) this.#sendWire(to, batch.toWire(type));
  }

  #lacks(nodeId: string): void {
    if (this.#absent.has(nodeId)) return;
    this.#absent.add(nodeId);
    this.#review();
  }

  #present(nodeId: string): void {
    if (this.#absent.delete(nodeId)) this.#review();
  }

  #review(): void {
    for (const { host } of this.#types.values()) host?.review();
  }

  async #leave(): Promise<void> {
    this.#isLeaving = true;
    await Promise.all([...this.#types.values()].map(({ host }) => host?.leave()));
    await this.#states.handOver((name) => this.#recipients(name));
    const lost = this.#states.names.length;
    const why = "the states of entities are lost: the last node that can hold them leaves";
    if (lost > 0) this.#services.node.logger.info({ shards: lost }, why);
  }

  #stop(): void {
    this.#isLeaving = true;
    this.#isStopped = true;
    this.#states.stop();
    for (const { host, routes } of this.#types.values()) {
      host?.stop();
      for (const route of routes.values()) route.stop();
    }
  }
}

/** The inverse of `stateName`. */
function placeOf(name: string): [type: string, shard: number] {
  const [type = "", shard] = name.split("/");
  return [type, Number(shard)];
}

function invalid(why: string): ActorError {
  return new ActorError("INVALID_OPTION", `${why}.`);
}
