import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { Cleanup } from "../../harness/cleanup.ts";
import { freePort } from "../../harness/ports.ts";

const LOOPBACK = "127.0.0.1";
/** After this time, the proxy forgets a query without a response. */
const FORGET_AFTER_MS = 10_000;

/**
 * A proxy in front of a name server that drops, delays or truncates UDP datagrams. It forwards TCP on the same port
 * unchanged.
 */
export class DatagramProxy {
  /** UDP queries so far. */
  requests = 0;
  /** TCP connections so far. */
  accepted = 0;
  readonly port: number;
  readonly #target: number;
  readonly #socket: Socket;
  readonly #upstream = new Set<() => void>();
  #delayMs = 0;
  #loses = false;
  /** Queries whose last datagram was dropped, without their ids. */
  readonly #lost = new Set<string>();
  #cutTo = Number.POSITIVE_INFINITY;

  private constructor(target: number, port: number, socket: Socket) {
    this.#target = target;
    this.port = port;
    this.#socket = socket;
    socket.on("message", (question, asker) => this.#ask(question, asker));
  }

  static async start(target: number, onEnd: Cleanup): Promise<DatagramProxy> {
    // A free TCP port is also free for UDP here, because clients send from the range for outgoing connections.
    const port = await freePort();
    const tcp = createServer((socket) => {
      proxy.accepted++;
      const there = connect(target, LOOPBACK);
      for (const end of [socket, there]) end.on("error", () => end.destroy());
      socket.on("close", () => there.destroy());
      there.on("close", () => socket.destroy());
      socket.pipe(there).pipe(socket);
    }).listen(port, LOOPBACK);
    await once(tcp, "listening");
    onEnd(() => void tcp.close());
    const socket = createSocket("udp4");
    await new Promise<void>((resolve) => socket.bind(port, LOOPBACK, resolve));
    const proxy = new DatagramProxy(target, port, socket);
    onEnd(() => {
      for (const forget of proxy.#upstream) forget();
      socket.close();
    });
    return proxy;
  }

  get address(): string {
    return `${LOOPBACK}:${this.port}`;
  }

  /** Delays datagrams in each direction. */
  delay(ms: number): void {
    this.#delayMs = ms;
  }

  /** Drops every other datagram of the same query, so that each has to be sent twice. */
  loseEveryOther(): void {
    this.#loses = true;
  }

  /** Cuts responses after this many bytes without marking them as truncated. */
  cutTo(bytes: number): void {
    this.#cutTo = bytes;
  }

  #ask(question: Buffer, { address, port }: { address: string; port: number }): void {
    this.requests++;
    const asked = question.toString("latin1", 12);
    if (this.#loses && !this.#lost.delete(asked)) return void this.#lost.add(asked);
    const there = createSocket("udp4");
    const timers = [setTimeout(() => forget(), FORGET_AFTER_MS)];
    const forget = () => {
      if (!this.#upstream.delete(forget)) return;
      for (const timer of timers) clearTimeout(timer);
      there.close();
    };
    this.#upstream.add(forget);
    const later = (act: () => void) => void timers.push(setTimeout(act, this.#delayMs));
    there.on("error", forget);
    there.on("message", (answer) =>
      later(() => {
        this.#socket.send(answer.subarray(0, this.#cutTo), port, address);
        forget();
      }),
    );
    later(() => there.connect(this.#target, LOOPBACK, () => there.send(question)));
  }
}
