import { ActorError, type ActorServices, integer, list, text, Unreadable } from "@rollcall/cluster/extension";
import { Alarm, describeThrown } from "@rollcall/core";
import type { TopicState } from "./last-value.js";
import { type Messages, ownMessage } from "./messages.js";
import { type NodeTopics, stopped } from "./node-topics.js";
import type { Subscriber } from "./receiver.js";

/** One entry: a key that a node has said to be present. */
export interface Present<Meta = unknown> {
  readonly key: string;
  readonly meta: Meta;
  /** The id of the node. */
  readonly node: string;
}

export interface PresenceChange<Meta = unknown> extends Present<Meta> {
  readonly change: "joined" | "left";
  /** How often the key is present now: 1 when it has come, 0 when it has gone. */
  readonly count: number;
}

/** Topics whose names begin so carry presence. */
const PREFIX = "$presence:";
/** Time after the last use for which a node still follows the others, in milliseconds. */
const LINGER_MS = 60_000;
/** Maximum number of entries in one message. */
const ENTRIES_IN_PART = 200;

type Entries = Map<number, Present>;

/**
 * What is present under one name, as one node sees it: the union of what each node says of its own. Each node numbers its
 * entries, publishes changes on a topic, and tells all of them to nodes that subscribe or have missed a change.
 */
export class NodePresence implements TopicState, Subscriber {
  readonly length = 0;
  readonly #services: ActorServices;
  readonly #topics: NodeTopics;
  readonly #topic: string;
  readonly #onUnused: () => void;
  readonly #alarm: Alarm;
  readonly #nodes = new Map<string, Entries>();
  /** Parts of the entries of another node, until the last one arrives. */
  readonly #parts = new Map<string, Entries>();
  readonly #counts = new Map<string, number>();
  readonly #subscribers = new Set<Subscriber>();
  #ready: Promise<void> | undefined;
  #tracked = 0;
  #isStopped = false;

  constructor(services: ActorServices, topics: NodeTopics, name: string, onUnused: () => void) {
    this.#services = services;
    this.#topics = topics;
    this.#topic = PREFIX + name;
    this.#onUnused = onUnused;
    this.#alarm = new Alarm(services.node.clock, () => this.#release());
    topics.keep(this.#topic, this);
  }

  /** @returns ends the entry */
  track(key: string, meta: unknown): () => void {
    const { id } = this.#services.node.self;
    const number = ++this.#tracked;
    // If this throws, nothing is tracked. Without subscribers on other nodes, publishing does not look at the value.
    if (meta !== undefined) this.#checkSendable(meta);
    this.#publish([number, key, meta]);
    this.#set(id, number, { key, meta, node: id });
    return () => {
      if (this.#isStopped || !this.#delete(id, number)) return;
      this.#publish([number]);
      this.#used();
    };
  }

  async list(): Promise<readonly Present[]> {
    this.#used();
    await this.#follow();
    return [...this.#nodes.values()].flatMap((entries) => [...entries.values()]);
  }

  subscribe(subscriber: Subscriber): Promise<void> {
    const ready = this.#follow();
    this.#subscribers.add(subscriber);
    return ready;
  }

  unsubscribe(subscriber: Subscriber): void {
    this.#subscribers.delete(subscriber);
    this.#used();
  }

  /** Changes that a node has published. */
  push({ from, values }: Messages): void {
    if (from === this.#services.node.self.id) return;
    for (const change of values) {
      if (change instanceof Unreadable) continue;
      const [number, key, meta] = list(change);
      if (key === undefined) this.#delete(from, integer(number));
      else this.#set(from, integer(number), { key: text(key), meta, node: from });
    }
  }

  miss(missed: number): void {
    if (missed > 0) this.#topics.refresh(this.#topic);
  }

  *snapshot(): Iterable<unknown> {
    const entries = [...(this.#nodes.get(this.#services.node.self.id) ?? [])];
    for (let at = 0; at === 0 || at < entries.length; at += ENTRIES_IN_PART) {
      const part = entries.slice(at, at + ENTRIES_IN_PART).map(([number, { key, meta }]) => [number, key, meta]);
      yield [at === 0, at + ENTRIES_IN_PART >= entries.length, part];
    }
  }

  restore(from: string, part: unknown): void {
    const [isFirst, isLast, wire] = list(part);
    const entries = (isFirst ? undefined : this.#parts.get(from)) ?? new Map<number, Present>();
    for (const each of list(wire)) {
      const [number, key, meta] = list(each);
      entries.set(integer(number), { key: text(key), meta, node: from });
    }
    this.#parts.set(from, entries);
    if (!isLast) return;
    this.#parts.delete(from);
    for (const number of [...(this.#nodes.get(from)?.keys() ?? [])])
      if (!entries.has(number)) this.#delete(from, number);
    for (const [number, entry] of entries) this.#set(from, number, entry);
  }

  gone(nodeId: string): void {
    this.#parts.delete(nodeId);
    for (const number of [...(this.#nodes.get(nodeId)?.keys() ?? [])]) this.#delete(nodeId, number);
  }

  end(): void {}

  stop(): void {
    this.#isStopped = true;
    this.#alarm.stop();
    for (const subscriber of [...this.#subscribers]) subscriber.end();
  }

  /** Receives the entries of the other nodes from now on. */
  #follow(): Promise<void> {
    if (this.#isStopped) throw stopped();
    this.#ready ??= this.#topics.subscribe(this.#topic, this);
    return this.#ready;
  }

  #checkSendable(meta: unknown): void {
    try {
      this.#services.pack({ meta });
    } catch (cause) {
      throw new ActorError("NOT_SENDABLE", `${describeThrown(cause)}.`, { cause });
    }
  }

  #publish(change: unknown[]): void {
    const sent = this.#topics.publish(this.#topic, change);
    // A node that subscribes later gets all entries.
    if (typeof sent !== "number") sent.catch(() => {});
  }

  #set(node: string, number: number, entry: Present): void {
    const entries = this.#nodes.get(node) ?? new Map<number, Present>();
    this.#nodes.set(node, entries);
    if (entries.has(number)) return;
    entries.set(number, entry);
    this.#changed(entry, "joined", 1);
  }

  #delete(node: string, number: number): boolean {
    const entries = this.#nodes.get(node);
    const entry = entries?.get(number);
    if (entries === undefined || entry === undefined) return false;
    entries.delete(number);
    if (entries.size === 0) this.#nodes.delete(node);
    this.#changed(entry, "left", -1);
    return true;
  }

  #changed(entry: Present, change: "joined" | "left", by: number): void {
    const count = (this.#counts.get(entry.key) ?? 0) + by;
    if (count === 0) this.#counts.delete(entry.key);
    else this.#counts.set(entry.key, count);
    const value: PresenceChange = { ...entry, change, count };
    for (const subscriber of this.#subscribers) subscriber.push(ownMessage(entry.node, value));
  }

  #used(): void {
    this.#alarm.ringAt(this.#services.node.clock.now() + LINGER_MS);
  }

  #release(): void {
    if (this.#subscribers.size > 0) return;
    if (this.#ready !== undefined) {
      this.#ready = undefined;
      this.#topics.unsubscribe(this.#topic, this);
      // They are not kept up to date any more.
      for (const id of [...this.#nodes.keys()]) if (id !== this.#services.node.self.id) this.gone(id);
    }
    if (this.#nodes.size > 0) return;
    this.#topics.keep(this.#topic, undefined);
    this.#onUnused();
  }
}
