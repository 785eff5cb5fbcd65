import { detached, withTimeout } from "@rollcall/core/adapter";
import type { Connection, Dialer } from "./login.js";

/** For so long, an attempt goes on after its timeout. */
const OVERTIME_MS = 30_000;
const TIMEOUT = "Connection timeout";

/** Attempts to connect to a host. A few go on after their timeout, or a server with slow logins could never be used. */
export class Attempts {
  /** The attempts that go on after their timeout, each with the address of its host. */
  readonly #overdue = new Map<AbortController, string>();
  readonly #most: number;
  readonly #onLate: (connection: Connection, now: number) => void;

  /**
   * @param most how many attempts for each host go on after their timeout. The oldest stay, because they end first
   * @param onLate gets a connection that is opened after its timeout
   */
  constructor(most: number, onLate: (connection: Connection, now: number) => void) {
    this.#most = most;
    this.#onLate = onLate;
  }

  /**
   * @param signal ends the attempt until its timeout. After that, destroying the sockets of the dialer does
   * @throws Error with `isOverdue` after the timeout
   */
  async run(
    { server: { clock, connectTimeoutMs }, sockets }: Dialer,
    address: string,
    signal: AbortSignal,
    connect: (signal: AbortSignal) => Promise<Connection>,
  ): Promise<Connection> {
    signal.throwIfAborted();
    const attempt = new AbortController();
    const connecting = connect(attempt.signal).then((connection) => {
      // A connection to a slower host would only delay requests.
      for (const [other, host] of this.#overdue) if (host !== address) other.abort();
      return connection;
    });
    const adopt = (connection: Connection) => attempt.signal.aborted || this.#onLate(connection, clock.now());
    try {
      const late = () => new Error(TIMEOUT);
      return await withTimeout({ clock, timeoutMs: connectTimeoutMs, signal, late }, () => connecting, adopt);
    } catch (error) {
      if (signal.aborted) attempt.abort();
      if (Object(error).message !== TIMEOUT) throw error;
      const own = sockets.of(attempt.signal);
      const message = own.some((socket) => !socket.connecting)
        ? `The connection was accepted, but the login did not end within ${Math.round(connectTimeoutMs)} ms`
        : TIMEOUT;
      for (const socket of own) socket.unref();
      this.#prolong(attempt, address, connecting);
      throw Object.assign(new Error(message), { isOverdue: true });
    }
  }

  #prolong(attempt: AbortController, address: string, connecting: Promise<unknown>): void {
    if ([...this.#overdue.values()].filter((host) => host === address).length >= this.#most) {
      return void attempt.abort();
    }
    // A timer of the clock would keep the process alive.
    const timer = detached(() => setTimeout(() => attempt.abort(), OVERTIME_MS).unref());
    const forget = () => {
      clearTimeout(timer);
      this.#overdue.delete(attempt);
    };
    this.#overdue.set(attempt, address);
    connecting.then(forget, forget);
  }
}
