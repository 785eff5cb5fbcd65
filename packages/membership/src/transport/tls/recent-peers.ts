import { type Clock, type Endpoint, formatEndpoint } from "@rollcall/core";

/** How long a peer counts after its connection has closed, in milliseconds. */
const RECENT_MS = 30_000;
const MAX_CLOSED = 1_024;

/** The nodes that new credentials have to work with, including those whose connection is just being replaced. */
export class RecentPeers {
  readonly #clock: Clock;
  readonly #open = new Map<object, Endpoint>();
  /** By address, oldest first. */
  readonly #closed = new Map<string, { readonly peer: Endpoint; readonly at: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  opened(connection: object, peer: Endpoint): void {
    this.#open.set(connection, peer);
  }

  closed(connection: object): void {
    const peer = this.#open.get(connection);
    if (peer === undefined) return;
    this.#open.delete(connection);
    const address = formatEndpoint(peer);
    this.#closed.delete(address);
    this.#closed.set(address, { peer, at: this.#clock.now() });
    const [oldest = address] = this.#closed.keys();
    if (this.#closed.size > MAX_CLOSED) this.#closed.delete(oldest);
  }

  /** Each address once. */
  list(): Endpoint[] {
    const since = this.#clock.now() - RECENT_MS;
    const recent = [...this.#closed.values()].filter(({ at }) => at > since).map(({ peer }) => peer);
    return [...new Map([...this.#open.values(), ...recent].map((peer) => [formatEndpoint(peer), peer])).values()];
  }
}
