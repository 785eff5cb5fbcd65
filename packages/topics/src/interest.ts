import { Queue } from "@rollcall/cluster/extension";
import { type Page, SubscriptionLog } from "./subscription-log.js";

/** Time after which a member that has not answered is told again, in milliseconds. */
const RETRY_MS = 500;

export interface InterestContext {
  /** The ids of the other members that can be reached. */
  readonly reachable: () => Iterable<string>;
  /** Whether this node is a member that the others accept messages from. */
  readonly isUp: () => boolean;
  /** Tells a member about subscriptions. It answers with `upTo`. */
  readonly send: (to: string, page: Page) => void;
  readonly maxMessageBytes: number;
}

interface Peer {
  /** The number of the last subscription that it has confirmed. */
  confirmed: number;
  tellAgainAt: number;
  /** It does not use topics. */
  isAbsent: boolean;
  /** It has told its own subscriptions. */
  hasTold: boolean;
}

/**
 * Tells all members which topics this node subscribes to.
 *
 * Subscriptions are numbered. Each member is told of those after the last that it has confirmed, until it has
 * confirmed all. So a message can be lost, and a member that joins later learns the same way what the others know.
 */
export class Interest {
  readonly #context: InterestContext;
  readonly #log: SubscriptionLog;
  readonly #peers = new Map<string, Peer>();
  /** In ascending order. */
  readonly #waits = new Queue<{ readonly upTo: number; readonly resolve: () => void }>();

  constructor(context: InterestContext) {
    this.#context = context;
    this.#log = new SubscriptionLog(context.maxMessageBytes);
  }

  /** Time at which {@link review} must be called. */
  nextAt = Number.POSITIVE_INFINITY;

  /** Begins a subscription, or asks all members again what they keep of a topic. Call {@link review} after the last one of this turn. */
  add(name: string): void {
    this.#log.add(name);
  }

  remove(name: string): void {
    this.#log.remove(name);
  }

  /** The number of the present subscription to a topic. */
  numberOf(name: string): number | undefined {
    return this.#log.numberOf(name);
  }

  /** Members that have not confirmed all subscriptions. */
  get unconfirmed(): string[] {
    return [...this.#context.reachable()].filter((id) => !this.#hasConfirmed(id, this.#log.last));
  }

  /** Whether all members that can be reached know the subscriptions up to a number. */
  isKnown(upTo: number): boolean {
    if (!this.#context.isUp()) return false;
    for (const id of this.#context.reachable()) if (!this.#hasConfirmed(id, upTo)) return false;
    return true;
  }

  /** Resolves when {@link isKnown} holds for the subscriptions so far. */
  known(): Promise<void> {
    return new Promise((resolve) => this.#waits.push({ upTo: this.#log.last, resolve }));
  }

  /** Tells members what they do not know yet. Call it after changes of the cluster, too. */
  review(now: number): void {
    this.nextAt = Number.POSITIVE_INFINITY;
    const pages = new Map<number, Page>();
    for (const id of this.#context.reachable()) {
      const peer = this.#peer(id);
      if (peer.isAbsent || peer.confirmed >= this.#log.last) continue;
      if (now >= peer.tellAgainAt) {
        const page = pages.get(peer.confirmed) ?? this.#log.after(peer.confirmed);
        pages.set(peer.confirmed, page);
        peer.tellAgainAt = now + RETRY_MS;
        this.#context.send(id, page);
      }
      this.nextAt = Math.min(this.nextAt, peer.tellAgainAt);
    }
    this.check();
  }

  /** A member has confirmed subscriptions. */
  confirmed(from: string, upTo: number): void {
    const peer = this.#peer(from);
    if (upTo <= peer.confirmed) return;
    peer.confirmed = Math.min(upTo, this.#log.last);
    peer.tellAgainAt = 0;
  }

  /** A member is to be told of new subscriptions now, without waiting for its answer to earlier ones. */
  hurry(id?: string): void {
    for (const peer of id === undefined ? this.#peers.values() : [this.#peer(id)]) peer.tellAgainAt = 0;
  }

  /** Whether this node is up and knows the subscriptions of all members that can be reached. */
  get isInformed(): boolean {
    if (!this.#context.isUp()) return false;
    for (const id of this.#context.reachable()) {
      const peer = this.#peers.get(id);
      if (peer === undefined || !(peer.hasTold || peer.isAbsent)) return false;
    }
    return true;
  }

  /** A member has told all its subscriptions. */
  told(id: string): void {
    this.#peer(id).hasTold = true;
  }

  absent(id: string): void {
    this.#peer(id).isAbsent = true;
  }

  /** A member that did not use topics does now. */
  present(id: string): void {
    const peer = this.#peers.get(id);
    if (peer?.isAbsent) this.#peers.delete(id);
  }

  gone(id: string): void {
    this.#peers.delete(id);
  }

  /** Resolves the waits for subscriptions that are known now. */
  check(): void {
    while (this.#waits.length > 0 && this.isKnown(this.#waits.at(0).upTo)) this.#waits.shift()?.resolve();
  }

  stop(): void {
    this.nextAt = Number.POSITIVE_INFINITY;
    for (const { resolve } of this.#waits.drain()) resolve();
  }

  #hasConfirmed(id: string, upTo: number): boolean {
    const peer = this.#peers.get(id);
    return peer !== undefined && (peer.isAbsent || peer.confirmed >= upTo);
  }

  #peer(id: string): Peer {
    let peer = this.#peers.get(id);
    if (peer === undefined) {
      peer = { confirmed: 0, tellAgainAt: 0, isAbsent: false, hasTold: false };
      this.#peers.set(id, peer);
    }
    return peer;
  }
}
