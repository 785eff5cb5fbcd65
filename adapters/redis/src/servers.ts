import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { type Clock, type Endpoint, formatEndpoint } from "@rollcall/core";
import { PasswordBackoff } from "@rollcall/core/adapter";
import { disconnect, type OwnClient, on } from "./client.js";
import { AUTH_TIMEOUT_MS, authFailure, currentUser, type ServerOptions } from "./options.js";
import { type Subscription, Subscriptions } from "./subscriptions.js";
import { Waits } from "./waits.js";

/** The second form is that of Redis 5. */
const WRONG_PASSWORD = /^(WRONGPASS|ERR invalid password)/;

/** A connection for requests. It stays open while a discovery holds it. */
export interface Link {
  readonly opened: Promise<OwnClient>;
  readonly holders: Set<object>;
  /** False once it has failed or was closed. */
  isCurrent(): boolean;
  /** Later requests get a new connection. This one closes when its requests in flight have ended. */
  retire(): void;
}

/** The connections with one login: to the server of the option `url`, and to each server to which a Cluster redirects. */
export class Servers {
  readonly backoff: PasswordBackoff;
  readonly #options: ServerOptions;
  readonly #waits: Waits;
  readonly #backoff: () => PasswordBackoff;
  /** It has hundreds of files, so it is loaded before the first request. */
  readonly #library = import("@redis/client");
  /** By the address of the server. */
  readonly #links = new Map<string, Link>();
  readonly #subscriptions = new Map<string, Subscriptions>();

  /** @param backoff gives the pause after a refused password, if other connections have the same login */
  constructor(options: ServerOptions, clock: Clock, backoff?: () => PasswordBackoff) {
    this.#library.catch(() => {});
    this.#options = options;
    this.#waits = new Waits(clock);
    this.backoff = new PasswordBackoff((error) => WRONG_PASSWORD.test(Object(error).message), clock);
    this.#backoff = backoff ?? (() => this.backoff);
  }

  /** Connects, unless the server has a connection. */
  linkTo(server: Endpoint): Link {
    return this.#links.getOrInsertComputed(formatEndpoint(server), (address) => {
      const opened = this.#connect(server);
      const isCurrent = () => this.#links.get(address) === link;
      const forget = () => isCurrent() && this.#links.delete(address);
      const retire = () => {
        // Unlike `disconnect`, this waits for requests in flight. It fails if the connection has ended anyway.
        if (forget()) opened.then(({ client }) => client.close()).catch(() => {});
      };
      const link: Link = { opened, holders: new Set(), isCurrent, retire };
      opened.then(({ client }) => ["end", "error"].map((event) => on(client, event, forget)), forget);
      return link;
    });
  }

  /** @returns the function that ends the subscription */
  subscribe(server: Endpoint, subscription: Subscription): () => void {
    const create = (address: string) =>
      new Subscriptions(
        () => this.#create(server),
        () => this.#subscriptions.delete(address),
      );
    return this.#subscriptions.getOrInsertComputed(formatEndpoint(server), create).add(subscription);
  }

  /** Closes the connection if the wait is given up. The client would wait for ever, also for later answers. */
  inTime<T>(own: OwnClient, ask: () => Promise<T>): Promise<T> {
    return this.#waits.within(this.#options.timeoutMs, (signal) => {
      signal.addEventListener("abort", () => void disconnect(own));
      return ask();
    });
  }

  /** Ends all requests. Later ones fail. */
  async close(): Promise<void> {
    this.#waits.close();
    await Promise.all([...this.#links.values()].map(({ opened }) => opened.then(disconnect, () => {})));
  }

  async #create({ host, port }: Endpoint) {
    const options = this.#options;
    const { name, timeoutMs, url } = options;
    const late = () => authFailure(name, `gave no result within ${AUTH_TIMEOUT_MS} ms`);
    const loading = () => Promise.all([this.#library, currentUser(options)]);
    const [{ createClient }, user] = await this.#waits.within(AUTH_TIMEOUT_MS, loading, late);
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
    const connect = () => this.#backoff().attempt(() => JSON.stringify([host, port, user]), logIn);
    // Failed requests have the error, too. Without a listener, it would end the process.
    return { sockets, connect, client: client.on("error", () => {}) };
  }

  async #connect(server: Endpoint) {
    const own = await this.#create(server);
    await this.inTime(own, own.connect).catch(async (error) => {
      await disconnect(own);
      throw error;
    });
    // Between requests, it does not keep the process alive.
    own.client.unref();
    return own;
  }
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
