import { exponentialBackoff } from "@rollcall/core";
import type { Server } from "../server/server.js";
import { Sockets } from "./dial.js";
import { failover } from "./failover.js";
import type { Connection } from "./login.js";
import { hangUp } from "./sessions.js";

/** An unused connection is closed after this time, before a firewall forgets it. */
const IDLE_MS = 10_000;
/** So many connections are opened without waiting, and kept while the server is full. */
const FEW = 2;
/** How long a request waits for a busy connection, or for a login in progress, before it opens a further connection. */
const PATIENCE_MS = { busy: 25, login: 250 };
/** `too_many_connections`, for the server, the database or the role. */
export const SERVER_FULL = "53300";
/** Refused logins: credentials, an unknown database, a full server, and the code that PgBouncer has for all three. */
const REFUSED = /^(28...|3D000|53300|08P01)$/;
/** The pause after a refused login. It stays short, because calls wait for a new password. */
const BACKOFF = exponentialBackoff({ initialMs: 50, factor: 2, maxMs: 1_000, jitter: 0 });

interface Refusal {
  readonly error: Error & { readonly code: string };
  readonly count: number;
  readonly at: number;
}

/** The connections to one server. Pools that share them keep their own limits, so that none can starve another. */
export class Connections {
  readonly sockets = new Sockets();
  readonly open = failover();
  readonly #all = new Set<Connection>();
  /** With the time of their last use. */
  readonly #idle = new Map<Connection, number>();
  /** The requests that wait, oldest first. Without a connection, they decide again. */
  readonly #waiting = new Set<(connection?: Connection) => void>();
  #logins = 0;
  /** When the last login began or ended. */
  #loginAt = -Infinity;
  /** Set if the server has refused the last login. */
  #refusal: Refusal | undefined;

  /** Takes the newest idle connection, so that the others stay idle and are closed. */
  takeIdle(): Connection | undefined {
    const kept = [...this.#idle.keys()].at(-1);
    if (!kept) return undefined;
    this.#idle.delete(kept);
    kept.socket.ref().setTimeout(0);
    return kept;
  }

  /**
   * Takes a connection that becomes free, or opens one.
   *
   * @throws the server's refusal of a login, if there is no connection to wait for, or after the timeout
   */
  async take(server: Server, signal: AbortSignal, logIn: () => Promise<Connection>): Promise<Connection> {
    const { clock, connectTimeoutMs } = server;
    const since = clock.now();
    const earlier = this.#refusal;
    for (;;) {
      signal.throwIfAborted();
      const idle = this.takeIdle();
      if (idle) return idle;
      const now = clock.now();
      const leftMs = since + connectTimeoutMs - now;
      const isHopeless = this.#refusal !== earlier && this.#all.size + this.#logins === 0;
      if (this.#refusal && (isHopeless || leftMs <= 0)) throw this.#refusal.error;
      const waitMs = Math.min(this.#nextLoginAt(server, since) - now, leftMs);
      const connection = await (waitMs > 0 ? this.#wait(server, waitMs, signal) : this.#logIn(server, logIn));
      if (connection) return connection;
    }
  }

  release(connection: Connection, now: number): void {
    const [next] = this.#waiting;
    const isFull = this.#refusal?.error.code === SERVER_FULL && now < this.#refusal.at + IDLE_MS;
    // Another node may have no connection at all.
    if (isFull && this.#all.size > FEW) this.close(connection);
    else if (next) next(connection);
    else {
      connection.socket.unref().setTimeout(IDLE_MS);
      this.#idle.set(connection, now);
    }
  }

  close(connection: Connection): void {
    this.#idle.delete(connection);
    this.#all.delete(connection);
    hangUp(connection.client);
    this.#wakeAll();
  }

  /** Closes the idle connections that were not used after a time. */
  closeIdle(since: number): void {
    for (const [connection, usedAt] of this.#idle) if (usedAt <= since) this.close(connection);
  }

  /** @param cancelled resolves when no statement runs any more */
  async end(cancelled?: Promise<unknown>): Promise<void> {
    this.closeIdle(Infinity);
    await cancelled;
    await this.sockets.destroy();
  }

  #nextLoginAt({ connectTimeoutMs, random }: Server, since: number): number {
    const patienceMs = this.#logins > 0 ? PATIENCE_MS.login : PATIENCE_MS.busy;
    const patientUntil = Math.min(Math.max(since, this.#loginAt) + patienceMs, since + connectTimeoutMs / 4);
    const wantedAt = this.#all.size + this.#logins < FEW ? since : patientUntil;
    return this.#refusal ? Math.max(wantedAt, this.#loginAt + BACKOFF.delayMs(this.#refusal.count, random)) : wantedAt;
  }

  /** @returns undefined if the server refuses */
  async #logIn({ clock }: Server, logIn: () => Promise<Connection>): Promise<Connection | undefined> {
    this.#logins++;
    this.#loginAt = clock.now();
    try {
      const opened = await logIn();
      opened.client.on("error", () => this.#idle.has(opened) && this.close(opened));
      opened.socket.on("timeout", () => this.close(opened));
      this.#all.add(opened);
      this.#refusal = undefined;
      return opened;
    } catch (thrown) {
      const error = thrown as Refusal["error"];
      const count = (this.#refusal?.count ?? 0) + 1;
      this.#refusal = REFUSED.test(Object(error).code) ? { error, count, at: clock.now() } : undefined;
      if (!this.#refusal) throw error;
      return undefined;
    } finally {
      this.#logins--;
      this.#loginAt = clock.now();
      this.#wakeAll();
    }
  }

  #wait({ clock }: Server, ms: number, signal: AbortSignal): Promise<Connection | undefined> {
    return new Promise((resolve) => {
      const end = (connection?: Connection) => {
        this.#waiting.delete(end);
        timer.cancel();
        signal.removeEventListener("abort", wake);
        resolve(connection);
      };
      // All of them, so that they keep their order.
      const wake = () => this.#wakeAll();
      const timer = clock.schedule(ms, wake);
      signal.addEventListener("abort", wake);
      this.#waiting.add(end);
    });
  }

  #wakeAll(): void {
    for (const wake of this.#waiting) wake();
  }
}
