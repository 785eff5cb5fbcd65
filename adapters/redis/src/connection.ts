import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { type Clock, type Endpoint, formatEndpoint } from "@rollcall/core";
import { abortable, PasswordBackoff } from "@rollcall/core/adapter";
import {
  type Argument,
  type Command,
  disconnect,
  duplicate,
  firstConnection,
  type OwnClient,
  on,
  type RedisClient,
  send,
} from "./client.js";
import { AUTH_TIMEOUT_MS, authFailure, currentUser, type ServerOptions } from "./options.js";
import { watchSentinels } from "./sentinel-connections.js";

/** How long the connection of an unused discovery stays open, in milliseconds. */
const IDLE_MS = 10_000;

/** Errors that a new connection would get, too. */
const LEAVES_USABLE = /^(ASK|BUSY|LOADING|MISCONF|OOM|TRYAGAIN|WRONGTYPE) /;

/** The second form is that of Redis 5. */
const WRONG_PASSWORD = /^(WRONGPASS|ERR invalid password)/;

/** How the adapter reaches Redis. Errors are those of the client. */
export interface Connection {
  send(command: Command, ...values: Argument[]): Promise<unknown>;
  /** Creates a client for a subscription, which is not connected yet. */
  subscriber(): Promise<OwnClient>;
  /** Closes the connection that the adapter has opened, unless a request comes soon. */
  rest?(): void;
  /** Ends all requests. Later ones fail. */
  close(): Promise<void>;
}

/** Uses the client of the application, which connects again by itself and stays open. */
export function connectionOf(client: RedisClient, timeoutMs: number, clock: Clock): Connection {
  const waits = new Waits(clock);
  let last: OwnClient | undefined;
  return {
    send: (command, ...values) =>
      waits.within(timeoutMs, async (signal) => {
        await firstConnection(client, signal);
        return send(client, command, ...values);
      }),
    async subscriber() {
      // Otherwise each attempt would leave a connection on a server that hangs.
      const lingering = last?.lingering;
      if (lingering !== undefined) await waits.within(timeoutMs, () => lingering);
      last = await duplicate(client);
      last.sentinelErrors = watchSentinels(last.client);
      return last;
    },
    close: async () => waits.close(),
  };
}

/**
 * Connects to the server of the option `url` when it is needed, and again after a failure.
 *
 * All keys of a service are in one slot of a Cluster, so the server that owns the slot is the only one that is needed.
 */
export function connectionTo(options: ServerOptions, clock: Clock): Connection {
  const { name, url, timeoutMs } = options;
  // The library has hundreds of files, so it is loaded before the first request.
  const library = import("@redis/client");
  library.catch(() => {});
  const waits = new Waits(clock);
  const backoff = new PasswordBackoff((error) => WRONG_PASSWORD.test(Object(error).message), clock);
  let current: ReturnType<typeof connect> | undefined;
  let owner: Endpoint | undefined;
  let resting: NodeJS.Timeout | undefined;

  const create = async () => {
    const late = () => authFailure(name, `gave no result within ${AUTH_TIMEOUT_MS} ms`);
    const loading = () => Promise.all([library, currentUser(options)]);
    const [{ createClient }, user] = await waits.within(AUTH_TIMEOUT_MS, loading, late);
    const { host, port } = owner ?? url;
    const sockets = new AbortController();
    const socket = { host, port, connectTimeout: timeoutMs, reconnectStrategy: false as const, signal: sockets.signal };
    const client = createClient({
      ...user,
      database: url.database,
      disableClientInfo: true,
      RESP: 2, // Redis 5 knows no other version.
      socket: url.isSecure ? { ...tlsFor(host, options), ...socket, tls: true } : socket,
    });
    const logIn = () => {
      sockets.signal.throwIfAborted();
      return client.connect();
    };
    const connect = () => backoff.attempt(() => JSON.stringify([host, port, user]), logIn);
    // Failed requests have the error, too. Without a listener, it would end the process.
    return { sockets, connect, client: client.on("error", () => {}) };
  };
  const connect = async () => {
    const own = await create();
    await inTime(own, own.connect).catch(async (error) => {
      await disconnect(own);
      throw error;
    });
    // Between requests, it does not keep the process alive.
    own.client.unref();
    return own;
  };
  /** Closes the connection if the wait is given up. The client would wait for ever, also for later answers. */
  const inTime = <T>(own: OwnClient, ask: () => Promise<T>): Promise<T> =>
    waits.within(timeoutMs, (signal) => {
      signal.addEventListener("abort", () => void disconnect(own));
      return ask();
    });
  const open = () => {
    const opened = connect();
    const forget = () => {
      if (current === opened) current = owner = undefined;
    };
    opened.then(({ client }) => ["end", "error"].map((event) => on(client, event, forget)), forget);
    return opened;
  };

  return {
    async send(command, ...values) {
      clearTimeout(resting);
      for (let redirections = 0; ; redirections++) {
        current ??= open();
        const used = current;
        const redirectedTo = owner && formatEndpoint(owner);
        const fail = (error: unknown) => Promise.reject(Object.assign(Object(error), { redirectedTo }));
        const own = await used.catch(fail);
        try {
          return await inTime(own, () => send(own.client, command, ...values)).catch(fail);
        } catch (error) {
          const { message } = error as Error;
          const [, host, port] = /^MOVED \d+ (.*):(\d+)$/.exec(message) ?? [];
          // A new connection has the current credentials, and after a failover it may lead to another server.
          if (current === used && !LEAVES_USABLE.test(message)) {
            current = undefined;
            owner = port ? { host: host || url.host, port: Number(port) } : undefined;
            if (own.client.isOpen) void own.client.close();
          }
          if (!port || redirections === 3) throw error;
        }
      }
    },
    subscriber: create,
    rest() {
      clearTimeout(resting);
      resting = setTimeout(() => {
        // Unlike `disconnect`, this waits for requests in flight.
        current?.then(({ client }) => client.close()).catch(() => {});
        current = owner = undefined;
      }, IDLE_MS).unref();
    },
    async close() {
      clearTimeout(resting);
      waits.close();
      await current?.then(disconnect, () => {});
    },
  };
}

/**
 * Adds the server name, by which a front chooses the server; Node.js sends none by itself. A Cluster redirects to
 * addresses, while hosted ones have a certificate for the name in the URL, so that name is accepted as well.
 */
function tlsFor(host: string, { url, tls }: ServerOptions) {
  if (tls?.servername !== undefined) return tls;
  // A server name is no address, and has no final dot (RFC 6066, section 3).
  const servername = [host, url.host].find((name) => isIP(name) === 0)?.replace(/\.$/, "");
  return {
    ...tls,
    ...(servername && { servername }),
    checkServerIdentity(_: string, certificate: PeerCertificate) {
      const problem = checkServerIdentity(host, certificate);
      return problem && checkServerIdentity(url.host, certificate) && problem;
    },
  };
}

/** The waits of one connection. Each ends after its timeout, and all end when the connection is closed. */
class Waits {
  readonly #clock: Clock;
  readonly #pending = new Set<(reason: Error) => void>();
  #closed: Error | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param act its signal aborts only if the wait is given up */
  async within<T>(
    timeoutMs: number,
    act: (signal: AbortSignal) => Promise<T>,
    late = () => new Error(`no response within ${timeoutMs} ms`),
  ): Promise<T> {
    if (this.#closed) throw this.#closed;
    const abort = new AbortController();
    const { signal } = abort;
    const giveUp = (reason: Error) => abort.abort(reason);
    const timer = this.#clock.schedule(timeoutMs, () => giveUp(late()));
    this.#pending.add(giveUp);
    try {
      return await abortable(act(signal), signal);
    } finally {
      timer.cancel();
      this.#pending.delete(giveUp);
    }
  }

  close(): void {
    this.#closed = new Error("the discovery was disposed");
    for (const giveUp of this.#pending) giveUp(this.#closed);
  }
}
