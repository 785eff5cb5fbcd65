/**
 * Lets the discoveries of one process share the connections for their lookups.
 *
 * A gateway has one discovery for each service that it calls. With connections of their own, forty of them in ten
 * processes would use up those of a database. But a lookup can hang, or be aborted and close its connection, so an
 * announcement must not depend on the lookups of other services. A discovery therefore begins on the shared connections,
 * and moves its requests to its own when it announces an instance.
 */
import { failure, isDiscoveryError } from "../contract/discovery-error.js";

/** A pool can have several connections that the server has closed at once. */
const MAX_REPEATS = 3;

/** Options of {@link SharedConnections}. */
export interface SharingRules<Connections> {
  /** Closes connections that no discovery uses any more. Default: nothing is done, because they close with their last request. */
  close?(connections: Connections): unknown;
  /** Whether an error says that the connection was closed, so that a lookup is sent again. Default: no error does. */
  wasClosed?(error: unknown): boolean;
}

/** One discovery, for {@link SharedConnections.shareFor}. */
export interface ShareOptions<Connections> {
  /** Name of the discovery, such as `redis(orders)`. */
  readonly name: string;
  /** The application's own client or pool, if the discovery uses one. Only discoveries with the same object share. */
  readonly client?: object | undefined;
  /**
   * All other values on which the shared connections depend, such as the URL, the login, TLS, the timeout and the clock.
   * Plain objects, arrays, URLs and bytes are compared by their content, and functions and other objects by their identity.
   */
  readonly key: unknown;
  /**
   * The connections of this discovery alone, for its announcements. They must connect only when they are used. Leave them
   * out if each announcement connects by itself.
   */
  readonly own?: Connections;
  /** Creates the shared connections, if no discovery with this key has them. They must connect only when they are used. */
  create(): Connections;
}

/** The access of one discovery to connections. */
export interface ConnectionShare<Connections> {
  /** The shared connections. The first use makes the discovery one of their users. @throws DiscoveryError `DISPOSED` */
  shared(): Connections;
  /** The connections for requests: the shared ones, until {@link ConnectionShare.separate} is called. */
  current(): Connections;
  /** Moves all later requests to the discovery's own connections. Call it before an announcement. */
  separate(): void;
  /** Runs a lookup, again if a shared connection turns out to be closed. Its errors are {@link ConnectionShare.named}. */
  lookUp<Result>(read: () => Promise<Result>): Promise<Result>;
  /** Gives this discovery's name to a `DiscoveryError`. Shared connections know only the name of their creator. */
  named(error: unknown): unknown;
  /** Closes the own connections, and the shared ones if this discovery is their last user. */
  close(): Promise<void>;
}

interface Entry<Connections> {
  readonly client: object | undefined;
  readonly key: unknown;
  readonly connections: Connections;
  users: number;
  /** Whether the repeats of a lookup have not helped. A proxy without a server closes each new connection, too. */
  isDown?: boolean;
}

/** The connections that the discoveries of one adapter share. Create one for the whole module. */
export class SharedConnections<Connections> {
  readonly #rules: SharingRules<Connections>;
  /** Weak, because a program need not dispose its discoveries. */
  readonly #entries = new Set<WeakRef<Entry<Connections>>>();

  constructor(rules: SharingRules<Connections> = {}) {
    this.#rules = rules;
  }

  /** Opens nothing. A discovery that is never used keeps no connection of another one open. */
  shareFor(options: ShareOptions<Connections>): ConnectionShare<Connections> {
    const { name, own } = options;
    // A program may change one object of options between two discoveries.
    const asCreated = { ...options, key: copyOf(options.key) };
    const rules = this.#rules;
    let entry: Entry<Connections> | undefined;
    let isSeparate = false;
    let isClosed = false;
    const shared = () => {
      if (isClosed) throw failure(name, "DISPOSED", "it has been disposed. Create a new one.");
      entry ??= this.#join(asCreated);
      return entry.connections;
    };
    return {
      shared,
      current: () => (isSeparate ? (own as Connections) : shared()),
      separate() {
        isSeparate = own !== undefined;
      },
      async lookUp(read) {
        const repeats = isSeparate || entry?.isDown ? 0 : MAX_REPEATS;
        for (let attempt = 0; ; attempt++) {
          try {
            const result = await read();
            if (entry) entry.isDown = false;
            return result;
          } catch (error) {
            if (!rules.wasClosed?.(error)) throw withName(name, error);
            if (attempt < repeats) continue;
            if (entry) entry.isDown = true;
            throw withName(name, error);
          }
        }
      },
      named: (error) => withName(name, error),
      async close() {
        if (isClosed) return;
        isClosed = true;
        const unused: Connections[] = own === undefined ? [] : [own];
        if (entry !== undefined && --entry.users === 0) unused.push(entry.connections);
        entry = undefined;
        await Promise.all(unused.map((connections) => rules.close?.(connections)));
      },
    };
  }

  #join({ client, create, key }: ShareOptions<Connections>): Entry<Connections> {
    for (const reference of this.#entries) {
      const entry = reference.deref();
      if (entry === undefined || entry.users === 0) this.#entries.delete(reference);
      else if (entry.client === client && isSame(entry.key, key)) {
        entry.users++;
        return entry;
      }
    }
    const entry = { client, key, connections: create(), users: 1 };
    this.#entries.add(new WeakRef(entry));
    return entry;
  }
}

function withName(name: string, error: unknown): unknown {
  if (!isDiscoveryError(error) || error.adapter === name || !error.message.startsWith(`${error.adapter}: `))
    return error;
  const { adapter, cause, code, message, retryable } = error;
  return failure(name, code, message.slice(`${adapter}: `.length), {
    retryable,
    ...(cause !== undefined && { cause }),
  });
}

/** A deep comparison of all objects would take two clocks, or two contexts of TLS, for equal, because their state is private. */
function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (one instanceof Uint8Array && other instanceof Uint8Array) return Buffer.compare(one, other) === 0;
  if (!isPlain(one) || !isPlain(other)) return false;
  return Object.keys({ ...one, ...other }).every((name) => isSame(one[name], other[name]));
}

function copyOf(value: unknown): unknown {
  if (value instanceof URL) return value.href;
  if (!isPlain(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, copyOf(each)]));
}

function isPlain(value: unknown): value is Record<string, unknown> {
  return Array.isArray(value) || (value instanceof Object && Object.getPrototypeOf(value) === Object.prototype);
}
