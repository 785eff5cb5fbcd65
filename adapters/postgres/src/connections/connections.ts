import { emitWarning, exponentialBackoff, idleTimeout } from "@rollcall/core/adapter";
import { isServerFull } from "../server/capacity.js";
import type { Server } from "../server/server.js";
import { Attempts } from "./attempts.js";
import { Sockets } from "./dial.js";
import { failover } from "./failover.js";
import type { Connection, Dialer } from "./login.js";
import { type Lane, Pipeline } from "./pipeline.js";
import { Sender } from "./sender.js";
import { hangUp } from "./sessions.js";

/** Four nodes leave room on a plan with 20 connections, and 20 nodes on a server with the default of 100. */
const DEFAULT_LIMIT = 4;
/** The lowest limit: one connection each for the subscription, for renewals, and for records. */
const LEAST_LIMIT = 3;
/** An unused connection is closed after this time, before a firewall forgets it. */
const IDLE_MS = 10_000;
/** So many connections are opened without waiting, and kept while the server is full. */
const FEW = 2;
/** How long a request waits for a busy connection, or for a login in progress, before it opens a further connection. */
const PATIENCE_MS = { busy: 25, login: 250 };
/** From this latency on, requests share a connection. Below it, a login or the wait for a free connection costs little. */
const DISTANT_MS = { atLimit: 25, belowLimit: 250 };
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
  readonly lane: Lane;
  /** Ends the login that it has begun, while that is in progress. */
  login?: AbortController | undefined;
  /** What that login has failed with, unless it is a refusal. */
  failure?: unknown;
}

/**
 * The connections to one server. No lane gets all of them, so one is always left for renewals. A connection counts from
 * the start of its login until it is closed, which includes the cancellation of its statement.
 */
export class Connections {
  readonly sockets = new Sockets();
  readonly backoffs: Dialer["backoffs"] = new Map();
  readonly #sender = new Sender();
  readonly open: ReturnType<typeof failover>;
  readonly #spare: number;
  readonly #idleMs: number;
  #limits: { readonly direct: number; readonly pooled: number };
  /** So many connections are left to other lanes. */
  #reserve = 0;
  readonly #all = new Set<Pipeline>();
  /** The idle connections, each with the time of its last use. */
  readonly #idle = new Map<Pipeline, number>();
  /** The waiting requests, oldest first. A request that is woken without a connection checks whether to open one. */
  readonly #waiting = new Map<Taker, (pipeline?: Pipeline) => void>();
  #takers = 0;
  readonly #logins = new Set<AbortController>();
  /** When the last login began or ended. */
  #loginAt = -Infinity;
  /** Set if the server has refused the last login. */
  #refusal: Refusal | undefined;

  /**
   * @param spare how many logins go on without a request, and how many after their timeout
   * @param ttlMs of the lease or registration that is renewed on these connections
   * @param limit the most connections without a pooler, if they have only one lane
   */
  constructor(spare = FEW, ttlMs?: number, limit = Infinity) {
    this.#limits = { direct: limit, pooled: Infinity };
    this.#idleMs = idleTimeout(IDLE_MS, ttlMs);
    this.#spare = spare;
    this.open = failover(new Attempts(spare, (connection, now) => this.#add(connection, now)));
  }

  /**
   * Applies `connection_limit`. The default does not apply behind a pooler, which limits the sessions itself.
   *
   * @param elsewhere so many connections are left for a subscription
   */
  limitTo({ destination, name }: Server, elsewhere: number): void {
    const limit = destination?.limit && Math.max(destination.limit, LEAST_LIMIT);
    if (limit !== destination?.limit) {
      const message = `${name}: connection_limit is raised to ${limit}, so that renewals do not wait for other requests. Set it to ${limit} or more.`;
      emitWarning(message, { code: "ROLLCALL_POSTGRES_LIMIT" });
    }
    this.#reserve = 1;
    this.#limits = { direct: (limit ?? DEFAULT_LIMIT) - elsewhere, pooled: (limit ?? Infinity) - elsewhere };
  }

  /** Takes an idle connection, or shares a busy one. Records spread out, and the other lanes stay together. */
  takeFree(lane: Lane, now: number): Pipeline | undefined {
    // The newest one, so that the others stay idle and are closed.
    const idle = this.#hasRoom(lane) ? [...this.#idle.keys()].at(-1) : undefined;
    const distantMs = this.#all.size < this.#limit && this.#hasRoom(lane) ? DISTANT_MS.belowLimit : DISTANT_MS.atLimit;
    const busy = [...this.#all].filter((each) => each.latencyMs >= distantMs && each.admits(lane, now));
    const taken =
      lane === "records" ? (idle ?? busy.sort((one, other) => one.users - other.users)[0]) : (busy[0] ?? idle);
    if (!taken) return undefined;
    if (this.#idle.delete(taken)) taken.connection.socket.ref().setTimeout(0);
    taken.lane ??= lane;
    taken.users++;
    return taken;
  }

  /** Opens a connection for later requests, if all are in use. */
  grow(server: Server, lane: Lane, logIn: LogIn): void {
    if (this.#idle.size + this.#logins.size > 0 || this.#refusal || this.#all.size >= this.#limit) return;
    void this.#logIn(server, logIn, { lane });
  }

  /**
   * Takes the first connection that becomes free or is opened. A login outlives its request, and serves the next one.
   *
   * @throws the server's refusal of a login, if there is no connection to wait for, or after the timeout
   */
  async take(server: Server, lane: Lane, signal: AbortSignal, logIn: LogIn): Promise<Pipeline> {
    const { clock, connectTimeoutMs } = server;
    const since = clock.now();
    const until = since + connectTimeoutMs * (server.destination?.hosts.length ?? 1);
    const earlier = this.#refusal;
    const taker: Taker = { lane };
    this.#takers++;
    try {
      for (;;) {
        signal.throwIfAborted();
        const now = clock.now();
        const free = this.takeFree(lane, now);
        if (free) return free;
        if (taker.failure) throw taker.failure;
        const leftMs = since + connectTimeoutMs - now;
        const mayLogIn = this.#hasRoom(lane) && this.#all.size + this.#logins.size < this.#limit;
        const waitMs = mayLogIn ? Math.min(this.#nextLoginAt(server, since) - now, leftMs) : until - now;
        if (!taker.login) {
          const isHopeless = this.#refusal !== earlier && this.#all.size + this.#logins.size === 0;
          if (this.#refusal && (isHopeless || leftMs <= 0)) throw this.#refusal.error;
          if (waitMs <= 0 && !mayLogIn) throw this.#timedOut();
          if (waitMs <= 0) void this.#logIn(server, logIn, taker);
        }
        const given = await this.#wait(server, taker, waitMs, signal);
        if (given) return given;
      }
    } finally {
      this.#takers--;
      if (this.#logins.size > this.#takers + this.#spare) taker.login?.abort();
    }
  }

  #timedOut(): Error {
    return new Error(this.#all.size > 0 ? "All connections stayed busy" : "Connection timeout");
  }

  /** Takes back a connection that has no user any more. */
  release(pipeline: Pipeline, now: number): void {
    const isFull = this.#refusal && now < this.#refusal.at + IDLE_MS && isServerFull(this.#refusal.error);
    // Keep only a few connections while the server is full, because another node may have none.
    if (this.#all.size > (isFull ? FEW : this.#limit)) return void this.close(pipeline);
    pipeline.lane = undefined;
    pipeline.connection.socket.unref().setTimeout(this.#idleMs);
    this.#idle.set(pipeline, now);
    this.serve(now);
  }

  /** Gives connections to the requests that wait. */
  serve(now: number): void {
    for (const [{ lane }, give] of this.#queue()) {
      const free = this.takeFree(lane, now);
      if (free) give(free);
    }
  }

  close(pipeline: Pipeline): void {
    this.#idle.delete(pipeline);
    this.#all.delete(pipeline);
    hangUp(pipeline.connection.client);
    this.#wakeAll();
  }

  /** Closes the idle connections that were not used after a time. */
  closeIdle(since: number): void {
    for (const [pipeline, usedAt] of this.#idle) if (usedAt <= since) this.close(pipeline);
  }

  /** @param cancelled resolves when no statement runs any more */
  async end(cancelled?: Promise<unknown>): Promise<void> {
    for (const login of this.#logins) login.abort(new Error("The adapter has been disposed"));
    this.closeIdle(Infinity);
    await cancelled;
    await this.sockets.destroy();
  }

  get #limit(): number {
    return [...this.#all].some(({ isDirect }) => isDirect === false) ? this.#limits.pooled : this.#limits.direct;
  }

  #hasRoom(lane: Lane): boolean {
    return [...this.#all].filter((each) => each.lane === lane).length < this.#limit - this.#reserve;
  }

  /** The requests that wait, with those for records last. */
  #queue() {
    return [...this.#waiting].sort(
      ([one], [other]) => Number(one.lane === "records") - Number(other.lane === "records"),
    );
  }

  #nextLoginAt({ connectTimeoutMs, random }: Server, since: number): number {
    // Wait as long as possible if each request already has a login in progress, perhaps left by an ended request.
    const patienceMs =
      this.#logins.size >= this.#takers ? Infinity : PATIENCE_MS[this.#logins.size > 0 ? "login" : "busy"];
    const patientUntil = Math.min(Math.max(since, this.#loginAt) + patienceMs, since + connectTimeoutMs / 4);
    const wantedAt = this.#all.size + this.#logins.size < FEW ? since : patientUntil;
    return this.#refusal ? Math.max(wantedAt, this.#loginAt + BACKOFF.delayMs(this.#refusal.count, random)) : wantedAt;
  }

  #add(connection: Connection, now: number): void {
    const opened = new Pipeline(connection, this.#sender);
    connection.client.on("error", () => this.#idle.has(opened) && this.close(opened));
    connection.socket.on("timeout", () => this.close(opened));
    this.#all.add(opened);
    this.#refusal = undefined;
    this.release(opened, now);
  }

  async #logIn({ clock }: Server, logIn: LogIn, taker: Taker): Promise<void> {
    const login = new AbortController();
    taker.login = login;
    this.#logins.add(login);
    this.#loginAt = clock.now();
    try {
      this.#add(await logIn(login.signal), clock.now());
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

  #wait({ clock }: Server, taker: Taker, ms: number, signal: AbortSignal): Promise<Pipeline | undefined> {
    return new Promise((resolve) => {
      const end = (pipeline?: Pipeline) => {
        this.#waiting.delete(taker);
        timer?.cancel();
        signal.removeEventListener("abort", wake);
        resolve(pipeline);
      };
      // Wake all waiting requests, not only this one, so that they queue again in the same order.
      const wake = () => this.#wakeAll();
      const timer = taker.login ? undefined : clock.schedule(ms, wake);
      signal.addEventListener("abort", wake);
      this.#waiting.set(taker, end);
    });
  }

  #wakeAll(): void {
    for (const [, wake] of this.#queue()) wake();
  }
}
