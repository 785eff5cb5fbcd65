import { EventEmitter } from "node:events";
import type { Etcd3LeaseClient } from "../../src/api/client.js";

// biome-ignore lint/suspicious/noExplicitAny: requests have many forms
type Request = any;
type Method = "grant" | "keepAlive" | "put" | "range" | "revoke" | "txn" | "watch";

interface Stored {
  readonly value: string;
  readonly since: number;
  readonly version: number;
  readonly lease: string;
}

export interface Received {
  readonly method: Method;
  readonly host: string;
  readonly request: Request;
  readonly demandsLeader: boolean;
}

/** A stream in both directions, which records how the client has closed it. */
export class Stream extends EventEmitter {
  readonly closedBy = new Set<string>();
  readonly write: (request: Request) => void;

  constructor(write: Stream["write"]) {
    super();
    this.write = write;
  }

  end(): void {
    this.closedBy.add("end");
  }

  cancel(): void {
    this.closedBy.add("cancel");
  }
}

/** The keys, leases and watches of one etcd cluster, without sockets and so for virtual time. Leases do not expire. */
export class MemoryEtcd {
  readonly keys = new Map<string, Stored>();
  /** The TTL of each lease in seconds. */
  readonly leases = new Map<string, number>();
  readonly received: Received[] = [];
  readonly watches: { readonly stream: Stream; readonly request: Request }[] = [];
  /** Called before each request, which waits for it. It may throw the client's error. */
  before: (received: Received) => unknown = () => {};
  /** Whether watches lose their events. */
  dropsEvents = false;
  revision = 1;
  cluster = 1;

  get values(): Record<string, string> {
    return Object.fromEntries([...this.keys].map(([key, { value }]) => [key, value]));
  }

  of(method: Method): Received[] {
    return this.received.filter((each) => each.method === method);
  }

  put(key: string, value: string, lease = "0"): void {
    if (lease !== "0") this.#requireLease(lease);
    const version = (this.keys.get(key)?.version ?? 0) + 1;
    this.keys.set(key, { value, lease, version, since: ++this.revision });
    this.#notify("Put", key);
  }

  delete(key: string): void {
    this.keys.delete(key);
    this.revision++;
    this.#notify("Delete", key);
  }

  revoke(lease: string): void {
    this.#requireLease(lease);
    this.leases.delete(lease);
    for (const [key, stored] of this.keys) if (stored.lease === lease) this.delete(key);
  }

  /** A client whose hosts are all members of this cluster. */
  client(...hosts: string[]): Etcd3LeaseClient {
    return clientOf(Object.fromEntries((hosts.length > 0 ? hosts : ["a:2379"]).map((host) => [host, this])));
  }

  async serve(received: Received): Promise<unknown> {
    const { method, request } = received;
    this.received.push(received);
    await this.before(received);
    switch (method) {
      case "range":
        return this.#range(request);
      case "put":
        return this.#operate({ request_put: request });
      case "txn": {
        const succeeded = request.compare.every((comparison: Request) => this.#holds(comparison));
        const operations: Request[] = succeeded ? request.success : request.failure;
        return { succeeded, responses: operations.map((operation) => this.#operate(operation)) };
      }
      case "grant":
        this.leases.set(request.ID, request.TTL);
        return { TTL: String(request.TTL) };
      case "revoke":
        return this.revoke(request.ID);
      case "keepAlive": {
        const stream: Stream = new Stream(({ ID }) => stream.emit("data", { TTL: String(this.leases.get(ID) ?? -1) }));
        return stream;
      }
      case "watch": {
        const stream: Stream = new Stream(({ create_request }) => {
          this.watches.push({ stream, request: create_request });
          queueMicrotask(() => stream.emit("data", watchResponse({ created: true })));
        });
        return stream;
      }
    }
  }

  #requireLease(lease: string): void {
    if (!this.leases.has(lease)) throw new Error("5 NOT_FOUND: etcdserver: requested lease not found");
  }

  #operate({ request_put: put, request_range: range }: Request): object {
    if (range) return { response_range: this.#range(range) };
    this.put(String(put.key), String(put.value), put.lease);
    return { header: { revision: String(this.revision) } };
  }

  #range(request: Request) {
    const kvs = [...this.keys.keys()].sort().flatMap((key) => (covers(request, key) ? [this.#pair(key)] : []));
    const isNewestFirst = request.sort_order === 2 && request.sort_target === 3;
    if (isNewestFirst) kvs.sort((a, b) => Number(b.mod_revision) - Number(a.mod_revision));
    const header = { cluster_id: String(this.cluster), revision: String(this.revision) };
    return { header, kvs: kvs.slice(0, request.limit), count: String(kvs.length) };
  }

  #holds({ key, target, result, mod_revision, value }: Request): boolean {
    const stored = this.keys.get(String(key));
    if (target === "Mod") return result === "Equal" && String(stored?.since ?? 0) === mod_revision;
    if (target !== "Value" || stored === undefined) return false;
    return result === (stored.value > String(value) ? "Greater" : "Less");
  }

  #pair(key: string) {
    const { value = "", since = this.revision, version = 0, lease = "0" } = this.keys.get(key) ?? {};
    const numbers = { mod_revision: String(since), version: String(version), lease };
    return { key: Buffer.from(key), value: Buffer.from(value), ...numbers };
  }

  #notify(type: string, key: string): void {
    if (this.dropsEvents) return;
    const response = watchResponse({ events: [{ type, kv: this.#pair(key) }] });
    for (const { stream, request } of this.watches) {
      if (covers(request, key)) queueMicrotask(() => stream.emit("data", response));
    }
  }
}

export function watchResponse(fields: object): object {
  return { created: false, canceled: false, compact_revision: "0", cancel_reason: "", events: [], ...fields };
}

function covers({ key: start, range_end: end }: Request, key: string): boolean {
  return end === undefined ? key === String(start) : key >= String(start) && key < String(end);
}

class Metadata extends Map<string, string> {
  clone(): Metadata {
    return new Metadata(this);
  }
}

/** A client with the inner shape of the package `etcd3`. By itself, it sends each request to its first host. */
export function clientOf(clusters: Readonly<Record<string, MemoryEtcd>>): Etcd3LeaseClient {
  const pool = {
    hosts: Object.keys(clusters).map((host) => ({ host, getServiceClient: () => host })),
    authenticator: { options: {}, getMetadata: async () => new Metadata() },
  };
  const call = (method: Method) =>
    async function (this: { client: typeof pool }, request: Request) {
      const host = this.client.hosts[0]?.getServiceClient() as string;
      const demandsLeader = (await this.client.authenticator.getMetadata()).get("hasleader") === "true";
      return clusters[host]?.serve({ method, host, request, demandsLeader });
    };
  return {
    kv: { client: pool, range: call("range"), put: call("put"), txn: call("txn") },
    leaseClient: {
      client: pool,
      leaseGrant: call("grant"),
      leaseRevoke: call("revoke"),
      leaseKeepAlive: call("keepAlive"),
    },
    watchClient: { client: pool, watch: call("watch") },
  } as unknown as Etcd3LeaseClient;
}
