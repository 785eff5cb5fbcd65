import { DeadlineTimer, detached, queueMicrotask } from "@rollcall/core/internal";
import type { Member } from "@rollcall/membership/internal";
import { isLiving, Waits } from "@rollcall/membership/internal";
import {
  ActorError,
  ActorId,
  type ActorRef,
  type ActorServices,
  type AnyActor,
  refShape,
  requireServer,
  shapeOf,
  targetOf,
} from "../../kernel/index.js";
import { KeyListing, type RegisteredActor } from "./key-listing.js";
import type { Receptionist, ReceptionistExplanation, ReceptionKey, RegistrationHandle } from "./reception-key.js";
import type { LogChange, Registration } from "./registration-log.js";
import { PUSH_SPACING_MS, Replication } from "./replication.js";
import { fromWire, toWire } from "./replication-message.js";

/** Topic of replication messages. */
export const RECEPTIONIST_TOPIC = "$receptionist";

/** Maximum time that a joining node waits for the registrations of the others, in milliseconds. */
const CATCH_UP_MS = 1_000;

/** The receptionist of one node. {@link Replication} exchanges registrations with other nodes. */
export class NodeReceptionist implements Receptionist {
  readonly #runtime: ActorServices;
  readonly #replication: Replication;
  readonly #lists = new Map<string, KeyListing>();
  /** By key. They are not part of a listing, because a type of workers observes many keys that are mostly empty. */
  readonly #observers = new Map<string, Set<Observer>>();
  /** Registrations of this node by actor and key, with the function that ends each one. */
  readonly #own = new Map<string, () => void>();
  /** Checked after each received message. */
  readonly #waits: Waits;
  readonly #timer: DeadlineTimer;
  #stopped = false;

  constructor(runtime: ActorServices) {
    const { clock, isConnected, random, receptionist, self, standing } = runtime.node;
    this.#runtime = runtime;
    this.#waits = new Waits(clock);
    const send = runtime.connect(RECEPTIONIST_TOPIC, {
      receive: (from, message) => this.#receive(from, message),
      connected: (nodeId) => this.connected(nodeId),
      gone: (nodeId) => {
        this.#replication.gone(nodeId);
        this.#waits.check();
      },
    });
    this.#replication = new Replication(
      {
        selfId: self.id,
        options: receptionist,
        random,
        members: () => this.#others(),
        clients: () => runtime.node.clients().map(({ id }) => id),
        isClient: (nodeId) => runtime.node.client(nodeId) !== undefined,
        isMember: (nodeId) => nodeId !== self.id && standing(nodeId) === "member",
        send: (to, message) => void send(to, toWire(message)),
        onChange: (origin, change) => this.#changed(origin, change),
      },
      clock.now(),
    );
    this.#timer = new DeadlineTimer(clock, this.#wake);
    this.#update((now) => {
      for (const nodeId of this.#others()) if (isConnected(nodeId)) this.#replication.connected(nodeId, now);
    });
  }

  register<Actor extends AnyActor>(key: ReceptionKey<Actor>, actor: ActorRef<Actor>): RegistrationHandle {
    requireServer(this.#runtime, "register an actor");
    const { id } = targetOf(actor);
    if (this.#stopped) throw new ActorError("SHUT_DOWN", `The system has shut down, so ${id} is not registered.`);
    if (id.node.id !== this.#runtime.node.self.id) {
      throw new ActorError("NOT_LOCAL", `${id} can be registered only on its own node.`, { actor: String(id) });
    }
    if (!this.#runtime.isRunning(id.name)) {
      throw new ActorError("UNKNOWN_ACTOR", `${id} has stopped, so it is not registered.`, { actor: String(id) });
    }
    const entry = `${id.name} ${key.id}`;
    if (!this.#own.has(entry)) {
      const end = this.registerName(key.id, id.name, shapeOf(actor).key);
      const watch = this.#runtime.watch(actor, () => unregister());
      const unregister = () => {
        if (!this.#own.delete(entry)) return;
        watch.unwatch();
        end();
      };
      this.#own.set(entry, unregister);
    }
    const unregister = this.#own.get(entry) as () => void;
    return { unregister, [Symbol.dispose]: unregister };
  }

  /** Registers a name of this node, even if no actor has it. @returns a function that ends the registration */
  registerName(key: string, name: string, shape: string): () => void {
    requireServer(this.#runtime, `advertise ${key}`);
    const number = this.#update((now) => this.#replication.register(key, name, shape, now));
    return () => {
      if (this.#stopped) return;
      this.#update((now) => this.#replication.unregister(number, now));
      // The alarm would ring only after the next block.
      if (this.#runtime.node.guard().loop?.state() === "starved") queueMicrotask(this.#wake);
    };
  }

  lookup<Actor extends AnyActor>(key: ReceptionKey<Actor>): readonly ActorRef<Actor>[] {
    return (this.#lists.get(key.id)?.listing ?? NO_ACTORS) as readonly ActorRef<Actor>[];
  }

  listing<Actor extends AnyActor>(
    key: ReceptionKey<Actor>,
  ): AsyncIterableIterator<readonly ActorRef<Actor>[], undefined> {
    const list = this.#list(key.id);
    const reader = list.read(() => this.#drop(key.id, list));
    if (this.#stopped) reader.end();
    return reader as unknown as AsyncIterableIterator<readonly ActorRef<Actor>[], undefined>;
  }

  /** Sorted ids of the nodes that have registrations under a key. */
  origins(key: string): readonly string[] {
    return this.#lists.get(key)?.origins ?? [];
  }

  /** The names under a key by node id, for keys under which each node registers one. */
  names(key: string): ReadonlyMap<string, string> {
    return this.#lists.get(key)?.names ?? new Map();
  }

  registered(key: string): readonly RegisteredActor[] {
    return this.#lists.get(key)?.actors ?? [];
  }

  /** Calls `listener` after each change under a key. @returns a function that removes the listener */
  observe(key: string, listener: Observer): () => void {
    const observers = this.#observers.getOrInsertComputed(key, () => new Set());
    observers.add(listener);
    return () => {
      if (observers.delete(listener) && observers.size === 0) this.#observers.delete(key);
    };
  }

  /**
   * Resolves when this node knows the actors that were registered when the call began, or after
   * {@link CATCH_UP_MS}. The oldest member knows nearly all. Members of which it knew nothing may be new, so they are asked
   * themselves.
   *
   * @param patienceMs how much longer to wait for the oldest member
   */
  async caughtUp(patienceMs = 0): Promise<void> {
    const { clock, members, self } = this.#runtime.node;
    const others = [...members()].filter(
      ({ node, reachability, status }) => node.id !== self.id && status === "up" && reachability === "reachable",
    );
    if (others.length === 0 || this.#stopped) return;
    const oldest = others.reduce((one, other) => (other.upNumber < one.upNumber ? other : one));
    const giveUpAt = clock.now() + CATCH_UP_MS;
    const catchUp = (members: readonly Member[]) => {
      for (const { node } of members) this.#replication.catchUp(node.id);
      return this.#waits.holds(() => !this.#replication.isCatchingUp(), giveUpAt - clock.now());
    };
    if (!(await catchUp([oldest]))) {
      if (patienceMs > 0) await this.#waits.holds(() => !this.#replication.isCatchingUp(oldest.node.id), patienceMs);
      return;
    }
    await catchUp(others.filter(({ node }) => !this.#replication.directory.logs.has(node.id)));
  }

  /**
   * In a rolling update, resolves when the members know what this node hosts, or after {@link CATCH_UP_MS}. An
   * old node may leave next, and its keys have to find this one.
   */
  async announced(): Promise<void> {
    const { member, members, self } = this.#runtime.node;
    const own = member(self.id)?.attributes?.version;
    const others = [...members()].filter(({ reachability, status }) => status === "up" && reachability === "reachable");
    if (own === undefined || others.every(({ attributes }) => (attributes?.version ?? own) === own)) return;
    // The response to a request that follows the push confirms that.
    await this.#waits.holds(() => this.#stopped, 2 * PUSH_SPACING_MS);
    if (this.#stopped) return;
    for (const { node } of others) if (node.id !== self.id) this.#replication.catchUp(node.id);
    await this.#waits.holds(() => !this.#replication.isCatchingUp(), CATCH_UP_MS);
  }

  /** Called by the node when a connection to another node was opened or replaced. */
  connected(nodeId: string): void {
    this.#update((now) => this.#replication.connected(nodeId, now));
  }

  /** Called by the node when it stops. Ends all listings. */
  stop(): void {
    this.#stopped = true;
    this.#timer.stop();
    this.#own.clear();
    this.#waits.end();
    for (const list of this.#lists.values()) list.end();
  }

  /** The part `actors.receptionist` of `explain()`. */
  explain(): ReceptionistExplanation {
    const { directory, sent } = this.#replication;
    const here = directory.logs.get(this.#runtime.node.self.id)?.size ?? 0;
    return { registered: { here, known: directory.size }, sent: { ...sent } };
  }

  *#others(): IterableIterator<string> {
    const { members, self } = this.#runtime.node;
    for (const member of members()) if (member.node.id !== self.id && isLiving(member)) yield member.node.id;
  }

  /** Passes something to the replication that may change the time of its next wake-up. */
  #update<Result>(change: (now: number) => Result): Result {
    const result = change(this.#runtime.node.clock.now());
    this.#timer.ringBy(this.#replication.nextAt);
    return result;
  }

  readonly #wake = (): void => {
    if (!this.#stopped) this.#update((now) => this.#replication.wake(now));
  };

  #receive(from: string, wire: unknown): void {
    if (this.#stopped) return;
    this.#update((now) => this.#replication.receive(from, fromWire(wire), now));
    this.#waits.check();
  }

  #changed(origin: string, { added, removed }: LogChange): void {
    const changed = [
      ...removed.flatMap((registration) => this.#lists.get(registration.key)?.remove(origin, registration) ?? []),
      ...added.map((registration) => this.#list(registration.key).add(origin, registration)),
    ];
    for (const [key, actors] of Map.groupBy(changed, ({ registration }) => registration.key)) {
      const list = this.#list(key);
      // Observers may call a singleton's allocation, which is code of the program.
      detached(() => {
        list.notify();
        for (const observer of this.#observers.get(key) ?? []) observer(actors);
      });
      this.#drop(key, list);
    }
  }

  #list(key: string): KeyListing {
    let list = this.#lists.get(key);
    if (list === undefined) {
      list = new KeyListing((origin, registration) => this.#toRef(origin, registration));
      this.#lists.set(key, list);
    }
    return list;
  }

  #drop(key: string, list: KeyListing): void {
    // An observer may have dropped this list during a notification, and the key may have a new list.
    if (list.isUnused && this.#lists.get(key) === list) this.#lists.delete(key);
  }

  #toRef(origin: string, { actor, shape }: Registration): ActorRef {
    const { member, self } = this.#runtime.node;
    return this.#runtime.refTo(new ActorId(member(origin)?.node ?? self, actor), refShape(shape)) as ActorRef;
  }
}

/** Gets the actors that were added or removed. */
type Observer = (changed: readonly RegisteredActor[]) => void;

const NO_ACTORS: readonly ActorRef[] = Object.freeze([]);
