import { createSocket } from "node:dgram";
import { connect, isIPv6 } from "node:net";
import type { Endpoint } from "@rollcall/core";

/**
 * Sends one message to a server, and passes each reply to `accept` until that returns a value. The socket is closed
 * before the promise settles.
 *
 * @returns the value of `accept`
 * @throws the signal's reason, a system error, or an Error if the server closes the connection
 */
export type SendMessage = <T>(
  server: Endpoint,
  message: Buffer,
  accept: (message: Buffer) => T | undefined,
  signal: AbortSignal,
) => Promise<T>;

/** Real sockets, or a simulation. */
export interface Transport {
  /** Each call uses a new port. Only datagrams from the server's address and port reach `accept`. */
  readonly udp: SendMessage;
  /** Each call opens a connection. */
  readonly tcp: SendMessage;
}

export interface Settling<T> {
  /** Resolves the promise. Undefined, the value for a rejected message, is ignored. */
  resolve(value: T | undefined): void;
  reject(error: unknown): void;
  /**
   * Wraps a socket callback. It is ignored after settling. An error passed as the first argument, or thrown by `act`,
   * rejects the promise.
   */
  when<Args extends unknown[]>(act: (...args: Args) => void): (...args: Args) => void;
}

/** A promise with a resource that is closed once, when the promise settles or the signal aborts. */
export function exchange<T>(signal: AbortSignal, open: (settling: Settling<T>) => () => void): Promise<T> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(signal.reason);
    let isOver = false;
    const over = (settle: () => void) => {
      if (isOver) return;
      isOver = true;
      signal.removeEventListener("abort", onAbort);
      close();
      settle();
    };
    const onAbort = () => over(() => reject(signal.reason));
    const close = open({
      resolve: (value) => value !== undefined && over(() => resolve(value)),
      reject: (error) => over(() => reject(error)),
      when: (act) => {
        return (...args) => {
          if (isOver) return;
          const [error] = args;
          if (error instanceof Error) return over(() => reject(error));
          try {
            act(...args);
          } catch (thrown) {
            over(() => reject(thrown));
          }
        };
      },
    });
    signal.addEventListener("abort", onAbort);
  });
}

/**
 * Opens a socket for each query, so that the source port is random. The socket is connected: the system drops datagrams
 * of other senders, and reports at once if the server's port is closed or there is no route.
 */
export const udpExchange: SendMessage = ({ host, port }, message, accept, signal) =>
  exchange(signal, ({ resolve, when }) => {
    const socket = createSocket(isIPv6(host.replace(/%.*/s, "")) ? "udp6" : "udp4");
    socket.on(
      "error",
      when(() => {}),
    );
    socket.on(
      "message",
      when((bytes: Buffer) => resolve(accept(bytes))),
    );
    // Without a route, Node.js passes the error to this callback.
    socket.connect(
      port,
      host,
      when((_error?: Error) => socket.send(message)),
    );
    return () => socket.close();
  });

const LENGTH_BYTES = 2;

/** Opens a connection for each query. A message follows its length (RFC 1035 section 4.2.2). */
export const tcpExchange: SendMessage = ({ host, port }, message, accept, signal) =>
  exchange(signal, ({ resolve, reject, when }) => {
    const socket = connect({ host, port, noDelay: true });
    let received: Buffer = Buffer.alloc(0);
    socket.on("error", reject);
    socket.on("close", () =>
      reject(new Error(`it closed the connection after ${received.length} bytes of a response`)),
    );
    socket.on("connect", () => {
      const length = Buffer.alloc(LENGTH_BYTES);
      length.writeUInt16BE(message.length);
      socket.write(Buffer.concat([length, message]));
    });
    const read = when((chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      while (received.length >= LENGTH_BYTES) {
        const end = LENGTH_BYTES + received.readUInt16BE();
        if (received.length < end) return;
        resolve(accept(received.subarray(LENGTH_BYTES, end)));
        received = received.subarray(end);
      }
    });
    socket.on("data", read);
    return () => socket.destroy();
  });
