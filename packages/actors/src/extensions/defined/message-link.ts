import { Queue } from "@rollcall/membership";
import { ActorError, isActorError } from "../../actor-error.js";
import { Unreadable } from "../../wire/incoming.js";
import type { BatchReader, BatchWriter } from "../../wire/value-batch.js";
import type { ActorServices } from "../actor-services.js";

const MIB = 1024 * 1024;
/** Maximum size of one message, and of all that wait for one peer. In bytes. */
const MAX_MESSAGE_BYTES = 64 * MIB;
const MAX_WAITING_BYTES = 256 * MIB;
/** Size of the chunks that are under way at once. Other traffic to the node waits behind no more than this. */
const WINDOW_BYTES = MIB;
/** Size at which a batch of small messages is sent before the turn is over, and that of a large message's parts. */
const BATCH_BYTES = 60_000;
const PART_BYTES = 256 * 1024;
/** What the message of a chunk has besides its bytes, at most. */
const ENVELOPE_BYTES = 32;

const RESOLVED = Promise.resolve();
const HAS_ROOM = Promise.resolve(true);

/** A batch of small messages, a part of a large one, or its last part. */
const CHUNK = Object.freeze({ batch: 0, part: 1, last: 2 });

export interface Chunk {
  readonly kind: number;
  readonly bytes: Uint8Array;
}

export interface MessageLinkContext {
  readonly services: ActorServices;
  /** Passes a chunk to the peer. It can be lost, but does not overtake others. */
  readonly transmit: (number: number, chunk: Chunk) => void;
  /** There are chunks now that the peer has not confirmed. */
  readonly onPending: () => void;
}

/** The messages to one peer: encodes them into numbered chunks, and keeps each until the peer has confirmed it. */
export class MessageSender {
  /** Number of messages that the peer has not confirmed. */
  unconfirmed = 0;
  readonly #context: MessageLinkContext;
  readonly #chunks = new Queue<Chunk & { readonly messages: number }>();
  #writer: BatchWriter | undefined;
  #batched = 0;
  /** The number of the first chunk, how many are under way, and the sizes of those and of all. */
  #first = 0;
  #sent = 0;
  #sentBytes = 0;
  #bytes = 0;
  #isOpen = false;
  #room: { readonly promise: Promise<boolean>; readonly resolve: (hasRoom: boolean) => void } | undefined;

  constructor(context: MessageLinkContext) {
    this.#context = context;
  }

  /** The number of the next chunk that is sent. */
  get next(): number {
    return this.#first + this.#sent;
  }

  /** Resolves with true when the peer has caught up, and with false if it is gone before. */
  get room(): Promise<boolean> {
    if (this.#bytes <= 2 * WINDOW_BYTES) return HAS_ROOM;
    if (this.#room === undefined) {
      let resolve = (_: boolean) => {};
      const promise = new Promise<boolean>((done) => {
        resolve = done;
      });
      this.#room = { promise, resolve };
    }
    return this.#room.promise;
  }

  /** @throws ActorError `CONGESTED` */
  requireSpace(peer: unknown): void {
    if (this.#bytes < MAX_WAITING_BYTES) return;
    const advice = "Await send or broadcast, so that this node goes no faster than its peer";
    throw new ActorError("CONGESTED", `${this.#bytes} bytes wait for ${peer}, so the message was not sent. ${advice}.`);
  }

  /** @throws ActorError `NOT_SENDABLE` or `TOO_LARGE` */
  add(message: unknown): void {
    this.#writer ??= this.#context.services.batchWriter(ENVELOPE_BYTES);
    try {
      if (!this.#writer.add(message)) {
        this.#flush();
        this.#writer.add(message);
      }
    } catch (error) {
      if (!isActorError(error) || error.code !== "TOO_LARGE") throw error;
      this.#addInParts(message);
      return;
    }
    this.unconfirmed++;
    if (this.#batched++ === 0) void RESOLVED.then(() => this.#flush());
    if (this.#writer.bytes > BATCH_BYTES) this.#flush();
  }

  /** The peer runs the extension, so chunks can be sent. */
  open(): void {
    this.#isOpen = true;
    this.#transmit();
  }

  /** @param isComplete whether the peer will get no more of the chunks that were sent, so that they are repeated */
  confirmed(upTo: number, isComplete: boolean): void {
    for (; this.#first < upTo && this.#chunks.length > 0; this.#first++) {
      const { bytes, messages } = this.#chunks.shift() as Chunk & { readonly messages: number };
      this.unconfirmed -= messages;
      this.#bytes -= bytes.length;
      if (this.#sent === 0) continue;
      this.#sent--;
      this.#sentBytes -= bytes.length;
    }
    if (isComplete) this.#sent = this.#sentBytes = 0;
    this.#transmit();
    if (this.#bytes <= WINDOW_BYTES) this.#tellRoom(true);
  }

  /** Drops all messages. */
  close(): void {
    this.#isOpen = false;
    this.#chunks.drain();
    this.#writer = undefined;
    this.unconfirmed = this.#batched = this.#sent = this.#sentBytes = this.#bytes = 0;
    this.#tellRoom(false);
  }

  #addInParts(message: unknown): void {
    const { services } = this.#context;
    const bytes = services.pack(message);
    if (bytes.length > MAX_MESSAGE_BYTES) {
      throw new ActorError("TOO_LARGE", `The message has ${bytes.length} bytes, and ${MAX_MESSAGE_BYTES} are allowed.`);
    }
    this.#flush();
    this.unconfirmed++;
    const size = Math.min(PART_BYTES, services.node.settings.maxMessageBytes - ENVELOPE_BYTES);
    for (let at = 0; at < bytes.length; at += size) {
      const isLast = at + size >= bytes.length;
      this.#push(isLast ? CHUNK.last : CHUNK.part, bytes.subarray(at, at + size), Number(isLast));
    }
  }

  #flush(): void {
    const messages = this.#batched;
    this.#batched = 0;
    if (messages > 0) this.#writer?.take((bytes) => this.#push(CHUNK.batch, Buffer.from(bytes), messages));
  }

  #push(kind: number, bytes: Uint8Array, messages: number): void {
    this.#chunks.push({ kind, bytes, messages });
    this.#bytes += bytes.length;
    this.#context.onPending();
    this.#transmit();
  }

  #transmit(): void {
    while (this.#isOpen && this.#sent < this.#chunks.length && this.#sentBytes < WINDOW_BYTES) {
      const chunk = this.#chunks.at(this.#sent++);
      this.#sentBytes += chunk.bytes.length;
      this.#context.transmit(this.next - 1, chunk);
    }
  }

  #tellRoom(hasRoom: boolean): void {
    this.#room?.resolve(hasRoom);
    this.#room = undefined;
  }
}

/** The messages of one peer: takes its chunks in order, and decodes them. */
export class MessageReceiver {
  /** The number of the next chunk. */
  next = 0;
  readonly #services: ActorServices;
  readonly #parts: Uint8Array[] = [];
  #partBytes = 0;
  #reader: BatchReader | undefined;

  constructor(services: ActorServices) {
    this.#services = services;
  }

  /** @returns the messages that a chunk completes. An {@link Unreadable} stands for each that cannot be decoded */
  take(number: number, { bytes, kind }: Chunk): readonly unknown[] {
    if (number !== this.next) return [];
    this.next++;
    try {
      this.#reader ??= this.#services.batchReader();
      if (kind === CHUNK.batch) return this.#reader.read(bytes);
      this.#partBytes += bytes.length;
      if (this.#partBytes <= MAX_MESSAGE_BYTES) this.#parts.push(bytes);
      if (kind !== CHUNK.last) return [];
      const whole = Buffer.concat(this.#parts.splice(0));
      const isCut = whole.length < this.#partBytes;
      this.#partBytes = 0;
      return [isCut ? new Unreadable("it is too large") : this.#services.unpack(whole)];
    } catch (error) {
      return [new Unreadable((error as Error).message)];
    }
  }
}
