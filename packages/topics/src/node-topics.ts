import { ActorError, type ActorServices } from "@rollcall/cluster/extension";
import { Alarm } from "@rollcall/core";
import { Dispatcher } from "./dispatcher.js";
import { explainTopics, nameOf } from "./explain-topics.js";
import { HeldPublishes } from "./held-publishes.js";
import { Interest } from "./interest.js";
import { StampClock, type TopicState } from "./last-value.js";
import { isCarrier } from "./pattern-index.js";
import { Publishers } from "./publishers.js";
import { Receiver, type Subscriber } from "./receiver.js";
import type { Page } from "./subscription-log.js";
import { fromWire, type TopicMessage, toWire } from "./topic-message.js";

const TOPIC = "$topics";
/** Nodes say that they do not use an extension since this minor version of the protocol. Older ones have no topics. */
const MINOR_VERSION = 5;
/** Nodes send to patterns since this minor version. */
const PATTERNS_VERSION = 7;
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
  readonly #stamps: StampClock;
  readonly #dispatcher: Dispatcher;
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
    this.#stamps = new StampClock(services);
    this.#dispatcher = new Dispatcher({
      services,
      publishers: this.#publishers,
      receivers: this.#receivers,
      stamps: this.#stamps,
      keepLast: (name) => this.keepLast(name),
    });
    const isUp = () => !["joining", undefined].includes(member(self.id)?.status);
    this.#interest = new Interest({
      *reachable() {
        for (const { node, reachability, status } of members()) {
          const isHere = status !== "down" && status !== "removed" && reachability === "reachable";
          if (isHere && node.id !== self.id) yield node.id;
        }
      },
      isUp,
      send: (to, page) => void this.#send(to, { kind: "subscribe", page, time: this.#stamps.now() }),
      maxMessageBytes: services.node.settings.maxMessageBytes,
    });
    this.#alarm = new Alarm(clock, (now) => this.#wake(now));
    this.#held = new HeldPublishes({ clock, isUp, isInformed: () => this.#interest.isInformed });
    services.onChange(() => this.#reviewSoon());
    services.onLeave(async () => {
      this.#reviewSoon();
      await this.#held.drained();
      this.#publishers.flush();
    });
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
  publish(name: string, value: unknown, keepsLast: boolean): number | Promise<number> {
    // No functions are created here, because they would cost memory for each message.
    if (this.#held.isHolding) return this.#publishLater(name, value, keepsLast);
    const nodes = this.#publish(name, value, keepsLast);
    return ++this.#published % MESSAGES_A_TURN === 0 ? this.#nextTurn(nodes) : nodes;
  }

  #nextTurn(nodes: number): Promise<number> {
    return this.#services.node.turns.next().then(() => nodes);
  }

  #publishLater(name: string, value: unknown, keepsLast: boolean): Promise<number> {
    this.#reviewSoon();
    return this.#held.add(() => this.#publish(name, value, keepsLast));
  }

  /** Publishes a change of a {@link TopicState}. Is never `CONGESTED`, because the change has already happened. */
  publishChange(name: string, change: unknown): void {
    if (!this.#held.isHolding) {
      if (this.#isStopped) throw stopped();
      this.#dispatcher.publishChange(name, change);
      return;
    }
    this.#reviewSoon();
    this.#held
      .force(() => this.#isStopped || this.#dispatcher.publishChange(name, change))
      .catch((err) => this.#services.node.logger.error({ topic: name, err }, "cannot send a change of presence"));
  }

  /** Resolves when the nodes have received the message. */
  publishConfirmed(name: string, value: unknown, keepsLast: boolean, signal: AbortSignal | undefined): Promise<number> {
    return this.#inOrder(async () => {
      if (this.#isStopped) throw stopped();
      return await this.#dispatcher.publishConfirmed(name, value, keepsLast, signal);
    });
  }

  /** Calls `act` after the messages that wait. */
  #inOrder<Result>(act: () => Promise<Result>): Promise<Result> {
    if (!this.#held.isHolding) return act();
    this.#reviewSoon();
    return this.#held.add(act);
  }

  /** Keeps the last value of a topic, until it is released. */
  keepLast(name: string): Receiver {
    const isKnown = this.#receivers.has(name);
    const receiver = this.#receiver(name);
    if (receiver.last === undefined) {
      this.#states.set(name, receiver.keepLast());
      if (isKnown) this.refresh(name);
    } else receiver.last.isReleased = false;
    return receiver;
  }

  /** Lets all nodes forget the last value of a topic. */
  release(name: string): Promise<void> {
    return this.#inOrder(async () => {
      if (this.#isStopped) throw stopped();
      const stamp = Math.max(this.#stamps.now(), this.#receivers.get(name)?.last?.nextStamp ?? 0);
      const publisher = this.#publishers.get(name);
      publisher?.flush();
      const untold = [...(publisher?.subscribers ?? [])].filter(
        (id) => !this.#send(id, { kind: "release", name, stamp }),
      );
      this.#released(name, stamp);
      if (untold.length === 0) return;
      const nodes = untold.map((id) => nameOf(this.#services, id)).join(", ");
      throw new ActorError(
        "CONGESTED",
        `${name} is not released on ${nodes}: too much data waits to be sent. Try again.`,
      );
    });
  }

  #released(name: string, stamp: number): void {
    // A later value of this node must be above the stamp, also when the topic has been forgotten.
    this.#stamps.follow(stamp + 1);
    this.#receivers.get(name)?.last?.release(stamp);
    this.#forgetUnused(name);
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
    this.#receivers.get(name)?.subscribers.delete(subscriber);
    this.#forgetUnused(name);
  }

  #forgetUnused(name: string): void {
    const receiver = this.#receivers.get(name);
    if (receiver === undefined || !receiver.isUnused || this.#isStopped) return;
    this.#receivers.delete(name);
    this.#publishers.patterns.count(name, -1);
    if (receiver.last !== undefined) this.#states.delete(name);
    this.#interest.remove(name);
    const { members, self } = this.#services.node;
    for (const { node } of members()) {
      if (node.id !== self.id) this.#send(node.id, { kind: "unsubscribe", names: [name] });
    }
  }

  #publish(name: string, value: unknown, keepsLast: boolean): number {
    if (this.#isStopped) throw stopped();
    return this.#dispatcher.publish(name, value, keepsLast);
  }

  #receiver(name: string): Receiver {
    if (this.#isStopped) throw stopped();
    let receiver = this.#receivers.get(name);
    if (receiver === undefined) {
      receiver = new Receiver(this.#services, () => this.refresh(name));
      this.#receivers.set(name, receiver);
      this.#publishers.patterns.count(name, 1);
      this.refresh(name);
    }
    return receiver;
  }

  #receive(from: string, message: TopicMessage | undefined): void {
    this.#interest.present(from);
    switch (message?.kind) {
      case "subscribe":
        this.#stamps.follow(message.time);
        this.#subscribed(from, message.page);
        break;
      case "unsubscribe":
        for (const name of message.names) this.#publishers.unsubscribed(from, name);
        break;
      case "progress":
        for (const { name, next } of message.topics) {
          const isConfirmed = (this.#interest.numberOf(name) ?? Number.POSITIVE_INFINITY) <= message.upTo;
          const isMute = isCarrier(name) && this.#services.node.minorVersion(from) < PATTERNS_VERSION;
          this.#receivers.get(name)?.progress(from, next, isConfirmed, isMute);
        }
        this.#interest.confirmed(from, message.upTo);
        this.#reviewSoon();
        break;
      case "state":
        if (this.#receivers.has(message.name)) this.#states.get(message.name)?.restore(from, message.part);
        break;
      case "release":
        this.#released(message.name, message.stamp);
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

  #subscribed(from: string, { hasMore, names, upTo }: Page): void {
    const topics = names.map((name) => {
      const publisher = this.#publishers.of(name);
      const state = this.#states.get(name);
      // The state includes the messages of this turn, so they must not follow it.
      if (state !== undefined) publisher.flush();
      publisher.subscribers.add(from);
      for (const part of state?.snapshot() ?? []) this.#send(from, { kind: "state", name, part });
      return { name, next: publisher.nextToSend };
    });
    this.#send(from, { kind: "progress", upTo, topics });
    if (!hasMore) this.#interest.told(from);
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
    this.#held.end();
    this.#interest.stop();
    for (const state of this.#states.values()) state.stop?.();
    for (const { subscribers } of this.#receivers.values()) for (const each of [...subscribers]) each.end();
  }
}

export function stopped(): ActorError {
  return new ActorError("SHUT_DOWN", "The system has shut down, so its topics have ended.");
}
