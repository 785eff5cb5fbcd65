/**
 * Clients that do as little as possible: they speak the protocol of Socket.IO over plain sockets, and count bytes. The
 * first one says something, and all get it.
 */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect as connectSocket, type Socket } from "node:net";

interface Said {
  /** From the first message until all clients have got all, in milliseconds. */
  readonly ms: number;
  /** The time of each message until the last client has got it, if only one is in flight. */
  readonly times: readonly number[];
}

/** The content of a message, of 100 bytes. */
const TEXT = "m".repeat(100);
/** An Engine.IO message with a Socket.IO event; as a frame of a server, it has a header of four bytes. */
const eventBytes = Buffer.byteLength(`42${JSON.stringify(["said", TEXT])}`);
const FRAME_BYTES = eventBytes + (eventBytes < 126 ? 2 : 4);
const buffer = Buffer.alloc(65_536);

const sockets: Socket[] = [];
let received = 0;
let onBytes = () => {};

export async function connect(ports: readonly number[], clients: number): Promise<void> {
  // A server accepts only so many at once.
  for (let at = 0; at < clients; at += 50) {
    const group = Array.from({ length: Math.min(50, clients - at) }, (_, index) => at + index);
    sockets.push(...(await Promise.all(group.map((index) => open(ports[index % ports.length] ?? 0)))));
  }
}

async function open(port: number): Promise<Socket> {
  let isConnected = () => {};
  const connected = new Promise<void>((resolve) => {
    isConnected = resolve;
  });
  let isOpen = false;
  const callback = (length: number) => {
    if (isOpen) {
      received += length;
      onBytes();
      return true;
    }
    const text = buffer.toString("latin1", 0, length);
    if (text.includes("101 Switching")) socket.write(frame("40"));
    if (text.includes('40{"sid"')) {
      isOpen = true;
      isConnected();
    }
    return true;
  };
  const socket = connectSocket({ port, host: "127.0.0.1", noDelay: true, onread: { buffer, callback } });
  await once(socket, "connect");
  socket.write(
    [
      "GET /socket.io/?EIO=4&transport=websocket HTTP/1.1",
      "Host: localhost",
      "Upgrade: websocket",
      "Connection: Upgrade",
      `Sec-WebSocket-Key: ${randomBytes(16).toString("base64")}`,
      "Sec-WebSocket-Version: 13\r\n\r\n",
    ].join("\r\n"),
  );
  await connected;
  return socket;
}

export function say(messages: number, inFlight: number): Promise<Said> {
  const event = frame(`42${JSON.stringify(["say", TEXT])}`);
  const bytesEach = sockets.length * FRAME_BYTES;
  const begun = performance.now();
  const times: number[] = [];
  let [said, last] = [0, begun];
  received = 0;
  return new Promise((resolve) => {
    onBytes = () => {
      const done = Math.floor(received / bytesEach);
      if (done === times.length && said > 0) return;
      const now = performance.now();
      while (times.length < done) times.push(now - last);
      last = now;
      if (done === messages) {
        onBytes = () => {};
        resolve({ ms: now - begun, times });
      } else for (; said < Math.min(messages, done + inFlight); said++) sockets[0]?.write(event);
    };
    onBytes();
  });
}

/** A text frame of a client, with a mask that changes nothing. */
function frame(text: string): Buffer {
  const length = Buffer.byteLength(text);
  const header = length < 126 ? [0x81, 0x80 | length] : [0x81, 0x80 | 126, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([...header, 0, 0, 0, 0]), Buffer.from(text)]);
}
