import dns from "node:dns";
import { Resolver } from "node:dns/promises";
import { DiscoveryError, systemClock, systemRandom } from "@rollcall/core";
import { askServers, shuffled } from "@rollcall/core/adapter";
import type { EtcdApi } from "./api/etcd-api.js";
import { EtcdConnection } from "./api/etcd-connection.js";
import { membersOf } from "./api/etcd3-members.js";
import { Etcd3Requests } from "./api/etcd3-requests.js";
import { type Attempt, failureOf } from "./api/failures.js";
import { type CheckedOptions, currentAccess } from "./options.js";

/** Assumed if only the client or DNS knows the servers. Clusters are not larger. */
export const MOST_SERVERS = 7;

export interface Connected<T> {
  /** The caller closes the connection. */
  readonly etcd: EtcdApi;
  /** The answer to the first request. */
  readonly first: T;
  /** Describes a later error. */
  readonly failure: (error: unknown) => DiscoveryError;
  /** The user that has logged in. */
  readonly username: string | undefined;
}

export interface ConnectRequest<T> {
  readonly name: string;
  readonly options: CheckedOptions;
  readonly permission: Attempt["permission"];
  readonly signal?: AbortSignal;
  /** The member that has failed most recently. It is tried last. */
  readonly suspect?: string | undefined;
  /** The members to try, by their names from {@link serversOf}. Default: all. */
  readonly servers?: readonly string[];
  /** The first request. If a member cannot answer it, the next one is tried. */
  readonly ask: (etcd: EtcdApi) => Promise<T>;
}

/**
 * Tries the members in random order and connects to the first that answers the request. Each has its own time-out.
 *
 * @throws DiscoveryError with the error of each member; the signal's reason when it aborts
 */
export async function connectToEtcd<T>(request: ConnectRequest<T>): Promise<Connected<T>> {
  const { name, options, signal } = request;
  const { random = systemRandom, folder, client } = options;
  const { user, tls } = await currentAccess(name, options);
  const servers = request.servers ?? (await serversOf(name, options, signal));
  const members = client && membersOf(client);
  const rank = (url: string) => Number(url === request.suspect);
  const order = shuffled(servers, random).sort((a, b) => rank(a) - rank(b));
  const connect = async (url: string) => {
    const attempt = { name, url, folder, username: user?.username, permission: request.permission };
    const failure = (error: unknown) => failureOf(error, attempt);
    const currentUser = async () => (await currentAccess(name, options)).user;
    let etcd: EtcdApi | undefined;
    const close = () => etcd?.close();
    signal?.addEventListener("abort", close, { once: true });
    try {
      const member = members?.get(url);
      if (member) etcd = new Etcd3Requests(url, member, timing(options));
      else {
        // Node.js throws here if a certificate or key is unreadable.
        const connection = new EtcdConnection(url, user, { ...timing(options), tls }, currentUser, options.logins);
        etcd = connection;
        await connection.authenticate();
      }
      const first = await request.ask(etcd);
      signal?.throwIfAborted();
      return { etcd, first, failure, username: user?.username };
    } catch (error) {
      close();
      throw failure(error);
    } finally {
      signal?.removeEventListener("abort", close);
    }
  };
  return askServers(name, order, connect, signal);
}

/**
 * The members that the option `url`, `srv` or `client` leads to, by their names in messages.
 *
 * @throws DiscoveryError `UNAVAILABLE` if DNS names none; the signal's reason when it aborts
 */
export async function serversOf(
  name: string,
  options: CheckedOptions,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const { client, srv, urls } = options;
  if (client) return [...membersOf(client).keys()];
  return srv === undefined ? urls : serversInDns(name, { ...options, srv }, signal);
}

/** How long {@link connectToEtcd} may take if each server uses up its time-outs, in milliseconds. */
export function longestRequestMs({ urls, srv, client, auth, timeoutMs }: CheckedOptions): number {
  const named = client ? membersOf(client).size : urls.length;
  const servers = srv === undefined ? named : MOST_SERVERS;
  // Add half a timeout, so that the error of the last server comes before the caller's own timeout.
  return timeoutMs * ((srv === undefined ? 0 : 2) + servers * (auth === undefined ? 1 : 2) + 0.5);
}

/** The reason of requests that are under way when a discovery or lease is disposed, and of later ones. */
export function disposedError(name: string): DiscoveryError {
  return new DiscoveryError("DISPOSED", `${name}: it has been disposed. Create a new one.`, { adapter: name });
}

function timing({ timeoutMs, keepAliveMs, clock = systemClock }: CheckedOptions) {
  return { timeoutMs, keepAliveMs, clock };
}

/**
 * The servers in the DNS records of the option `srv`, by the names that etcd's own clients use. Encrypted ones replace
 * the others, and with the option `tls`, there are only those.
 *
 * @throws DiscoveryError `UNAVAILABLE` if there are none; the signal's reason when it aborts
 */
async function serversInDns(
  adapter: string,
  { srv, srvName, tls, timeoutMs }: CheckedOptions & { readonly srv: string },
  signal?: AbortSignal,
): Promise<string[]> {
  // Without `maxTimeout`, a query ends after 5 s.
  const timeout = Math.ceil(timeoutMs);
  const resolver = new Resolver({ timeout, maxTimeout: timeout, tries: 1 });
  // A new resolver does not have the servers that the program has set. `setServers` replaces this function.
  resolver.setServers(dns.getServers());
  const cancel = () => resolver.cancel();
  signal?.addEventListener("abort", cancel, { once: true });
  const name = (kind: string) => `_etcd-client${kind}${srvName === undefined ? "" : `-${srvName}`}._tcp.${srv}`;
  const fail = (what: string, cause?: unknown) => {
    const message = `${adapter}: ${what}. Check the option srv, and the name servers of this machine.`;
    return new DiscoveryError("UNAVAILABLE", message, { adapter, cause });
  };
  const plain = tls === undefined ? [["http", name("")] as const] : [];
  const names = [["https", name("-ssl")] as const, ...plain];
  try {
    for (const [scheme, record] of names) {
      const found = await resolver.resolveSrv(record).catch((error: NodeJS.ErrnoException) => {
        if (error.code === "ENOTFOUND" || error.code === "ENODATA") return [];
        signal?.throwIfAborted();
        throw fail(`cannot resolve ${record} (${error.code})`, error);
      });
      // A dot as the host means that there is no such service, see RFC 2782.
      const hosts = found.filter(({ name }) => name !== "" && name !== ".");
      if (hosts.length > 0) return hosts.map(({ name, port }) => `${scheme}://${name}:${port}`);
    }
    throw fail(`there are no SRV records for ${names.map(([, record]) => record).join(" and ")}`);
  } finally {
    signal?.removeEventListener("abort", cancel);
  }
}
