import { connect, type Socket } from "node:net";
import { END } from "./shop.ts";

const RESPONSE_TIMEOUT_MS = 15_000;
/** Below the 5 s after which the server closes an idle connection. */
const REUSE_MS = 3_000;

export interface Outcome {
  /** Why the request failed. Undefined after a success. */
  readonly failure: string | undefined;
  /** The time in the server's handler. Missing without a response. */
  readonly handlerMs?: number;
}

/** Calls one node on bare sockets, because the client of `node:http` would take a large share of a small machine. */
export class HttpClient {
  readonly #port: number;
  readonly #idle: { readonly socket: Socket; readonly since: number }[] = [];

  constructor(port: number) {
    this.#port = port;
  }

  get(path: string): Promise<Outcome> {
    const socket = this.#take();
    const { promise, resolve } = Promise.withResolvers<Outcome>();
    let response = "";
    const end = (outcome: Outcome, isReusable = false) => {
      clearTimeout(timer);
      socket.off("data", onData).off("close", onClose);
      if (isReusable) this.#idle.push({ socket, since: performance.now() });
      else socket.destroy();
      resolve(outcome);
    };
    const onClose = () => end({ failure: "connection closed" });
    const onData = (data: Buffer) => {
      response += data.toString("latin1");
      if (!response.endsWith(END)) return;
      const body = response.slice(response.indexOf("\r\n\r\n"), -END.length).trim();
      const gap = body.lastIndexOf(" ");
      const failure = response.startsWith("HTTP/1.1 200") ? undefined : body.slice(0, gap);
      end({ failure, handlerMs: Number(body.slice(gap)) }, !/connection: close/i.test(response));
    };
    const timer = setTimeout(() => end({ failure: "no response" }), RESPONSE_TIMEOUT_MS);
    socket.on("data", onData).on("close", onClose).write(`GET ${path} HTTP/1.1\r\nHost: shop\r\n\r\n`);
    return promise;
  }

  #take(): Socket {
    for (let idle = this.#idle.pop(); idle !== undefined; idle = this.#idle.pop()) {
      if (idle.socket.writable && performance.now() - idle.since < REUSE_MS) return idle.socket;
      idle.socket.destroy();
    }
    // The event `close` follows each error.
    return connect({ host: "127.0.0.1", port: this.#port, noDelay: true }).on("error", () => {});
  }
}
