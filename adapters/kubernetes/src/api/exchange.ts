import type { ClientRequest, IncomingMessage } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import { type Clock, DiscoveryError, type Timer } from "@rollcall/core";
import { scheduleTimeout, tlsOptions } from "@rollcall/core/adapter";
import { type Asked, connectionTrouble } from "./failures.js";

// An import of this module would also load the WebSocket client of Node.js, which slows the start.
const { Agent: HttpAgent, request: httpRequest } = process.getBuiltinModule("node:http");

/** Idle time after which the system sends TCP keep-alive probes, in milliseconds. */
const KEEP_ALIVE_MS = 10_000;
/** An unused connection is closed before a load balancer forgets it, in milliseconds. */
const IDLE_MS = 20_000;
/** Limits of the body of an error, which only adds to the message. */
const ERROR_BODY_MS = 1_000;
const ERROR_BODY_BYTES = 2 ** 16;

/** Options of {@link exchange}. */
export interface ExchangeOptions {
  readonly method: string;
  /** Is sent as JSON. */
  readonly body?: object | undefined;
  readonly path: string;
  readonly query: Readonly<Record<string, string | undefined>>;
  readonly agents: Agents;
  readonly clock: Clock;
  /** Time-out of the response head, in milliseconds. */
  readonly headLimitMs: number;
  /** Longest time between two parts of the body, in milliseconds. */
  readonly bodyLimitMs: number;
  readonly signal: AbortSignal;
}

/** The connections of one session, which its requests share. */
export class Agents implements Disposable {
  readonly #plain = new HttpAgent({ keepAlive: true, timeout: IDLE_MS });
  readonly #secure = new HttpsAgent({ keepAlive: true, timeout: IDLE_MS });

  for(url: URL) {
    return url.protocol === "http:"
      ? { request: httpRequest, agent: this.#plain }
      : { request: httpsRequest, agent: this.#secure };
  }

  closeIdle(): void {
    for (const { freeSockets } of [this.#plain, this.#secure]) {
      for (const socket of Object.values(freeSockets).flat()) socket?.destroy();
    }
  }

  [Symbol.dispose](): void {
    this.#plain.destroy();
    this.#secure.destroy();
  }
}

/** An answer whose body is still to be read. */
export interface Answer {
  readonly status: number;
  /** The header `Retry-After`. */
  readonly retryAfter: string | undefined;
  /** The time of day at the server, in seconds since 1970. */
  readonly seconds: number;
  /** Read it to the end, or leave the loop by `break`, which closes the connection. */
  readonly body: AsyncIterable<Uint8Array>;
}

/**
 * Sends one request. Its timer and listeners are removed when the body ends or the signal aborts.
 *
 * @throws DiscoveryError, also from the body: `TIMED_OUT` if the server sends nothing in time, `UNAVAILABLE` if the
 * connection fails, `MISCONFIGURED` if the server's certificate is not trusted; the signal's reason when it aborts.
 * The body of an error status ends early instead.
 */
export async function exchange(asked: Asked, options: ExchangeOptions): Promise<Answer> {
  const { name, connection } = asked;
  const { method, path, query, body, agents, clock, signal } = options;
  signal.throwIfAborted();
  const { auth, token, ca, cert, key, servername, insecure } = connection;
  const url = new URL(connection.url + path);
  for (const [parameter, value] of Object.entries(query)) {
    if (value !== undefined) url.searchParams.set(parameter, value);
  }
  let outgoing: ClientRequest | undefined;
  let response: IncomingMessage | undefined;
  let reason: unknown;
  const end = (why: unknown) => {
    reason ??= why;
    // Destroying the request after its response has begun would look like a connection that the server broke.
    (response ?? outgoing)?.destroy();
  };
  const watchdog = new Watchdog(clock, (limitMs) => {
    const message =
      `${name}: ${connection.url} has sent nothing for ${limitMs} ms. ` +
      "Check whether the API server is overloaded or unreachable.";
    end(new DiscoveryError("TIMED_OUT", message, { adapter: name }));
  });
  const abort = () => end(signal.reason);
  signal.addEventListener("abort", abort);
  const over = () => {
    watchdog.stop();
    signal.removeEventListener("abort", abort);
  };
  const trouble = (cause: unknown) => reason ?? connectionTrouble(asked, cause);
  watchdog.expect(options.headLimitMs);
  try {
    const { request, agent } = agents.for(url);
    const sent = request(url, {
      agent,
      method,
      headers: {
        ...connection.headers,
        accept: "application/json",
        ...(body && { "content-type": "application/json" }),
        ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      },
      ...(auth === undefined ? {} : { auth }),
      ...tlsOptions({ ca, cert, key, servername, rejectUnauthorized: !insecure }),
    });
    outgoing = sent;
    sent.on("socket", (socket) => socket.setKeepAlive(true, KEEP_ALIVE_MS));
    response = await new Promise<IncomingMessage>((resolve, reject) => {
      sent.on("response", resolve);
      // This listener stays, because a late error without one would end the process.
      sent.on("error", reject);
      // Bytes, because with a string Node.js would encode the headers like it.
      sent.end(body && Buffer.from(JSON.stringify(body)));
    });
    response.on("error", () => {});
    const status = response.statusCode ?? 0;
    // Behind a load balancer, a new connection can lead to a server that works.
    if (status >= 500 || status === 429) sent.shouldKeepAlive = false;
    return {
      status,
      retryAfter: response.headers["retry-after"],
      // A proxy may remove the date.
      seconds: Math.floor((Date.parse(response.headers.date ?? "") || Date.now()) / 1000),
      body:
        status < 300
          ? parts(response, watchdog, options.bodyLimitMs, over, trouble)
          : errorParts(response, watchdog, over, signal),
    };
  } catch (cause) {
    over();
    // Close the idle connections too. They may also be dead, and each would fail one more request.
    agents.closeIdle();
    throw trouble(cause);
  }
}

async function* parts(
  response: IncomingMessage,
  watchdog: Watchdog,
  limitMs: number,
  over: () => void,
  trouble: (cause: unknown) => unknown,
): AsyncGenerator<Uint8Array> {
  try {
    watchdog.expect(limitMs);
    for await (const part of response as AsyncIterable<Uint8Array>) {
      // The timer stops while the reader is busy, because the server is not to blame for that.
      watchdog.stop();
      yield part;
      watchdog.expect(limitMs);
    }
  } catch (cause) {
    throw trouble(cause);
  } finally {
    over();
  }
}

/** As much of the body of an error as can be read, so that a broken body does not hide the status. */
async function* errorParts(
  response: IncomingMessage,
  watchdog: Watchdog,
  over: () => void,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  let left = ERROR_BODY_BYTES;
  try {
    watchdog.expect(ERROR_BODY_MS);
    for await (const part of response as AsyncIterable<Uint8Array>) {
      yield part;
      left -= part.length;
      if (left < 0) return;
    }
  } catch {
    signal.throwIfAborted();
  } finally {
    over();
  }
}

/** Calls back if the expected data does not arrive in time. */
class Watchdog {
  readonly #clock: Clock;
  readonly #onTimeout: (limitMs: number) => void;
  #timer: Timer | undefined;

  constructor(clock: Clock, onTimeout: (limitMs: number) => void) {
    this.#clock = clock;
    this.#onTimeout = onTimeout;
  }

  expect(limitMs: number): void {
    this.stop();
    this.#timer = scheduleTimeout(this.#clock, limitMs, () => this.#onTimeout(limitMs));
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
