import { nextTick } from "@rollcall/core/internal";
import type { EventPacket } from "./event-packet.js";

/**
 * A connection of Engine.IO. The members with an underscore are private in Engine.IO 6 and ws 8, which every Socket.IO 4
 * uses, so each is checked before its use. They are missing for HTTP long-polling, µWebSockets.js and Socket.IO 4.5.
 */
interface Connection extends Observable {
  readonly readyState: string;
  readonly writeBuffer: readonly unknown[];
  readonly server: Observable;
  readonly transport: {
    readonly socket?: {
      readonly readyState: number;
      readonly _socket?: Wire;
      readonly _sender?: { sendFrame(frame: readonly Buffer[]): void };
    };
    _canSendPreEncodedFrame?(packet: { readonly options: object }): boolean;
  };
}

interface Observable {
  listenerCount(event: string): number;
}

/** The TCP or TLS socket of a client. */
interface Wire {
  readonly writableCorked: number;
  readonly writableLength: number;
  cork(): void;
  uncork(): void;
}

/** A client, as far as events need it. */
export interface ClientSocket {
  readonly rooms: ReadonlySet<string>;
  disconnect(): void;
  readonly client: {
    readonly conn: Connection;
    writeToEngine(encoded: readonly unknown[], options: object): void;
  };
  notifyOutgoingListeners?(packet: EventPacket): void;
}

export interface WriteOptions {
  readonly volatile?: boolean | undefined;
  readonly compress?: boolean | undefined;
  readonly preEncoded: true;
  readonly wsPreEncodedFrame: readonly Buffer[] | undefined;
}

const OPEN = 1;
const RESOLVED = Promise.resolve();

/** The sockets that send at the end of this turn. */
let corked: Wire[] = [];
let isExitWatched = false;

/**
 * Writes an event to one client. A WebSocket that is idle gets the frame without a detour through the queue of
 * Engine.IO, and sends all frames of a turn in one write. That takes the place of a system call for each event.
 */
export function writeEvent({ client }: ClientSocket, { encoded }: EventPacket, options: WriteOptions): void {
  const { conn } = client;
  const { socket } = conn.transport;
  const wire = socket?._socket;
  const isIdle = typeof wire?.uncork === "function" && (wire.writableCorked > 0 || wire.writableLength === 0);
  const isDirect =
    isIdle &&
    socket?.readyState === OPEN &&
    conn.readyState === "open" &&
    conn.writeBuffer.length === 0 &&
    conn.transport._canSendPreEncodedFrame?.({ options }) === true &&
    typeof socket._sender?.sendFrame === "function" &&
    !isObserved(conn);
  if (!isDirect) {
    client.writeToEngine(encoded, options);
    return;
  }
  if (wire.writableCorked === 0) cork(wire);
  socket._sender?.sendFrame(options.wsPreEncodedFrame as readonly Buffer[]);
}

/** Whether the program listens to the queue of Engine.IO, for example to count packets. */
function isObserved(conn: Connection): boolean {
  const { server } = conn;
  const ofConnection = conn.listenerCount("packetCreate") + conn.listenerCount("flush") + conn.listenerCount("drain");
  return ofConnection + server.listenerCount("flush") + server.listenerCount("drain") > 0;
}

function cork(wire: Wire): void {
  wire.cork();
  if (corked.push(wire) > 1) return;
  // The messages to other nodes leave after a promise and two ticks. They go first, so that the nodes work in parallel.
  void RESOLVED.then(() => nextTick(() => nextTick(uncork)));
  if (isExitWatched) return;
  isExitWatched = true;
  process.on("exit", uncork);
}

function uncork(): void {
  const wires = corked;
  corked = [];
  for (const wire of wires) wire.uncork();
}
