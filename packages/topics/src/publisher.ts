import type { ActorServices } from "@rollcall/cluster/internal";
import { type BatchWriter, isClient } from "@rollcall/cluster/internal";
import { Confirmation } from "./confirmation.js";
import type { TopicPeers } from "./topic-peers.js";

/** Larger batches are sent before the turn is over. This size fits into one read of 64 KiB. In bytes. */
const LARGE_BATCH_BYTES = 60_000;
/** What the message of a batch has besides its values and the name of the topic, at most. In bytes. */
const ENVELOPE_BYTES = 40;

export interface PublisherContext {
  readonly services: ActorServices;
  readonly peers: TopicPeers;
}

/**
 * The messages of this node on one topic. They are numbered, encoded once, and sent to each node with subscribers in
 * one batch for each turn of the event loop.
 */
export class Publisher {
  readonly name: string;
  /** The ids of the other nodes that subscribe to the topic. */
  readonly subscribers = new Set<string>();
  readonly #context: PublisherContext;
  /** The number of the next message, and of the first one that has not been sent. */
  #next: number;
  #first: number;
  #stamp = 0;
  #writer: BatchWriter | undefined;
  /** For the messages that wait, and by first number for batches that were sent. */
  #confirmation: Confirmation | undefined;
  readonly #unconfirmed = new Map<number, Confirmation>();

  /** @param next the number of the first message */
  constructor(name: string, next: number, context: PublisherContext) {
    this.name = name;
    this.#next = next;
    this.#first = next;
    this.#context = context;
  }

  /** Number of messages so far, plus that of other topics if they were forgotten before. */
  get next(): number {
    return this.#next;
  }

  /** Whether nothing depends on this object, so that it can be forgotten. */
  get isUnused(): boolean {
    return this.subscribers.size === 0 && this.#unconfirmed.size === 0 && this.#first === this.#next;
  }

  /** The number of the next message that is sent. */
  get nextToSend(): number {
    return this.#first;
  }

  /**
   * Call {@link flush} at the end of the turn.
   *
   * @param stamp 0 if the topic does not keep its last value
   * @param isChecked whether the value was copied for this node, which has shown that it can be sent
   * @returns if `isConfirmed`: what waits until the nodes have received the message
   * @throws ActorError `NOT_SENDABLE` or `TOO_LARGE`
   */
  add(value: unknown, stamp: number, isConfirmed: boolean, isChecked = false): Confirmation | undefined {
    if (this.subscribers.size === 0 && this.#first === this.#next) {
      if (!isChecked) this.#context.services.checkSize(value);
      this.#first = ++this.#next;
      return undefined;
    }
    this.#writer ??= this.#context.services.batchWriter(ENVELOPE_BYTES + Buffer.byteLength(this.name));
    if (!this.#writer.add(value)) {
      this.flush();
      this.#writer.add(value);
    }
    // Not earlier: the batch before, or a value that is refused, must not get this stamp.
    this.#stamp = stamp;
    this.#next++;
    if (isConfirmed) this.#confirmation ??= new Confirmation(this.name, this.#context.services.node);
    const confirmation = isConfirmed ? this.#confirmation : undefined;
    if (this.#writer.bytes > LARGE_BATCH_BYTES) this.flush();
    return confirmation;
  }

  flush(): void {
    const size = this.#next - this.#first;
    if (size === 0) return;
    const first = this.#first;
    this.#first = this.#next;
    const confirmation = this.#confirmation;
    this.#confirmation = undefined;
    const isConfirmed = confirmation !== undefined;
    (this.#writer as BatchWriter).take((values) => {
      const batch = { name: this.name, first, size, values, stamp: this.#stamp, isConfirmed };
      for (const id of this.subscribers) {
        const isSent = this.#context.peers.sendBatch(id, batch);
        if (!isClient(this.#context.services, id)) confirmation?.sent(id, isSent);
      }
    });
    if (confirmation === undefined) return;
    this.#unconfirmed.set(first, confirmation);
    confirmation.begin(() => this.#unconfirmed.delete(first));
  }

  confirmed(from: string, first: number, isDelivered: boolean): void {
    this.#unconfirmed.get(first)?.answered(from, isDelivered);
  }

  gone(id: string): void {
    this.subscribers.delete(id);
    for (const confirmation of [...this.#unconfirmed.values()]) confirmation.answered(id, false);
  }

  /** This node stops. */
  stop(): void {
    for (const confirmation of [...this.#unconfirmed.values()]) confirmation.stop();
  }
}
