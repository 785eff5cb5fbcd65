import type { DiscoveryError } from "./discovery-error.js";

/**
 * An endpoint in a discovery mechanism. It is only a hint: the instance can be dead, belong to another system, or be
 * this node under another name.
 */
export interface ServiceInstance {
  /** Host name, IPv4 address, or IPv6 address without brackets. */
  readonly host: string;
  /** TCP port, 1 to 65535. */
  readonly port: number;
  /** The id in the discovery mechanism. Rollcall nodes announce themselves with their node id. */
  readonly id?: string;
  /** Further data of the mechanism, as strings. `ready`, `zone`, `weight` and `priority` steer the traffic of clients. */
  readonly metadata?: Readonly<Record<string, string>>;
}

/**
 * All instances at one moment: frozen, without duplicates, in no particular order. An empty listing means that no
 * instance is registered. Failures are thrown instead.
 *
 * A listing of `defineDiscovery` also knows which instances were removed on purpose. A copy of the array loses that, and a
 * balancer may then doubt their absence. So change a listing with a combinator, such as `filter` or `map`.
 */
export type Listing = readonly ServiceInstance[];

/** Options of all requests to a discovery. */
export interface DiscoveryRequest {
  /**
   * Ends the request and releases its resources at once. A subscription then ends without an error; a lookup rejects
   * with the signal's reason.
   */
  readonly signal?: AbortSignal;
  /**
   * Called for errors that do not end the request, such as a malformed record that was left out (`MALFORMED_RECORD`)
   * or a failed renewal that will be retried. Must not throw.
   */
  readonly report?: (problem: DiscoveryError) => void;
  /**
   * Only for `announce`: called with false when the registration cannot be renewed, and with true when it is in order
   * again. An outage is reported once. Some adapters do not call it. Must not throw.
   */
  readonly onHealth?: ((isHealthy: boolean) => void) | undefined;
  /**
   * Only for `announce`: `0.0.0.0` or `::`, if the instance listens there and its host was chosen among the addresses of this
   * machine. An adapter that announces on each network separately can then give each network an address that it reaches.
   */
  readonly wildcard?: string | undefined;
  /** @internal Set by the balancer, and not meant for plugins: also yield a listing if only its removals have changed. */
  readonly followsRemovals?: boolean | undefined;
}

/** What a discovery knows about where this process runs. */
export interface AddressHints {
  /** The host at which other nodes reach this process. The machine need not have the address, as behind NAT. */
  readonly host?: string | undefined;
  /** The port that the platform maps to the one on which the node listens. */
  readonly port?: number | undefined;
  /** Hosts, endpoints or URLs of the registry. The node may advertise the local address of the route to them. */
  readonly registryHosts?: readonly (string | undefined)[] | undefined;
  /**
   * Only for a discovery that is limited to the local network, as multicast is: this machine's addresses on the
   * interfaces that it uses. The node prefers one that belongs to neither a tunnel nor a bridge.
   */
  readonly linkAddresses?: readonly string[] | undefined;
}

/**
 * Lists the endpoints of nodes. This is the complete contract of an adapter, and `@rollcall/conformance` tests it.
 *
 * Any object of this shape works; there is no `instanceof` check. {@link defineDiscovery} creates one from a single
 * method.
 */
export interface ServiceDiscovery extends Partial<AsyncDisposable> {
  /** Mechanism and service, such as `consul(orders)`. Appears in logs and in `cluster.explain()`. */
  readonly name: string;

  /** How long a lookup may take, in milliseconds. Supervision waits at least so long for a first listing. */
  readonly timeoutMs?: number | undefined;

  /**
   * Reads the current listing. Rejects with a `DiscoveryError`; with `TIMED_OUT` after the adapter's time-out
   * (default: 3 s).
   */
  lookup(request?: DiscoveryRequest): Promise<Listing>;

  /**
   * Like `lookup`, but without the adapter's filters, such as a tag. A node calls it to find other programs in the
   * service that it announces to. Absent if `lookup` already reads that whole service.
   */
  lookupUnfiltered?(request?: DiscoveryRequest): Promise<Listing>;

  /**
   * Opens one session. It yields the current listing, then a complete listing after each change, and never the same
   * set twice in a row. A slow consumer gets only the newest listing. A failure throws a `DiscoveryError` and ends
   * the session. Adapters do not retry; {@link supervise} does. Subscriptions are independent of each other.
   */
  subscribe(request?: DiscoveryRequest): AsyncIterable<Listing>;

  /**
   * Called before a node with `settings.node.host = "auto"` listens on `port`. If it fails, the node calls it again,
   * and does not start without a result. The sources of a combinator are asked too.
   *
   * The node fails with `NO_ADDRESS` after `settings.node.hostTimeoutMs`. Return `{}` if it can do without a hint.
   */
  addressHints?(request: { readonly port: number; readonly signal: AbortSignal }): AddressHints | Promise<AddressHints>;

  /**
   * Says what a lookup asks of which registry, for the warning of a node that finds no cluster. It completes the sentence
   * "It asks …", as in `the Consul agent at 127.0.0.1:8500 for the service orders`. Default: the `name`.
   *
   * Name all that separates one listing from another, such as the port, the database and a prefix, because operators compare
   * the warnings of two nodes. Leave out what can be secret, and make no request.
   */
  describeQuery?(): string;

  /** Ends all subscriptions and announcements of this object. Idempotent, also before the first use. */
  [Symbol.asyncDispose]?(): Promise<void>;
}

/** The optional part of a discovery that registers this process. */
export interface Announcer {
  /**
   * Resolves once the registry lists the instance. The announcement is renewed, and repeated if the registry loses
   * it, until it is disposed or the signal aborts. Only the first registration rejects; later errors go to
   * `request.report`.
   */
  announce(self: ServiceInstance, request?: DiscoveryRequest): Promise<Announcement>;
}

/** An active announcement. Disposing withdraws it and resolves when the registry no longer lists it. Idempotent. */
export interface Announcement extends AsyncDisposable {
  /** The listed instance. It can differ from the requested one, for example in its name after a conflict. */
  readonly instance: ServiceInstance;
  /**
   * Changes the metadata `ready` of the listed instance, and resolves once the registry has accepted the change. If the
   * registry fails, it rejects, and the next renewal repeats the change. Rejects with `MISCONFIGURED` if the adapter cannot
   * change a record, and with `DISPOSED` after the withdrawal. Every discovery of `defineDiscovery` has this method.
   */
  setReady?(isReady: boolean): Promise<void>;
}

/** Whether a discovery can also announce. */
export function canAnnounce(discovery: ServiceDiscovery): discovery is ServiceDiscovery & Announcer {
  return typeof (discovery as Partial<Announcer>).announce === "function";
}
