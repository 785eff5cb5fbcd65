import { exponentialBackoff } from "@rollcall/core";
import { isServerFull } from "../server/capacity.js";
import type { Server } from "../server/server.js";
import { Attempts } from "./attempts.js";
import { Sockets } from "./dial.js";
import { failover } from "./failover.js";
import type { Connection } from "./login.js";
import { Sender } from "./sender.js";
import { hangUp } from "./sessions.js";

/** An unused connection is closed after this time, before a firewall forgets it. */
const IDLE_MS = 10_000;
/** So many connections are opened without waiting, and kept while the server is full. */
const FEW = 2;
/** How long a request waits for a busy connection, or for a login in progress, before it opens a further connection. */
const PATIENCE_MS = { busy: 25, login: 250 };
/** The pause after a refused login. It stays short, because calls wait for a new password. */
const BACKOFF = exponentialBackoff({ initialMs: 50, factor: 2, maxMs: 1_000, jitter: 0 });

interface Refusal {
  readonly error: unknown;
  readonly count: number;
  readonly at: number;
}

type LogIn = (signal: AbortSignal) => Promise<Connection>;

/** A request that needs a connection. */
interface Taker {
  /** Ends the login that it has begun, while that is in progress. */
  login?: AbortController | undefined;
  /** What that login has failed with, unless it is a refusal. */
  failure?: unknown;
}

/** The connections to one server. Pools that share them keep their own limits, so that none can starve another. */
export class Connections {
  readonly sockets = new Sockets();
  readonly sender = new Sender();
  readonly open: ReturnType<typeof failover>;
  readonly #spare: number;
  readonly #all = new Set<Connection>();
  /** With the time of their last use. */
  readonly #idle = new Map<Connection, number>();
  /** The requests that wait, oldest first. Without a connection, they decide again. */
  readonly #waiting = new Map<Taker, (connection?: Connection) => void>();
  #takers = 0;
  readonly #logins = new Set<AbortController>();
  /** When the last login began or ended. */
  #loginAt = -Infinity;
  /** Set if the server has refused the last login. */
  #refusal: Refusal | undefined;

  /** @param spare how many logins go on without a request, and how many after their timeout */
  constructor(spare = FEW) {
    this.#spare = spare;
    this.open = failover(new Attempts(spare, (connection, now) => this.#add(connection, now)));
  }

  /** Takes the newest idle connection, so that the others stay idle and are closed. */
  takeIdle(): Connection | undefined {
    const kept = [...this.#idle.keys()].at(-1);
    if (!kept) return undefined;
    this.#idle.delete(kept);
    kept.socket.ref().setTimeout(0);
    return kept;
  }

  /**
   * Takes the first connection that becomes free or is opened. A login outlives its request, and serves the next one.
   *
   * @throws the server's refusal of a login, if there is no connection to wait for, or after the timeout
   */
  async take(server: Server, signal: AbortSignal, logIn: LogIn): Promise<Connection> {
    const { clock, connectTimeoutMs } = server;
    const since = clock.now();
    const earlier = this.#refusal;
    const taker: Taker = {};
    this.#takers++;
    try {
      for (;;) {
        signal.throwIfAborted();
        const idle = this.takeIdle();
        if (idle) return idle;
        if (taker.failure) throw taker.failure;
        const now = clock.now();
        const leftMs = since + connectTimeoutMs - now;
        const waitMs = Math.min(this.#nextLoginAt(server, since) - now, leftMs);
        if (!taker.login) {
          const isHopeless = this.#refusal !== earlier && this.#all.size + this.#logins.size === 0;
          if (this.#refusal && (isHopeless || leftMs <= 0)) throw this.#refusal.error;
          if (waitMs <= 0) void this.#logIn(server, logIn, taker);
        }
        const connection = await this.#wait(server, taker, waitMs, signal);
        if (connection) return connection;
      }
    } finally {
      this.#takers--;
      if (this.#logins.size > this.#takers + this.#spare) taker.login?.abort();
    }
  }

  release(connection: Connection, now: number): void {
    const [next] = this.#waiting.values();
    const isFull = this.#refusal && now < this.#refusal.at + IDLE_MS && isServerFull(this.#refusal.error);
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
    for (const login of this.#logins) login.abort(new Error("The adapter has been disposed"));
    this.closeIdle(Infinity);
    await cancelled;
    await this.sockets.destroy();
  }

  #nextLoginAt({ connectTimeoutMs, random }: Server, since: number): number {
    // Requests that have ended may have left a login for each one that waits.
    const patienceMs =
      this.#logins.size >= this.#takers ? Infinity : PATIENCE_MS[this.#logins.size > 0 ? "login" : "busy"];
    const patientUntil = Math.min(Math.max(since, this.#loginAt) + patienceMs, since + connectTimeoutMs / 4);
    const wantedAt = this.#all.size + this.#logins.size < FEW ? since : patientUntil;
    return this.#refusal ? Math.max(wantedAt, this.#loginAt + BACKOFF.delayMs(this.#refusal.count, random)) : wantedAt;
  }

  #add(opened: Connection, now: number, taker?: Taker): void {
    opened.client.on("error", () => this.#idle.has(opened) && this.close(opened));
    opened.socket.ref().on("timeout", () => this.close(opened));
    this.#all.add(opened);
    this.#refusal = undefined;
    const give = taker && this.#waiting.get(taker);
    if (give) give(opened);
    else this.release(opened, now);
  }

  async #logIn({ clock }: Server, logIn: LogIn, taker: Taker): Promise<void> {
    const login = new AbortController();
    taker.login = login;
    this.#logins.add(login);
    this.#loginAt = clock.now();
    try {
      this.#add(await logIn(login.signal), clock.now(), taker);
    } catch (error) {
      const { isOverdue, severity } = Object(error);
      // Only a server's response has a severity. A proxy that is full may close further connections without a response.
      const isRefused = severity !== undefined || (this.#all.size > 0 && !isOverdue && !login.signal.aborted);
      const count = (this.#refusal?.count ?? 0) + 1;
      this.#refusal = isRefused ? { error, count, at: clock.now() } : undefined;
      if (!this.#refusal) taker.failure = error;
    } finally {
      taker.login = undefined;
      this.#logins.delete(login);
      this.#loginAt = clock.now();
      this.#wakeAll();
    }
  }

  #wait({ clock }: Server, taker: Taker, ms: number, signal: AbortSignal): Promise<Connection | undefined> {
    return new Promise((resolve) => {
      const end = (connection?: Connection) => {
        this.#waiting.delete(taker);
        timer?.cancel();
        signal.removeEventListener("abort", wake);
        resolve(connection);
      };
      // All of them, so that they keep their order.
      const wake = () => this.#wakeAll();
      const timer = taker.login ? undefined : clock.schedule(ms, wake);
      signal.addEventListener("abort", wake);
      this.#waiting.set(taker, end);
    });
  }

  #wakeAll(): void {
    for (const wake of this.#waiting.values()) wake();
  }
}
