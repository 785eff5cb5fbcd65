import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { isIP, type Socket, connect as tcp } from "node:net";
import { type SecureContextOptions, connect as secure } from "node:tls";
import type { Clock, Timer } from "@rollcall/core";
import { scheduleTimeout } from "@rollcall/core/adapter";
import { Deframer, frame } from "./framing.js";
import { GrpcError, STATUS, silent, statusError } from "./grpc-error.js";

type TlsOptions = SecureContextOptions & { readonly servername?: string };

export interface ConnectionOptions {
  readonly tls?: TlsOptions | undefined;
  /** Time-out of an answer and of a ping, in milliseconds. */
  readonly timeoutMs: number;
  /** Interval between pings, in milliseconds. */
  readonly keepAliveMs: number;
  readonly clock: Clock;
}

export type Metadata = Readonly<Record<string, string>>;

export interface CallHandlers {
  message(bytes: Buffer): void;
  /** Called once, after the last message. @param error undefined if the call succeeded */
  end(error: Error | undefined): void;
}

/** An open call. */
export interface Call {
  write(message: Uint8Array): void;
  /** Ends the client's side of the call. */
  finish(): void;
  /** Cancels the call. Its handlers are not called again. */
  close(): void;
}

/**
 * An HTTP/2 connection to a gRPC server. Any fault closes it for good and ends all its calls. `close` releases the
 * socket at once.
 */
export class GrpcConnection {
  readonly #options: ConnectionOptions;
  readonly #socket: Socket;
  readonly #session: ClientHttp2Session;
  readonly #calls = new Set<(error: Error) => void>();
  readonly #ended = new AbortController();
  #trouble: Error | undefined;
  #ping: Timer | undefined;
  #isResting = false;

  /** @param url `http://host:port` or `https://host:port` */
  constructor(url: string, options: ConnectionOptions) {
    this.#options = options;
    this.#socket = openSocket(url, options.tls);
    this.#session = connect(url, { createConnection: () => this.#socket });
    const fail = (error: Error) => this.#fail(error);
    this.#session.on("error", fail);
    this.#session.on("goaway", (_code: number, _last: number, why?: Uint8Array) => {
      const reason = why?.length ? `: ${Buffer.from(why).toString()}` : "";
      fail(new GrpcError(STATUS.UNAVAILABLE, `the server closes the connection${reason}`));
    });
    let hasSpoken = false;
    this.#session.once("remoteSettings", () => {
      hasSpoken = true;
    });
    this.#session.on("close", () => {
      const closed = "the connection was closed";
      // A server hangs up when one side uses TLS and the other does not.
      const early = `${closed} before the server sent anything. Check that it is etcd, and http or https`;
      fail(new GrpcError(STATUS.UNAVAILABLE, hasSpoken ? closed : early));
    });
    this.#schedulePing();
  }

  /** Aborts with the error that ends the connection. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /**
   * Sends one request and waits for the answer.
   *
   * @param isStream whether the server may keep the call open after its answer
   * @throws GrpcError, or the error of the connection
   */
  unary(path: string, metadata: Metadata, message: Uint8Array, isStream = false): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      let answer: Buffer | undefined;
      const call = this.open(path, metadata, {
        message(bytes) {
          answer = bytes;
          if (!isStream) return;
          call.close();
          this.end(undefined);
        },
        end(error) {
          limit.cancel();
          if (error) reject(error);
          else if (answer) resolve(answer);
          else reject(new GrpcError(STATUS.UNAVAILABLE, "the response is empty"));
        },
      });
      const { clock, timeoutMs } = this.#options;
      const limit = scheduleTimeout(clock, timeoutMs, () => {
        reject(silent(timeoutMs));
        call.close();
      });
      call.write(message);
      // A stream whose client has finished may end before its answer.
      if (!isStream) call.finish();
    });
  }

  /** Starts a call. Errors go to `handlers.end`, never before this method has returned. */
  open(path: string, metadata: Metadata, handlers: CallHandlers): Call {
    let over = false;
    let stream: ClientHttp2Stream | undefined;
    const end = (error: Error | undefined) => {
      if (over) return;
      over = true;
      this.#calls.delete(end);
      handlers.end(error);
    };
    this.#calls.add(end);
    try {
      if (this.#trouble) throw this.#trouble;
      stream = this.#request(path, metadata, handlers, end);
    } catch (error) {
      // Node.js throws if the session has ended. The reason follows in an event.
      setImmediate(() => end(this.#trouble ?? (error as Error)));
    }
    return {
      write: (message) => void stream?.write(frame(message)),
      finish: () => void stream?.end(),
      close: () => {
        over = true;
        this.#calls.delete(end);
        stream?.close();
      },
    };
  }

  /** While it rests, an idle connection sends no pings and does not keep the process alive. */
  rest(isResting: boolean): void {
    if (this.#trouble || isResting === this.#isResting) return;
    this.#isResting = isResting;
    this.#ping?.cancel();
    if (isResting) this.#session.unref();
    else this.#session.ref();
    this.#schedulePing();
  }

  /** Ends every call and releases the socket. Idempotent. */
  close(): void {
    this.#fail(new GrpcError(STATUS.UNAVAILABLE, "the connection has been closed"));
  }

  #request(path: string, metadata: Metadata, handlers: CallHandlers, end: (error: Error | undefined) => void) {
    const stream = this.#session.request({
      ":method": "POST",
      ":path": path,
      te: "trailers",
      "content-type": "application/grpc",
      ...metadata,
    });
    const deframer = new Deframer();
    let last: Readonly<Record<string, unknown>> = {};
    stream.on("response", (headers) => {
      const { ":status": status } = headers;
      if (status !== 200)
        end(new GrpcError(STATUS.UNAVAILABLE, `HTTP status ${status}, which is not that of a gRPC server`));
      last = headers;
    });
    stream.on("trailers", (trailers) => {
      last = trailers;
    });
    stream.on("data", (chunk: Buffer) => {
      try {
        for (const message of deframer.take(chunk)) handlers.message(message);
      } catch (error) {
        end(error as Error);
        stream.close();
      }
    });
    // An error of the whole connection follows in a later event, and says more.
    stream.on("error", (error) => setImmediate(() => end(this.#trouble ?? error)));
    stream.on("close", () => setImmediate(() => end(this.#trouble ?? statusError(last))));
    // The answer is complete, even if the client's side is still open.
    stream.on("end", () => stream.close());
    return stream;
  }

  #fail(error: Error): void {
    if (this.#trouble) return;
    this.#trouble = error;
    this.#ended.abort(error);
    this.#ping?.cancel();
    this.#session.destroy();
    this.#socket.destroy();
    for (const end of [...this.#calls]) end(error);
  }

  /**
   * Pings the server, because a dead connection looks like an idle one. The server's HTTP/2 layer answers, unless the
   * process has stopped.
   */
  #schedulePing(): void {
    if (this.#isResting) return;
    const { clock, keepAliveMs, timeoutMs } = this.#options;
    this.#ping = clock.schedule(keepAliveMs, () => {
      // `ping` throws on a session that has ended. The reason follows in an event.
      if (this.#session.destroyed) return;
      let answered = false;
      this.#session.ping(() => {
        answered = true;
      });
      this.#ping = scheduleTimeout(clock, timeoutMs, () => {
        if (answered) this.#schedulePing();
        else this.#fail(silent(timeoutMs));
      });
    });
  }
}

/**
 * Opens the socket of an HTTP/2 session. The caller destroys it: a session only ends its socket, which then waits for
 * the connection, the TLS handshake and all unsent data.
 *
 * @param url `http://host:port` or `https://host:port`
 */
function openSocket(url: string, tls: TlsOptions | undefined): Socket {
  const { protocol, hostname, port } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, "");
  if (protocol === "http:") return tcp({ host, port: Number(port || 80) });
  // TLS allows no IP address as a server name. The certificate is still checked against the address.
  const servername = tls?.servername ?? (isIP(host) ? "" : host);
  return secure({ ...tls, host, port: Number(port || 443), servername, ALPNProtocols: ["h2"] });
}
