import { abortable } from "@rollcall/core/adapter";
import type { Dial, Dialed } from "./dialer.js";

/** The use of a shared connection. `close` ends this use, and the connection closes with its last one. */
export interface ClientUse extends Dialed {
  /** Later users get a new connection. */
  retire(): void;
}

interface SharedClient {
  readonly dialing: Promise<Dialed>;
  readonly attempt: AbortController;
  readonly users: Set<object>;
}

/** The connections that the lookups and subscriptions of several discoveries share. */
export class SharedClients {
  readonly dial: Dial;
  /** By the server that was asked for. Undefined stands for any server. */
  readonly #clients = new Map<string | undefined, SharedClient>();

  constructor(dial: Dial) {
    this.dial = dial;
  }

  /** @throws DiscoveryError, which may have the name of another discovery; the signal's reason when it aborts */
  async use(name: string, signal: AbortSignal, only: string | undefined): Promise<ClientUse> {
    const shared = this.#clients.getOrInsertComputed(only, () => this.#connect(name, only));
    const user = {};
    const retire = () => this.#retire(only, shared);
    const close = async () => {
      if (!shared.users.delete(user) || shared.users.size > 0) return;
      retire();
      shared.attempt.abort();
      // An attempt that fails leaves nothing to close.
      await shared.dialing.then(
        (dialed) => dialed.close(),
        () => {},
      );
    };
    shared.users.add(user);
    try {
      return { ...(await abortable(shared.dialing, signal)), close, retire };
    } catch (error) {
      void close();
      throw error;
    }
  }

  #connect(name: string, only: string | undefined): SharedClient {
    const attempt = new AbortController();
    const dialing = this.dial({
      name,
      clientName: "rollcall lookups",
      signal: attempt.signal,
      only,
      failed: new Map(),
    });
    const shared = { dialing, attempt, users: new Set<object>() };
    const retire = () => this.#retire(only, shared);
    dialing.then(({ client }) => client.closed()).then(retire, retire);
    return shared;
  }

  #retire(only: string | undefined, shared: SharedClient): void {
    if (this.#clients.get(only) === shared) this.#clients.delete(only);
  }
}
