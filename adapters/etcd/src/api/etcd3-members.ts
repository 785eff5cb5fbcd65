import type { Etcd3Client } from "./client.js";
import { GIVEN_CLIENT } from "./failures.js";

/** A view of the application's client whose requests all go to one member. */
export interface Etcd3Member {
  readonly client: Etcd3Client;
  /** The member refuses these requests, and ends these streams, if it has no leader. */
  readonly withLeader: Etcd3Client;
}

/** The used part of `ConnectionPool` in `lib/connection-pool.js` of etcd3 1.1, which is not public. */
interface Pool {
  readonly hosts: readonly Host[];
  readonly authenticator: {
    readonly options: object;
    getMetadata(): Promise<{ clone(): { set(key: string, value: string): void } }>;
    invalidateMetadata(): void;
  };
}

interface Host {
  readonly host: string;
  getServiceClient(name: string): unknown;
  resetAllServices(): void;
}

/** Replaces the client's retries and circuit breakers, which would block healthy members after an election. */
const ONCE = { execute: async (request: () => unknown) => request() };

const known = new WeakMap<Etcd3Client, ReadonlyMap<string, Etcd3Member>>();

/**
 * The members that a client knows, by their names in messages. etcd3 sends each request to a random member, also to one
 * that hangs, so a response says nothing about the member of a watch. The views use the connections and credentials of
 * the client, and do not change it. A client with one host, or of another shape, counts as one member.
 */
export function membersOf(client: Etcd3Client): ReadonlyMap<string, Etcd3Member> {
  const pool = Object(client.kv).client;
  if (!hasSeveralHosts(pool)) return new Map([[GIVEN_CLIENT, { client, withLeader: client }]]);
  const members =
    known.get(client) ??
    new Map(pool.hosts.map((host) => [`${GIVEN_CLIENT} (${host.host})`, memberOf(client, pool, host)]));
  known.set(client, members);
  return members;
}

/** The addresses of the members that a client knows. Empty for a client of another shape. */
export function hostsOf(client: Etcd3Client): string[] {
  const pool: Partial<Pool> | undefined = Object(client.kv).client;
  return pool?.hosts?.map(({ host }) => host) ?? [];
}

function hasSeveralHosts(pool: Partial<Pool> | undefined): pool is Pool {
  return typeof pool?.hosts?.[1]?.getServiceClient === "function" && pool.authenticator?.options !== undefined;
}

function memberOf(client: Etcd3Client, pool: Pool, host: Host): Etcd3Member {
  const only = {
    faultHandling: ONCE,
    getServiceClient: (name: string) => host.getServiceClient(name),
    resetAllServices: () => host.resetAllServices(),
  };
  // The client would log in at its first host, without a timeout.
  const options = { ...pool.authenticator.options, hosts: host.host };
  const login = derive(pool.authenticator, { options, awaitingMetadata: null });
  const view = (authenticator: object): Etcd3Client => {
    const pinned = { client: derive(pool, { hosts: [only], globalPolicy: ONCE, authenticator }) };
    const { kv, leaseClient, watchClient } = client;
    return {
      kv: derive(kv, pinned),
      leaseClient: derive(leaseClient, pinned),
      watchClient: derive(watchClient, pinned),
    };
  };
  return {
    client: view(login),
    withLeader: view({
      invalidateMetadata: () => login.invalidateMetadata(),
      async getMetadata() {
        const metadata = (await login.getMetadata()).clone();
        metadata.set("hasleader", "true");
        return metadata;
      },
    }),
  };
}

function derive<T extends object>(original: T, changes: object): T {
  return Object.assign(Object.create(original), changes);
}
