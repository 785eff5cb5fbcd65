import type { Connection, ConnectionHandler } from "@rollcall/cluster";
import type { Clock, Random, Timer } from "@rollcall/core";
import type { Attachment } from "./attachment.js";
import type { FrameTrace } from "./frame-trace.js";
import type { Link, LinkTable } from "./link-table.js";
import { lossDelayMs, retransmitAfterMs } from "./retransmission.js";

/** How long a closed side waits for the other side's confirmation, in milliseconds; as the TCP transport does. */
const LINGER_MS = 1_000;

/** What a connection needs from its network. */
export interface ConnectionContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly links: LinkTable;
  readonly trace: FrameTrace | undefined;
  /** The number of delivered frames and their bytes. */
  readonly traffic: { frames: number; bytes: number };
  readonly maxUnsentBytes: number;
  /**
   * Whether frames on a cut link are sent again at growing intervals. If not, they arrive as soon as the link is
   * healed.
   */
  readonly retransmits: boolean;
  isPowered(host: string): boolean;
  /** Called when a cut link blocks the connection. The network calls `resume` when a link changes. */
  hold(connection: SimulatedConnection): void;
  /** Called at least once when the connection is no longer open. */
  forget(connection: SimulatedConnection): void;
}

/** A frame in transit, or the end of the connection: an error if it broke, undefined if it was closed. */
interface Parcel {
  readonly content: Uint8Array | Error | undefined;
  /** The time of arrival, if nothing delays it. */
  readonly at: number;
  next: Parcel | undefined;
}

/** One side of a connection. Its frames arrive in order. */
export class SimulatedConnection implements Connection {
  static pair(
    context: ConnectionContext,
    a: Attachment<SimulatedConnection>,
    b: Attachment<SimulatedConnection>,
  ): [SimulatedConnection, SimulatedConnection] {
    const one = new SimulatedConnection(context, a, b.host);
    const other = new SimulatedConnection(context, b, a.host);
    one.#peer = other;
    other.#peer = one;
    return [one, other];
  }

  readonly attachment: Attachment<SimulatedConnection>;
  readonly to: string;
  /** Received bytes that the other side knows of. They are not counted while the way back is cut. */
  received = 0;
  readonly #context: ConnectionContext;
  #peer!: SimulatedConnection;
  #handler: ConnectionHandler | undefined;
  #open = true;
  #limit = Number.POSITIVE_INFINITY;
  #linger: Timer | undefined;
  /** The queue of parcels in transit. */
  #first: Parcel | undefined;
  #last: Parcel | undefined;
  #unsentBytes = 0;
  /** How often the first parcel in the queue was not delivered. */
  #attempts = 0;
  /** Whether a timer or a change of the links will trigger the next delivery. */
  #moving = false;
  /** Whether this side's frames get lost from now on. */
  #swallowed = false;
  #link: Link;
  #linkVersion: number;

  private constructor(context: ConnectionContext, attachment: Attachment<SimulatedConnection>, to: string) {
    this.#context = context;
    this.attachment = attachment;
    this.to = to;
    this.#linkVersion = context.links.version;
    this.#link = context.links.between(attachment.host, to);
  }

  get from(): string {
    return this.attachment.host;
  }

  get remote(): string {
    return this.to;
  }

  handle(handler: ConnectionHandler): void {
    this.#handler = handler;
  }

  limitFrames(bytes: number): void {
    this.#limit = bytes;
  }

  get isClosed(): boolean {
    return !this.#open || this.attachment.state !== "alive";
  }

  send(frame: Uint8Array): boolean {
    if (this.isClosed) return false;
    if (this.#unsentBytes + frame.length > this.#context.maxUnsentBytes) return false;
    this.#unsentBytes += frame.length;
    this.#dispatch(frame);
    return true;
  }

  close(): void {
    if (!this.#open) return;
    this.#leave();
    this.#linger = this.#context.clock.schedule(LINGER_MS, () => this.#notifyClosed(undefined));
    this.#dispatch(undefined);
  }

  destroy(): void {
    this.#handler = undefined;
    this.close();
  }

  /** Breaks the connection. Frames in transit are lost, and both sides notice. */
  break(): void {
    const error = new Error("connection reset");
    this.#swallowed = false;
    this.#drop();
    this.#peer.#drop();
    this.#dispatch(error);
    this.#ended(error);
  }

  /** Loses all further frames from this side. The connection stays open. */
  swallow(): void {
    this.#drop();
    this.#swallowed = true;
  }

  /** Removes this side without notice, as when its host loses power. */
  vanish(): void {
    this.#drop();
    this.#leave();
    this.#handler = undefined;
  }

  /** Called when a link changed. */
  resume(): void {
    this.#wait(this.#currentLink().latency(this.#context.random));
  }

  #dispatch(content: Parcel["content"]): void {
    if (this.#swallowed) return;
    const { clock, random } = this.#context;
    const { latency, loss } = this.#currentLink();
    const arrival = clock.now() + latency(random) + lossDelayMs(loss, random, retransmitAfterMs);
    // Frames stay in order.
    const parcel = { content, at: Math.max(arrival, this.#last?.at ?? 0), next: undefined };
    if (this.#last === undefined) this.#first = parcel;
    else this.#last.next = parcel;
    this.#last = parcel;
    if (!this.#moving) this.#wait(parcel.at - clock.now());
  }

  #wait(delayMs: number): void {
    this.#moving = true;
    this.#context.clock.schedule(delayMs, this.#arrive);
  }

  /** Delivers the first parcel if the other host can receive it. */
  readonly #arrive = (): void => {
    this.#moving = false;
    const parcel = this.#first;
    if (parcel === undefined) return;
    const peer = this.#peer;
    const { state, process, host } = peer.attachment;
    if (this.#currentLink().cut || (state === "off" && !this.#context.isPowered(host))) {
      this.#heldUp();
      return;
    }
    if (process.state === "frozen") {
      this.#moving = true;
      process.whenRunning(this.#arrive);
      return;
    }
    this.#attempts = 0;
    this.#first = parcel.next;
    if (parcel.next === undefined) this.#last = undefined;
    this.#deliver(parcel.content);
    // The handler may have closed the connection or sent a frame.
    const next = this.#first as Parcel | undefined;
    if (next !== undefined && !this.#moving) this.#wait(Math.max(0, next.at - this.#context.clock.now()));
  };

  #deliver(content: Parcel["content"]): void {
    const peer = this.#peer;
    if (content instanceof Uint8Array) {
      this.#unsentBytes -= content.length;
      if (peer.#open && peer.attachment.state === "alive") peer.#receive(content);
      // The receiving process has ended, and the sender does not know it yet.
      else if (this.#open && peer.#first === undefined) peer.#dispatch(new Error("connection reset"));
      return;
    }
    if (peer.#open) peer.#ended(content);
    if (content === undefined) this.#notifyClosed(undefined);
  }

  /** Schedules the next attempt for the first parcel, or breaks the connection after too many. */
  #heldUp(): void {
    this.#moving = true;
    if (!this.#context.retransmits) {
      this.#context.hold(this);
      return;
    }
    const pauseMs = retransmitAfterMs(this.#attempts++);
    if (pauseMs !== undefined) {
      this.#wait(pauseMs);
      return;
    }
    this.#moving = false;
    this.#drop();
    if (this.#open) this.#ended(new Error("connection timed out"));
  }

  #receive(frame: Uint8Array): void {
    const { clock, trace, traffic } = this.#context;
    traffic.frames++;
    traffic.bytes += frame.length;
    trace?.add(clock.now(), this.to, this.from, frame);
    if (!this.#currentLink().cut) this.received += frame.length;
    if (frame.length > this.#limit) this.break();
    else this.#handler?.onFrame(frame);
  }

  #ended(error: Error | undefined): void {
    this.#leave();
    this.#notifyClosed(error);
  }

  #notifyClosed(error: Error | undefined): void {
    this.#linger?.cancel();
    const handler = this.#handler;
    this.#handler = undefined;
    if (handler !== undefined) this.attachment.process.whenRunning(() => handler.onClose(error));
  }

  #leave(): void {
    this.#open = false;
    this.#context.forget(this);
  }

  #drop(): void {
    this.#first = undefined;
    this.#last = undefined;
    this.#unsentBytes = 0;
  }

  #currentLink(): Link {
    const { links } = this.#context;
    if (this.#linkVersion !== links.version) {
      this.#linkVersion = links.version;
      this.#link = links.between(this.from, this.to);
    }
    return this.#link;
  }
}
