import { ClusterError, type ConnectionHandler } from "@rollcall/cluster";
import type { OwnConnection } from "@rollcall/cluster/internal";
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

/** One of the two messages of a TLS handshake that cost time. A host's name stands for the fingerprint of its certificate. */
type TlsMessage = { readonly tls: "hello" } | { readonly tls: "certificate"; readonly fingerprint: string };

/** What a side waits for while TLS begins. */
type AwaitedTls =
  | { readonly tls: "hello" }
  | { readonly tls: "certificate"; readonly fingerprint: string; readonly onEncrypted: () => void };

/** A frame or a message of TLS in transit, or the end of the connection: an error if it broke, undefined if it was closed. */
interface Parcel {
  readonly content: Uint8Array | TlsMessage | Error | undefined;
  /** The time of arrival, if nothing delays it. */
  readonly at: number;
  next: Parcel | undefined;
}

/** One side of a connection. Its frames arrive in order. */
export class SimulatedConnection implements OwnConnection {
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
  /** Nothing is really encrypted: a trace still has the frames. */
  isEncrypted = false;
  #awaited: AwaitedTls | undefined;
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
    return !this.#open || this.attachment.state !== "alive" || this.#awaited !== undefined;
  }

  /** Takes a round trip, as TLS 1.3 does. */
  get encryption(): OwnConnection["encryption"] {
    if (this.isEncrypted) return undefined;
    return {
      fingerprint: () => this.from,
      respond: () => {
        this.#awaited = { tls: "hello" };
      },
      dial: (fingerprint, onEncrypted) => {
        if (this.isClosed) return;
        this.#awaited = { tls: "certificate", fingerprint, onEncrypted };
        this.#dispatch({ tls: "hello" });
      },
    };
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
    if (content === undefined || content instanceof Error) {
      if (peer.#open) peer.#ended(content);
      if (content === undefined) this.#notifyClosed(undefined);
      return;
    }
    if (content instanceof Uint8Array) this.#unsentBytes -= content.length;
    if (peer.#open && peer.attachment.state === "alive") {
      if (content instanceof Uint8Array) peer.#receive(content);
      else peer.#receiveTls(content);
    } else if (this.#open && peer.#first === undefined) {
      // The receiving process has ended, and the sender does not know it yet.
      peer.#dispatch(new Error("connection reset"));
    }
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
    if (frame.length > this.#limit || this.#awaited !== undefined) this.break();
    else this.#handler?.onFrame(frame);
  }

  #receiveTls(message: TlsMessage): void {
    const awaited = this.#awaited;
    if (awaited?.tls !== message.tls) this.break();
    else if ("fingerprint" in awaited && "fingerprint" in message && awaited.fingerprint !== message.fingerprint) {
      this.#dispatch(undefined);
      this.#ended(new ClusterError("TLS_FAILED", `No TLS with ${this.to}: it shows another certificate.`));
    } else {
      this.#awaited = undefined;
      this.isEncrypted = true;
      if (awaited.tls === "hello") this.#dispatch({ tls: "certificate", fingerprint: this.from });
      else awaited.onEncrypted();
    }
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
