import { once } from "node:events";
import type { AddressInfo, Socket } from "node:net";
import { Packr, Unpackr } from "msgpackr";
import { connectTls, createTlsServer } from "./tls-sockets.ts";

/** msgpackr reuses one buffer, so its output has to be copied at once. */
const REUSE_AND_RESET = 512 | 1024;
const HEADER_BYTES = 4;

type OnMessage<In, Out> = (message: In, channel: Channel<In, Out>) => void;

/** Accepts channels until the process ends. @returns the port for {@link openChannel} */
export async function serveChannels<In, Out>(onMessage: OnMessage<In, Out>): Promise<string> {
  const server = createTlsServer((socket) => new Channel(socket, onMessage));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return String((server.address() as AddressInfo).port);
}

export async function openChannel<In, Out>(port: string, onMessage: OnMessage<In, Out>): Promise<Channel<In, Out>> {
  const socket = connectTls(Number(port));
  await once(socket, "secureConnect");
  return new Channel(socket, onMessage);
}

/** The transport of the floors: TLS, msgpackr, frames with a length, and one write per turn of the event loop. */
class Channel<In, Out> {
  readonly #socket: Socket;
  readonly #packr = new Packr({ sequential: true });
  readonly #unpackr = new Unpackr({ sequential: true });
  readonly #onMessage: OnMessage<In, Out>;
  #batch = Buffer.allocUnsafeSlow(65_536);
  #batched = 0;
  /** The beginning of a frame, and how many bytes are missing until it can be read. */
  #rest: Buffer[] = [];
  #missing = 0;
  readonly #range = { start: 0, end: 0 };

  constructor(socket: Socket, onMessage: OnMessage<In, Out>) {
    this.#socket = socket;
    this.#onMessage = onMessage;
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
  }

  send(message: Out): void {
    const packed = this.#packr.pack(message, REUSE_AND_RESET) as Buffer & { start: number; end: number };
    const length = packed.end - packed.start;
    if (this.#batched === 0) process.nextTick(this.#flush);
    if (this.#batched + HEADER_BYTES + length > this.#batch.length) this.#grow(HEADER_BYTES + length);
    this.#batch.writeUInt32BE(length, this.#batched);
    packed.copy(this.#batch, this.#batched + HEADER_BYTES, packed.start, packed.end);
    this.#batched += HEADER_BYTES + length;
  }

  readonly #flush = (): void => {
    const bytes = Buffer.allocUnsafe(this.#batched);
    this.#batch.copy(bytes, 0, 0, this.#batched);
    this.#batched = 0;
    this.#socket.write(bytes);
  };

  #grow(more: number): void {
    const grown = Buffer.allocUnsafeSlow(2 * this.#batch.length + more);
    this.#batch.copy(grown, 0, 0, this.#batched);
    this.#batch = grown;
  }

  #receive(chunk: Buffer): void {
    this.#missing -= chunk.length;
    if (this.#rest.length > 0) {
      this.#rest.push(chunk);
      // Joining a large frame again for each chunk would cost more than the rest of the call.
      if (this.#missing > 0) return;
    }
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat(this.#rest);
    let at = 0;
    this.#missing = 0;
    while (bytes.length - at >= HEADER_BYTES) {
      const start = at + HEADER_BYTES;
      const end = start + bytes.readUInt32BE(at);
      if (end > bytes.length) {
        this.#missing = end - bytes.length;
        break;
      }
      this.#range.start = start;
      this.#range.end = end;
      this.#onMessage(this.#unpackr.unpack(bytes, this.#range), this);
      at = end;
    }
    this.#rest = at < bytes.length ? [bytes.subarray(at)] : [];
  }
}
