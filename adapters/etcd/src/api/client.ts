/** The used part of a client of the package `etcd3`. */
export interface Etcd3Client {
  readonly kv: {
    range(
      request: { key: Buffer; range_end: Buffer; limit?: number; sort_order?: number; sort_target?: number },
      options: Etcd3CallOptions,
    ): Promise<{ readonly header: Etcd3Header; readonly kvs: readonly Etcd3KeyValue[]; readonly count: string }>;
    put(
      request: { key: Buffer; value: Buffer; lease: string },
      options: Etcd3CallOptions,
    ): Promise<{ readonly header: Etcd3Header }>;
  };
  readonly leaseClient: {
    leaseGrant(request: { ID: string; TTL: number }, options: Etcd3CallOptions): Promise<{ readonly TTL: string }>;
    leaseRevoke(request: { ID: string }, options: Etcd3CallOptions): Promise<unknown>;
    leaseKeepAlive(options: Etcd3CallOptions): Promise<Etcd3Stream<{ ID: string }, { readonly TTL: string }>>;
  };
  readonly watchClient: {
    watch(): Promise<Etcd3Stream<{ create_request: Etcd3WatchRequest }, Etcd3WatchResponse>>;
  };
}

/** The used part of such a client for leases. */
export interface Etcd3LeaseClient extends Etcd3Client {
  readonly kv: Etcd3Transactions;
}

type Requests = Etcd3Client["kv"];

/** Requests for keys, with transactions. */
export interface Etcd3Transactions extends Requests {
  txn(
    request: Etcd3Transaction,
    options: Etcd3CallOptions,
  ): Promise<{
    readonly succeeded: boolean;
    readonly responses: readonly { readonly response_range?: { readonly kvs: readonly Etcd3KeyValue[] } }[];
  }>;
}

/** The used part of a transaction. */
export interface Etcd3Transaction {
  compare: { result: "Equal"; target: "Mod"; key: Buffer; mod_revision: string }[];
  success: Etcd3Operation[];
  failure: Etcd3Operation[];
}

/** The used part of an operation in a transaction. */
export interface Etcd3Operation {
  request_put?: { key: Buffer; value: Buffer; lease?: string };
  request_range?: { key: Buffer };
}

/** Options of a call. */
export interface Etcd3CallOptions {
  /** Milliseconds since 1970. */
  readonly deadline: number;
}

/** The used part of the header of a response. */
export interface Etcd3Header {
  readonly cluster_id?: string;
  readonly revision: string;
}

/** The used part of a key with its value. */
export interface Etcd3KeyValue {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly mod_revision: string;
  readonly version?: string;
  readonly lease?: string;
}

/** The used part of a request for a watch. */
export interface Etcd3WatchRequest {
  key: Buffer;
  range_end?: Buffer;
  start_revision: number;
}

/** The used part of the response of a watch. */
export interface Etcd3WatchResponse {
  readonly canceled: boolean;
  readonly compact_revision: string;
  readonly cancel_reason: string;
  readonly events: readonly { readonly type: string; readonly kv: Etcd3KeyValue }[];
}

/** The used part of a stream in both directions. */
export interface Etcd3Stream<Request, Response> {
  on(event: "data", handler: (response: Response) => void): this;
  on(event: "end", handler: () => void): this;
  on(event: "error", handler: (error: Error) => void): this;
  write(request: Request): void;
  end(): void;
  cancel(): void;
}
