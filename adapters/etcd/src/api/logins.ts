import { abortable } from "@rollcall/core/adapter";
import type { GrpcConnection, Metadata } from "../grpc/connection.js";
import { GrpcError } from "../grpc/grpc-error.js";
import type { EtcdUser } from "./etcd-api.js";
import { decodeToken, encodeAuthenticate } from "./messages.js";

const NO_USERS = /authentication is not enabled/;

/**
 * The pending logins of one discovery or lease. Its connections share one login for each server and credential, because
 * etcd's check of a password costs as much as hundreds of requests. A token is not bound to a connection.
 */
export class Logins {
  readonly #pending = new Map<string, Promise<Metadata | undefined>>();

  /**
   * Waits for the pending login, or starts one over `grpc`. If the connection of a login ends, for example by an abort,
   * the next caller takes over.
   *
   * @returns the metadata for the calls of the user
   * @throws GrpcError, or the error of the caller's own connection
   */
  async logIn(url: string, user: EtcdUser, grpc: GrpcConnection): Promise<Metadata> {
    const key = JSON.stringify([url, user.username, user.password]);
    for (;;) {
      grpc.ended.throwIfAborted();
      const login = this.#pending.get(key) ?? authenticate(user, grpc).finally(() => this.#pending.delete(key));
      this.#pending.set(key, login);
      const metadata = await abortable(login, grpc.ended);
      if (metadata) return metadata;
    }
  }
}

/** Resolves with undefined if the connection has ended, which says nothing about other connections. */
async function authenticate({ username, password }: EtcdUser, grpc: GrpcConnection): Promise<Metadata | undefined> {
  try {
    const response = await grpc.unary("/etcdserverpb.Auth/Authenticate", {}, encodeAuthenticate(username, password));
    return { token: decodeToken(response) };
  } catch (error) {
    if (grpc.ended.aborted) return undefined;
    // A server without authentication accepts every request.
    if (error instanceof GrpcError && NO_USERS.test(error.message)) return {};
    throw error;
  }
}
