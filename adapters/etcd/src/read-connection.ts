import { type DiscoveryError, isDiscoveryError } from "@rollcall/core";
import { abortable } from "@rollcall/core/adapter";
import type { EtcdApi } from "./api/etcd-api.js";
import { failureOf } from "./api/failures.js";
import { type ConnectRequest, connectToEtcd } from "./connect.js";

/** A failure to connect with one of these codes would be the same for any other service. */
const COMMON_CODES = ["UNAVAILABLE", "TIMED_OUT", "UNAUTHENTICATED", "MISCONFIGURED"];

type ReadRequest<T> = Pick<ConnectRequest<T>, "ask" | "name" | "options"> & { readonly signal: AbortSignal };

/** The use of a connection by one lookup or subscription. */
export interface Reader<T> {
  readonly etcd: EtcdApi;
  /** The response to the first request. */
  readonly first: T;
  /** Describes a later error. Later readers get a new connection, which may lead to a better member. */
  failure(error: unknown): DiscoveryError;
  /** Idempotent. */
  release(): void;
}

interface Connection {
  readonly etcd: EtcdApi;
  readonly username: string | undefined;
  readonly readers: Set<object>;
}

/** The connection that the lookups and watches of several discoveries share. It closes with its last reader. */
export class ReadConnection {
  /** The one that new readers try first. */
  #current: Connection | undefined;
  /** The member on which a reader has failed last. It is tried last. */
  #suspect: string | undefined;
  #connecting: Promise<unknown> | undefined;
  /** The readers that have no connection yet. They keep the current one open. */
  #arriving = 0;

  /**
   * Sends a first request. If it fails on the present connection, it is repeated over a new connection to each member.
   *
   * @throws DiscoveryError with the error of each member; the signal's reason when it aborts
   */
  async read<T>(request: ReadRequest<T>): Promise<Reader<T>> {
    const { signal } = request;
    let tried: Connection | undefined;
    this.#arriving++;
    try {
      for (;;) {
        signal.throwIfAborted();
        if (this.#current !== undefined && this.#current !== tried) {
          tried = this.#current;
          const reader = await this.#join(tried, request);
          if (reader) return reader;
        } else if (this.#connecting === undefined) return await this.#connect(request, tried);
        else await abortable(this.#connecting.catch(throwIfCommon), signal);
      }
    } finally {
      this.#arriving--;
      this.#closeIfUnused(this.#current);
    }
  }

  /** @returns undefined if the request has failed. The attempt on a new connection then reports the cause. */
  async #join<T>(connection: Connection, request: ReadRequest<T>): Promise<Reader<T> | undefined> {
    const use = this.#use(connection, request);
    try {
      return { ...use, first: await abortable(request.ask(connection.etcd), request.signal) };
    } catch {
      use.release();
      return undefined;
    }
  }

  async #connect<T>(request: ReadRequest<T>, tried: Connection | undefined): Promise<Reader<T>> {
    const connecting = connectToEtcd({ ...request, permission: "read", suspect: tried?.etcd.url ?? this.#suspect })
      .then(({ etcd, first, username }) => {
        const connection = { etcd, username, readers: new Set<object>() };
        const earlier = this.#current;
        this.#current = connection;
        this.#closeIfUnused(earlier);
        return { ...this.#use(connection, request), first };
      })
      .finally(() => {
        this.#connecting = undefined;
      });
    this.#connecting = connecting.catch((error) => request.signal.aborted || Promise.reject(error));
    // The caller gets the error, also if no other reader waits.
    this.#connecting.catch(() => {});
    return await connecting;
  }

  #use(connection: Connection, { name, options }: ReadRequest<unknown>): Omit<Reader<never>, "first"> {
    const { etcd, readers, username } = connection;
    const reader = {};
    readers.add(reader);
    return {
      etcd,
      failure: (error) => {
        if (this.#current === connection) this.#current = undefined;
        this.#suspect = etcd.url;
        return failureOf(error, { name, url: etcd.url, folder: options.folder, username, permission: "read" });
      },
      release: () => {
        readers.delete(reader);
        this.#closeIfUnused(connection);
      },
    };
  }

  #closeIfUnused(connection: Connection | undefined): void {
    if (connection === undefined || connection.readers.size > 0) return;
    if (connection === this.#current && this.#arriving > 0) return;
    if (connection === this.#current) this.#current = undefined;
    connection.etcd.close();
  }
}

function throwIfCommon(error: unknown): void {
  if (isDiscoveryError(error) && COMMON_CODES.includes(error.code)) throw error;
}
