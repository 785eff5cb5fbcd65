import { Candidate, Chooser, Level, type Outcome } from "@rollcall/core/traffic/internal";
import type { UniqueNode } from "@rollcall/membership";
import { isLiving } from "@rollcall/membership/internal";
import {
  ActorId,
  type ActorServices,
  type AnyActorRef,
  actorId,
  QUERY_SUFFIX,
  STREAM_SUFFIX,
  shapeOf,
  type Target,
} from "../../kernel/index.js";
import { DRAINING_KEY, UNPROVEN_KEY } from "../../sharding/index.js";
import type { PoolExplanation } from "../extensions/explanations.js";
import { hashOf, highest } from "./affinity.js";
import { pooledId } from "./withdrawal.js";

/** Stricter than the rules for servers: most actors handle one call at a time, and their streams are no load. */
const RULES = { overload: 1, maxShare: Infinity, prefersIdle: true, minReady: 1 };

/** How a reference chooses. */
export interface Preference {
  readonly preferZone: boolean;
  /** From {@link hashOf}. */
  readonly affinity: number | undefined;
}

/** `idempotent` is for calls that may be repeated after they were sent. */
type Targets = Readonly<Record<"once" | "idempotent", Target>>;

/** One registration under the key of a pool. */
export class PooledActor extends Candidate {
  readonly id: ActorId;
  /** Hash of its address and name, which all nodes agree on and which can outlast a restart. */
  readonly hash: number;
  readonly movable: Targets;
  /** For calls with an affinity. */
  readonly pinned: Targets;
  /** Whether it can be called, and its node is neither draining nor leaving. */
  isStaying = false;

  constructor(runtime: ActorServices, key: string, { name, node }: ActorId) {
    super();
    this.id = new ActorId(node, name);
    this.hash = hashOf(`${node.address}/${name}`);
    const targets = (movesWithin: string | undefined) => ({
      once: runtime.targetAt(pooledId(this.id, { isIdempotent: false, movesWithin })),
      idempotent: runtime.targetAt(pooledId(this.id, { isIdempotent: true, movesWithin })),
    });
    this.movable = targets(key);
    this.pinned = targets(undefined);
  }
}

/**
 * The actors that are registered under one key, and which of them this node can call.
 *
 * A call goes to the next actor in turn that has no call of this node in flight, or else no more than the average. One
 * choice looks at up to 32 actors. Actors of a leaving node are chosen only if no other actor is available, and with
 * `gracefulShutdown` a node counts as leaving from its signal on. Any error counts towards ejection.
 * `explain().actors.extensions.pools` says why an actor is left out.
 */
export class PoolActors {
  readonly #runtime: ActorServices;
  readonly #lookup: () => readonly AnyActorRef[];
  readonly #key: string;
  readonly #chooser: Chooser<PooledActor>;
  /** Actors on leaving nodes handle calls until their handover is complete. */
  readonly #levels = { staying: new Level(false, 0), leaving: new Level(true, 0) };
  #callable: Readonly<Record<"near" | "staying" | "leaving", readonly PooledActor[]>> = {
    near: [],
    staying: [],
    leaving: [],
  };
  #listing: readonly AnyActorRef[] = [];
  #actors = new Map<AnyActorRef, PooledActor>();
  /** For each method of the last actors that were listed, whether it is a generator. */
  #streams = new Map<string, boolean>();
  #queries: Set<string> | undefined;
  #className: string | undefined;
  #isStale = true;

  constructor(runtime: ActorServices, key: string, lookup: () => readonly AnyActorRef[]) {
    this.#runtime = runtime;
    this.#lookup = lookup;
    this.#key = key;
    this.#chooser = new Chooser({ ...RULES, clock: runtime.node.clock, random: runtime.node.random });
    this.#chooser.levels = [this.#levels.staying, this.#levels.leaving];
  }

  /** Undefined unless this process has the class. */
  get className(): string | undefined {
    return this.#className;
  }

  /** Must be called when the listing, a member or a connection has changed. */
  invalidate(): void {
    this.#isStale = true;
  }

  /** Undefined if no actor with this method is known. */
  isStream(method: string): boolean | undefined {
    if (this.#isStale) this.#refresh();
    return this.#streams.get(method);
  }

  /** False until the pool has seen an actor. */
  isQuery(method: string): boolean {
    return this.#queries?.has(method) === true;
  }

  all(): PooledActor[] {
    if (this.#isStale) this.#refresh();
    return [...this.#actors.values()];
  }

  /** @param tried actors that have refused the call @param idle an actor that has said that it is idle */
  choose(
    { affinity, preferZone }: Preference,
    tried?: ReadonlySet<PooledActor>,
    idle?: PooledActor,
  ): PooledActor | undefined {
    if (this.#isStale) this.#refresh();
    if (idle?.isStaying && !tried?.has(idle)) return idle;
    if (affinity === undefined)
      return this.#chooser.pick(preferZone, tried?.size ? (each) => !tried.has(each) : undefined);
    const { leaving, near, staying } = this.#callable;
    const preferred = preferZone ? highest(near, affinity, tried) : undefined;
    return preferred ?? highest(staying, affinity, tried) ?? highest(leaving, affinity, tried);
  }

  /** Counts a call. @returns what {@link ended} needs */
  began(actor: PooledActor): number {
    actor.addLoad(1);
    return this.#chooser.began(actor);
  }

  ended(actor: PooledActor, ticket: number, outcome: Outcome): void {
    actor.addLoad(-1);
    this.#chooser.ended(actor, ticket, outcome);
  }

  /** Notes the time of a successful attempt, which shows a slow zone. */
  took(actor: PooledActor, { affinity, preferZone }: Preference, sentAt: number): void {
    if (preferZone && affinity === undefined) this.#chooser.took(actor, this.#runtime.turnTime - sentAt);
  }

  /** Whether the actor works, and has no call of this node. */
  mayBeIdle(actor: PooledActor): boolean {
    return actor.load === 0 && actor.isStaying && this.#chooser.ejectedForMs(actor) === 0;
  }

  explain(): Omit<PoolExplanation, "waitingCalls"> {
    const all = this.all();
    const callsInFlight = all.reduce((sum, { load }) => sum + load, 0);
    return { key: this.#key, actors: all.length, callsInFlight, leftOut: this.#leftOut() };
  }

  #leftOut(): PoolExplanation["leftOut"] {
    const unproven = this.#runtime.advertised(UNPROVEN_KEY);
    return this.all().flatMap((each) => {
      const actor = each.id.toString();
      if (!each.isStaying && unproven.has(each.id.node.id)) return { actor, why: "its node has never been ready" };
      if (!each.isStaying) return { actor, why: `its node is ${each.rotation ? "leaving" : "unreachable"}` };
      const why = `it is ejected, because ${each.health.failures} calls in a row have failed`;
      return this.#chooser.ejectedForMs(each) > 0 ? { actor, why } : [];
    });
  }

  /** Why no actor takes a call, as part of a sentence. */
  whyNone(): string {
    const { member, self, situation } = this.#runtime.node;
    const { length } = this.#lookup();
    if (length > 0) return `its registered actors (${length}) are unreachable, leaving or stopped`;
    if (member(self.id)?.status === "up") return "no actor is registered under this key";
    return `no actor is registered on this node, which is not up (${situation().message.replace(/\.$/, "")})`;
  }

  #refresh(): void {
    const { member, self } = this.#runtime.node;
    this.#isStale = false;
    const listing = this.#lookup();
    if (listing !== this.#listing) this.#list(listing);
    const zoneOf = (node: UniqueNode) => member(node.id)?.attributes?.zone;
    const zone = zoneOf(self);
    const draining = this.#runtime.advertised(DRAINING_KEY);
    const unproven = this.#runtime.advertised(UNPROVEN_KEY);
    const hasProven = [...this.#actors.values()].some(({ id }) => !unproven.has(id.node.id) && this.#isThere(id.node));
    const callable: Record<"near" | "staying" | "leaving", PooledActor[]> = { near: [], staying: [], leaving: [] };
    for (const actor of this.#actors.values()) {
      const { node } = actor.id;
      if (!this.#canCall(node) || (hasProven && unproven.has(node.id))) {
        this.#exclude(actor);
        continue;
      }
      // Only for nodes of 3a93563f: an unproven node advertises that it drains, although it stays.
      const isDraining = draining.has(node.id) && !unproven.has(node.id);
      const status = member(node.id)?.status === "leaving" || isDraining ? "leaving" : "staying";
      actor.isStaying = status === "staying";
      const isNear = actor.isStaying && zone !== undefined && zoneOf(node) === zone;
      callable[status].push(actor);
      if (isNear) callable.near.push(actor);
      this.#chooser.place(actor, this.#levels[status][isNear ? "near" : "far"]);
    }
    this.#callable = callable;
  }

  #exclude(actor: PooledActor): void {
    actor.isStaying = false;
    this.#chooser.place(actor, undefined);
  }

  #list(listing: readonly AnyActorRef[]): void {
    const known = this.#actors;
    this.#listing = listing;
    this.#actors = new Map(
      listing.map((ref) => [ref, known.get(ref) ?? new PooledActor(this.#runtime, this.#key, actorId(ref))]),
    );
    for (const [ref, actor] of known) if (!this.#actors.has(ref)) this.#exclude(actor);
    if (listing.length === 0) return;
    this.#streams = new Map();
    this.#queries = undefined;
    for (const { className, key } of new Set(listing.map(shapeOf))) {
      this.#className ??= className ?? undefined;
      for (const each of key.split(",")) {
        if (each.endsWith(QUERY_SUFFIX))
          this.#queries = new Set(this.#queries).add(each.slice(0, -QUERY_SUFFIX.length));
        const isStream = each.endsWith(STREAM_SUFFIX);
        this.#streams.set(isStream ? each.slice(0, -STREAM_SUFFIX.length) : each, isStream);
      }
    }
  }

  #isThere({ id }: UniqueNode): boolean {
    const { hasLeft, member } = this.#runtime.node;
    const known = member(id);
    return known?.reachability === "reachable" && isLiving(known) && !hasLeft(id);
  }

  /** Also connects to a reachable node. A dead process loses its connection before it is marked as unreachable. */
  #canCall(node: UniqueNode): boolean {
    const { isConnected, reach, self } = this.#runtime.node;
    if (node.id === self.id) return true;
    if (!this.#isThere(node)) return false;
    if (isConnected(node.id)) return true;
    reach(node);
    return false;
  }
}
