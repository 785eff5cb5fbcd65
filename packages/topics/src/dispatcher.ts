import type { ActorServices } from "@rollcall/cluster/internal";
import type { Confirmation } from "./confirmation.js";
import type { StampClock } from "./last-value.js";
import { ownMessage } from "./messages.js";
import type { Publishers } from "./publishers.js";
import type { Receiver } from "./receiver.js";
import type { TopicPeers } from "./topic-peers.js";

export interface DispatcherContext {
  readonly services: ActorServices;
  readonly peers: TopicPeers;
  readonly publishers: Publishers;
  readonly receivers: ReadonlyMap<string, Receiver>;
  readonly stamps: StampClock;
  /** Begins to keep the last value of a topic again, after it was released. */
  readonly keepLast: (name: string) => Receiver;
}

/** Passes a message of this node to the subscribers of its topic and of matching patterns, on this node and on others. */
export class Dispatcher {
  readonly #context: DispatcherContext;
  readonly #publishers: Publishers;
  readonly #receivers: ReadonlyMap<string, Receiver>;

  constructor(context: DispatcherContext) {
    this.#context = context;
    this.#publishers = context.publishers;
    this.#receivers = context.receivers;
  }

  /** @returns the number of nodes with subscribers; later, if one of them has no room for more */
  publish(name: string, value: unknown, keepsLast: boolean): number | Promise<number> {
    const receiver = this.#receiver(name, keepsLast);
    const nodes = this.#publish(name, value, receiver);
    const isOver = receiver?.pause();
    return isOver === undefined ? nodes : this.#afterPause(isOver, nodes);
  }

  async #afterPause(isOver: () => boolean, nodes: number | Promise<number>): Promise<number> {
    do await this.#context.services.node.turns.next();
    while (!isOver());
    return await nodes;
  }

  #publish(name: string, value: unknown, receiver: Receiver | undefined): number | Promise<number> {
    if (!this.#publishers.patterns.isEmpty) {
      const { here, others } = this.#addWithPatterns(name, value, receiver, false);
      return this.#afterRoom(others, here + others.size);
    }
    this.#add(name, value, receiver, false);
    const others = this.#publishers.get(name)?.subscribers;
    const nodes = countHere(receiver) + (others?.size ?? 0);
    return this.#context.peers.waiting === 0 || others === undefined ? nodes : this.#afterRoom(others, nodes);
  }

  #afterRoom(ids: Iterable<string>, nodes: number): number | Promise<number> {
    return this.#context.peers.room(ids)?.then(() => nodes) ?? nodes;
  }

  /** @returns the number of nodes that have received the message */
  async publishConfirmed(
    name: string,
    value: unknown,
    keepsLast: boolean,
    signal: AbortSignal | undefined,
  ): Promise<number> {
    const { confirmations, here } = this.#addWithPatterns(name, value, this.#receiver(name, keepsLast), true);
    const received = await Promise.all(confirmations.map((each) => each.wait(signal)));
    return here + new Set(received.flatMap((ids) => [...ids])).size;
  }

  /** Publishes a message that no pattern receives. */
  publishChange(name: string, change: unknown): void {
    this.#add(name, change, this.#receivers.get(name), false);
  }

  #receiver(name: string, keepsLast: boolean): Receiver | undefined {
    const receiver = this.#receivers.get(name);
    return keepsLast && receiver?.last === undefined ? this.#context.keepLast(name) : receiver;
  }

  /** Publishes on a topic, and on the carriers of the patterns that match it. Each node is counted once. */
  #addWithPatterns(name: string, value: unknown, receiver: Receiver | undefined, isConfirmed: boolean) {
    const carriers = this.#publishers.patterns.match(name);
    const carried = [name, value];
    // Subscribers of this node are last, so that they do not get a value that cannot be sent.
    const added = carriers.map((carrier) => this.#publishers.publish(carrier).add(carried, 0, isConfirmed));
    added.push(this.#add(name, value, receiver, isConfirmed));
    const { services } = this.#context;
    for (const carrier of carriers) {
      this.#receivers.get(carrier)?.push(ownMessage(services.node.self.id, [name, services.codec.copy(value)]));
    }
    let here = 0;
    const others = new Set<string>();
    for (const each of [name, ...carriers]) {
      here ||= countHere(this.#receivers.get(each));
      for (const id of this.#publishers.get(each)?.subscribers ?? []) others.add(id);
    }
    return { confirmations: added.filter((each) => each !== undefined), here, others };
  }

  #add(name: string, value: unknown, receiver: Receiver | undefined, isConfirmed: boolean): Confirmation | undefined {
    const stamp = receiver?.last === undefined ? 0 : Math.max(receiver.last.nextStamp, this.#context.stamps.now());
    // Copy first, so that other nodes do not get a value that is refused.
    const copy = receiver && this.#context.services.codec.copy(value);
    const confirmation = this.#publishers.publish(name).add(value, stamp, isConfirmed, receiver !== undefined);
    if (receiver !== undefined) {
      const { id } = this.#context.services.node.self;
      receiver.last?.offer({ stamp, from: id, value: copy });
      receiver.push(ownMessage(id, copy));
    }
    return confirmation;
  }
}

/** 1 if this node has subscribers. */
function countHere(receiver: Receiver | undefined): number {
  return receiver !== undefined && receiver.subscribers.size > 0 ? 1 : 0;
}
