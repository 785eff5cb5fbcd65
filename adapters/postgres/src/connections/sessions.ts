import type { Socket } from "node:net";
import type { Clock } from "@rollcall/core";
import type { Client } from "pg";

export type Row = Record<string, unknown>;

/** A connection that is lent. */
export interface Session {
  readonly client: Pick<Client, "off" | "on"> & { readonly processID?: number | null };
  /** Whether the application uses the connection at the same time. It is never closed. */
  readonly isShared?: boolean;
  /** Resolves with one result, or with one for each of several statements. */
  query(text: string, signal: AbortSignal): Promise<unknown>;
  /** Gives the connection back for further use. */
  release(): void;
  /** Closes the connection. A statement that is still `running` is cancelled first. */
  discard(running: Promise<unknown> | undefined): void;
}

/** A pool of connections. */
export interface Sessions {
  /** The uses in progress, which {@link endSessions} aborts. */
  readonly uses: Set<AbortController>;
  /** @param signal ends an attempt to connect */
  connect(signal: AbortSignal): Promise<Session>;
  /** Resolves when nothing that the adapter has opened is left. */
  end(): Promise<void>;
}

/** Runs statements with a timeout. Resolves with the rows of each one. */
export type Ask = (text: string) => Promise<Row[][]>;

/** The timeout for each response. */
export interface Timing {
  readonly clock: Clock;
  readonly timeoutMs: number;
}

/**
 * Lends a connection to a function. It is closed after an error, and when the signal aborts. A response after that is
 * ignored: a commit that is cancelled while it waits for a standby reports success, but has not been replicated.
 */
export async function withSession<T>(
  sessions: Sessions,
  timing: Timing,
  parent: AbortSignal,
  act: (ask: Ask, session: Session) => Promise<T>,
): Promise<T> {
  parent.throwIfAborted();
  const use = new AbortController();
  const abort = () => use.abort(parent.reason);
  parent.addEventListener("abort", abort);
  sessions.uses.add(use);
  try {
    return await borrow(await sessions.connect(use.signal), timing, use.signal, act);
  } finally {
    sessions.uses.delete(use);
    parent.removeEventListener("abort", abort);
  }
}

/** Gives up what is still in progress, and closes what the adapter has opened. */
export function endSessions(sessions: Sessions): Promise<void> {
  for (const use of sessions.uses) use.abort(new Error("The adapter has been disposed"));
  return sessions.end();
}

async function borrow<T>(
  session: Session,
  { clock, timeoutMs }: Timing,
  signal: AbortSignal,
  act: (ask: Ask, session: Session) => Promise<T>,
): Promise<T> {
  if (signal.aborted) session.release();
  signal.throwIfAborted();
  let isLent = true;
  let running: Promise<unknown> | undefined;
  const discard = () => {
    if (isLent) session.discard(running);
    isLent = false;
  };
  const ask: Ask = (text) =>
    limited(clock, timeoutMs, signal, "Statement timeout", async (limit) => {
      running = session.query(text, limit);
      const results = await running.finally(() => {
        running = undefined;
      });
      return [results as { rows: Row[] }].flat().map(({ rows }) => rows);
    });
  // Queries have the error, too. Without a listener, it would end the process.
  session.client.on("error", discard);
  signal.addEventListener("abort", discard);
  try {
    const result = await act(ask, session);
    if (isLent) session.release();
    isLent = false;
    return result;
  } finally {
    discard();
    signal.removeEventListener("abort", discard);
    session.client.off("error", discard);
  }
}

/**
 * Rejects with `message` after a timeout, or with the reason of `parent`. Only then does the signal of `act` abort.
 *
 * @param onLate gets a result that comes after that
 */
export function limited<T>(
  clock: Clock,
  timeoutMs: number,
  parent: AbortSignal,
  message: string,
  act: (signal: AbortSignal) => Promise<T>,
  onLate?: (result: T) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    parent.throwIfAborted();
    const limit = new AbortController();
    const fail = (reason: unknown) => {
      finish();
      reject(reason);
    };
    const giveUp = (reason: unknown) => {
      fail(reason);
      limit.abort(reason);
    };
    const onAbort = () => giveUp(parent.reason);
    const timer = clock.schedule(timeoutMs, () => giveUp(new Error(message)));
    const finish = () => {
      timer.cancel();
      parent.removeEventListener("abort", onAbort);
    };
    parent.addEventListener("abort", onAbort);
    act(limit.signal).then((result) => {
      finish();
      if (limit.signal.aborted) onLate?.(result);
      else resolve(result);
    }, fail);
  });
}

/** Closes a connection without waiting for the server to close its side, which could take for ever. */
export function hangUp(client: Client): void {
  void client.end();
  // Other drivers with the interface of `pg` have no such socket.
  (client.connection?.stream as Partial<Socket> | undefined)?.destroySoon?.();
}
