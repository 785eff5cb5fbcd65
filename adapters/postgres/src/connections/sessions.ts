import type { Socket } from "node:net";
import type { Clock } from "@rollcall/core";
import { scheduleTimeout } from "@rollcall/core/adapter";
import type { Client } from "pg";
import type { Request } from "./requests.js";
import { FlowRefusedError } from "./sender.js";

export type Row = Record<string, unknown>;

export interface Result {
  readonly rows: Row[];
  /** Of an `UPDATE`, the number of rows that it has changed. */
  readonly rowCount: number | null;
}

/** A connection that is lent. */
export interface Session {
  readonly client: Pick<Client, "off" | "on"> & { readonly processID?: number | null };
  /** Whether the application uses the connection at the same time. It is never closed. */
  readonly isShared?: boolean;
  /** Resolves with one result, or with one for each of several statements. */
  query(request: string | Request, use: Pick<AbortController, "signal">): Promise<unknown>;
  /** Gives the connection back for further use. */
  release(): void;
  /** Closes the connection. A statement that is still `running` is cancelled first. */
  discard(running: Promise<unknown> | undefined): void;
}

/** A pool of connections. */
export interface Sessions {
  /**
   * The uses in progress, which {@link endSessions} gives up.
   * Not a `Set`, whose outdated tables would carry ended requests into the old generation.
   */
  readonly uses: ((reason: unknown) => void)[];
  /** A connection that is free now, if the pool can tell. */
  takeIdle?(): Session | undefined;
  /** @param signal ends the wait for a connection */
  connect(signal: AbortSignal): Promise<Session>;
  /** Resolves when nothing that the adapter has opened is left. */
  end(): Promise<void>;
}

/** Runs statements with a timeout. Resolves with the result of each one, and for a request with one more for its commit. */
export type Ask = (request: string | Request) => Promise<Result[]>;

/** The use of a connection. After an error of `ask`, it either throws, or rolls the transaction back. */
export type Act<T> = (ask: Ask, session: Session) => Promise<T>;

/** The timeout for each response. */
export interface Timing {
  readonly clock: Clock;
  readonly timeoutMs: number;
}

/**
 * Lends a connection to a function. It is closed after an error, and when the signal aborts. A response after that is
 * ignored. A commit that is cancelled while it waits for a standby reports success with a warning, and fails here.
 */
export async function withSession<T>(
  sessions: Sessions,
  { clock, timeoutMs }: Timing,
  parent: AbortSignal,
  act: Act<T>,
): Promise<T> {
  parent.throwIfAborted();
  // Node.js creates the signal when it is first read. A use of an idle connection never needs it.
  const use = new AbortController();
  let isGivenUp = false;
  let lent: Session | undefined;
  let running: Promise<unknown> | undefined;
  let interrupt: ((reason: unknown) => void) | undefined;
  const discard = () => {
    const session = lent;
    lent = undefined;
    session?.discard(running);
  };
  const giveUp = (reason: unknown) => {
    isGivenUp = true;
    use.abort(reason);
    discard();
    interrupt?.(reason);
  };
  // The warning has only the general code 01000, as those of triggers do, and its message is translated.
  const onNotice = ({ routine }: { readonly routine?: string | undefined }) => {
    if (routine === "SyncRepWaitForLSN") interrupt?.(new Error("The wait for a synchronous standby was cancelled"));
  };
  const ask = (session: Session, request: string | Request) =>
    new Promise<Result[]>((resolve, reject) => {
      if (isGivenUp) throw use.signal.reason;
      running = session.query(request, use);
      const timer = scheduleTimeout(clock, timeoutMs, () => giveUp(timeoutOf(session)));
      const end = () => {
        running = interrupt = undefined;
        timer.cancel();
      };
      interrupt = (reason) => {
        end();
        reject(reason);
      };
      running.then((results) => {
        end();
        resolve(Array.isArray(results) ? results : [results as Result]);
      }, interrupt);
    });
  const borrow = async () => {
    const session = sessions.takeIdle?.() ?? (await sessions.connect(use.signal));
    if (isGivenUp) {
      session.release();
      throw use.signal.reason;
    }
    lent = session;
    // Queries have the error, too. Without a listener, it would end the process.
    session.client.on("error", discard);
    session.client.on("notice", onNotice);
    try {
      const result = await act((request) => ask(session, request), session);
      lent?.release();
      lent = undefined;
      return result;
    } finally {
      discard();
      session.client.off("error", discard);
      session.client.off("notice", onNotice);
    }
  };
  // The statement leaves first, so that the server works while the rest is set up.
  let result = borrow();
  const onAbort = () => giveUp(parent.reason);
  parent.addEventListener("abort", onAbort);
  sessions.uses.push(giveUp);
  try {
    for (; ; result = borrow()) {
      try {
        return await result;
      } catch (error) {
        if (!(error instanceof FlowRefusedError) || isGivenUp) throw error;
      }
    }
  } finally {
    sessions.uses.splice(sessions.uses.indexOf(giveUp), 1);
    parent.removeEventListener("abort", onAbort);
  }
}

/** The limit of Linux. Most process ids that a pooler makes up are above it. */
const MAX_PROCESS_ID = 2 ** 22;

export const seemsPooled = ({ processID }: Session["client"]): boolean => Number(processID) >>> 0 > MAX_PROCESS_ID;

/** A pooler that has no free session lets a statement wait, and does not say so. */
const timeoutOf = ({ client }: Session) =>
  new Error(`Statement timeout${seemsPooled(client) ? " behind a pooler" : ""}`);

/** Gives up what is still in progress, and closes what the adapter has opened. */
export function endSessions(sessions: Sessions): Promise<void> {
  for (const giveUp of sessions.uses) giveUp(new Error("The adapter has been disposed"));
  return sessions.end();
}

/** Closes a connection without waiting for the server to close its side, which could take for ever. */
export function hangUp(client: Client): void {
  void client.end();
  // Other drivers with the interface of `pg` have no such socket.
  (client.connection?.stream as Partial<Socket> | undefined)?.destroySoon?.();
}
