import { ActorError, type ActorServices } from "@rollcall/cluster/extension";
import { Alarm } from "@rollcall/core";
import type { Confirmation } from "./confirmation.js";
import { explainTopics, nameOf } from "./explain-topics.js";
import { HeldPublishes } from "./held-publishes.js";
import { Interest } from "./interest.js";
import { LastValue, type TopicState } from "./last-value.js";
import { ownMessage } from "./messages.js";
import { Publishers } from "./publishers.js";
import { Receiver, type Subscriber } from "./receiver.js";
import { fromWire, type TopicMessage, toWire } from "./topic-message.js";

const TOPIC = "$topics";
/** Nodes say that they do not use an extension since this minor version of the protocol. Older ones have no topics. */
const MINOR_VERSION = 5;
/** A loop that awaits each publish gives way to other work after this many messages. */
const MESSAGES_A_TURN = 1_000;

const RESOLVED = Promise.resolve();

/** The topics of one node. */
export class NodeTopics {
  readonly #services: ActorServices;
  readonly #publishers: Publishers;
  readonly #receivers = new Map<string, Receiver>();
  readonly #states = new Map<string, TopicState>();
  readonly #interest: Interest;
  readonly #alarm: Alarm;
  readonly #send: (to: string, message: TopicMessage) => boolean;
  readonly #held: HeldPublishes;
  #published = 0;
  #isReviewing = false;
  #isStopped = false;

  constructor(services: ActorServices) {
    this.#services = services;
    const { clock, member, members, minorVersion, self } = services.node;
    const send = services.connect(TOPIC, {
      receive: (from, wire) => this.#receive(from, fromWire(wire)),
      connected: (nodeId) => {
        // 0 before the first connection.
        const version = minorVersion(nodeId);
        if (version > 0 && version < MINOR_VERSION) this.#interest.absent(nodeId);
        this.#reviewSoon();
      },
      absent: (nodeId) => {
        this.#interest.absent(nodeId);
        this.#reviewSoon();
      },
      gone: (nodeId) => this.#gone(nodeId),
    });
    this.#send = (to, message) => send(to, toWire(message));
    this.#publishers = new Publishers(services, this.#send, () => this.#reviewSoon());
    this.#interest = new Interest({
      *reachable() {
        for (const { node, reachability, status } of members()) {
          const isHere = status !== "down" && status !== "removed" && reachability === "reachable";
          if (isHere && node.id !== self.id) yield node.id;
        }
      },
      isUp: () => !["joining", undefined].includes(member(self.id)?.status),
      send: (to, upTo, names) => void this.#send(to, { kind: "subscribe", upTo, names }),
    });
    this.#alarm = new Alarm(clock, (now) => this.#wake(now));
    this.#held = new HeldPublishes(clock, () => this.#interest.isInformed);
    services.onChange(() => this.#reviewSoon());
    services.onStop(() => this.#stop());
    services.explainWith("topics", () => {
      const unconfirmed = this.#interest.unconfirmed.map((id) => nameOf(services, id));
      return { ...explainTopics(services, this.#publishers, this.#receivers), unconfirmed };
    });
    this.#reviewSoon();
  }

  /**
   * @returns the number of nodes with subscribers; later, if this node does not know the subscriptions yet, or has
   * published much
   */
  publish(name: string, value: unknown): number | Promise<number> {
    // No functions are created here, because they would cost memory for each message.
    if (this.#held.isHolding) return this.#publishLater(name, value);
    const nodes = this.#publish(name, value);
    return ++this.#published % MESSAGES_A_TURN === 0 ? this.#nextTurn(nodes) : nodes;
  }

  #nextTurn(nodes: number): Promise<number> {
    return this.#services.node.turns.next().then(() => nodes);
  }

  #publishLater(name: string, value: unknown): Promise<number> {
    this.#reviewSoon();
    return this.#held.add(() => this.#publish(name, value));
  }

  /** Resolves when the nodes have received the message. */
  publishConfirmed(name: string, value: unknown, signal: AbortSignal | undefined): Promise<number> {
    const publish = async () => {
      const receiver = this.#receivers.get(name);
      const confirmation = this.#add(name, value, receiver, true);
      return countHere(receiver) + ((await confirmation?.wait(signal)) ?? 0);
    };
    if (!this.#held.isHolding) return publish();
    this.#reviewSoon();
    return this.#held.add(publish);
  }

  /** Begins to keep the last value of a topic, until the system stops. */
  keepLast(name: string): void {
    const receiver = this.#receiver(name);
    if (receiver.last !== undefined) return;
    receiver.last = new LastValue((from, value) => receiver.push(ownMessage(from, value)));
    this.#states.set(name, receiver.last);
  }

  /** Sets what other nodes are told when they subscribe to a topic. */
  keep(name: string, state: TopicState | undefined): void {
    if (state === undefined) this.#states.delete(name);
    else this.#states.set(name, state);
  }

  /** Resolves when the members know of the subscription, and this node knows what they keep. */
  subscribe(name: string, subscriber: Subscriber): Promise<void> {
    const receiver = this.#receiver(name);
    receiver.add(subscriber);
    return receiver.isReady ? RESOLVED : this.#makeReady(receiver);
  }

  async #makeReady(receiver: Receiver): Promise<void> {
    await this.#interest.known();
    if (this.#isStopped) throw stopped();
    receiver.isReady = true;
  }

  /** Asks all members again what they keep of a topic. */
  refresh(name: string): void {
    this.#interest.add(name);
    this.#interest.hurry();
    this.#reviewSoon();
  }

  unsubscribe(name: string, subscriber: Subscriber): void {
    const receiver = this.#receivers.get(name);
    receiver?.subscribers.delete(subscriber);
    if (receiver === undefined || !receiver.isUnused || this.#isStopped) return;
    this.#receivers.delete(name);
    this.#interest.remove(name);
    const { members, self } = this.#services.node;
    for (const { node } of members()) {
      if (node.id !== self.id) this.#send(node.id, { kind: "unsubscribe", names: [name] });
    }
  }

  #publish(name: string, value: unknown): number {
    const receiver = this.#receivers.get(name);
    this.#add(name, value, receiver, false);
    return countHere(receiver) + (this.#publishers.get(name)?.subscribers.size ?? 0);
  }

  #add(name: string, value: unknown, receiver: Receiver | undefined, isConfirmed: boolean): Confirmation | undefined {
    if (this.#isStopped) throw stopped();
    const stamp = receiver?.last?.nextStamp ?? 0;
    const confirmation = this.#publishers.publish(name).add(value, stamp, isConfirmed);
    if (receiver !== undefined) {
      const { self, settings } = this.#services.node;
      const copy = settings.copyLocalCalls ? this.#services.unpack(this.#services.pack(value)) : value;
      receiver.last?.offer({ stamp, from: self.id, value: copy });
      receiver.push(ownMessage(self.id, copy));
    }
    return confirmation;
  }

  #receiver(name: string): Receiver {
    if (this.#isStopped) throw stopped();
    let receiver = this.#receivers.get(name);
    if (receiver === undefined) {
      receiver = new Receiver(this.#services);
      this.#receivers.set(name, receiver);
      this.refresh(name);
    }
    return receiver;
  }

  #receive(from: string, message: TopicMessage | undefined): void {
    this.#interest.present(from);
    switch (message?.kind) {
      case "subscribe":
        this.#subscribed(from, message.upTo, message.names);
        break;
      case "unsubscribe":
        for (const name of message.names) this.#publishers.unsubscribed(from, name);
        break;
      case "progress":
        for (const { name, next } of message.topics) {
          const isConfirmed = (this.#interest.numberOf(name) ?? Number.POSITIVE_INFINITY) <= message.upTo;
          this.#receivers.get(name)?.progress(from, next, isConfirmed);
        }
        this.#interest.confirmed(from, message.upTo);
        this.#reviewSoon();
        break;
      case "state":
        if (this.#receivers.has(message.name)) this.#states.get(message.name)?.restore(from, message.part);
        break;
      case "batch": {
        const { batch } = message;
        const receiver = this.#receivers.get(batch.name);
        if (receiver === undefined) this.#send(from, { kind: "unsubscribe", names: [batch.name] });
        else receiver.receive(from, batch);
        if (!batch.isConfirmed) break;
        const isDelivered = receiver !== undefined && receiver.subscribers.size > 0;
        this.#send(from, { kind: "confirm", name: batch.name, first: batch.first, isDelivered });
        break;
      }
      case "confirm":
        this.#publishers.get(message.name)?.confirmed(from, message.first, message.isDelivered);
    }
  }

  #subscribed(from: string, upTo: number, names: readonly string[]): void {
    const topics = names.map((name) => {
      const publisher = this.#publishers.of(name);
      publisher.subscribers.add(from);
      for (const part of this.#states.get(name)?.snapshot() ?? []) this.#send(from, { kind: "state", name, part });
      return { name, next: publisher.nextToSend };
    });
    this.#send(from, { kind: "progress", upTo, topics });
    this.#interest.told(from);
    // The other node knows this one now, if it did not before.
    this.#interest.hurry(from);
    this.#reviewSoon();
  }

  #gone(nodeId: string): void {
    this.#interest.gone(nodeId);
    const hasCrashed = !this.#services.node.hasLeft(nodeId);
    for (const receiver of this.#receivers.values()) receiver.gone(nodeId, hasCrashed);
    for (const state of this.#states.values()) state.gone?.(nodeId);
    this.#publishers.gone(nodeId);
    this.#reviewSoon();
  }

  /** One review for all changes of this turn. */
  #reviewSoon(): void {
    if (this.#isReviewing || this.#isStopped) return;
    this.#isReviewing = true;
    void RESOLVED.then(() => {
      this.#isReviewing = false;
      if (!this.#isStopped) this.#wake(this.#services.node.clock.now());
    });
  }

  #wake(now: number): void {
    this.#interest.review(now);
    this.#held.review(now);
    this.#publishers.wake(now);
    this.#alarm.ringBy(Math.min(this.#interest.nextAt, this.#publishers.nextAt, this.#held.nextAt));
  }

  #stop(): void {
    this.#publishers.stop();
    this.#isStopped = true;
    this.#alarm.stop();
    this.#held.release();
    this.#interest.stop();
    for (const state of this.#states.values()) state.stop?.();
    for (const { subscribers } of this.#receivers.values()) for (const each of [...subscribers]) each.end();
  }
}

/** 1 if this node has subscribers. */
function countHere(receiver: Receiver | undefined): number {
  return receiver !== undefined && receiver.subscribers.size > 0 ? 1 : 0;
}

export function stopped(): ActorError {
  return new ActorError("SHUT_DOWN", "The system has shut down, so its topics have ended.");
}
