import { conflatingChannel } from "@rollcall/core";
import { selectOnPrimary } from "./connections/requests.js";
import { type Ask, type Session, type Sessions, type Timing, withSession } from "./connections/sessions.js";
import { quoted } from "./server/table.js";

export interface Subject {
  readonly channel: string;
  /** Notifications with another payload are ignored. */
  readonly payload: string;
}

/** The subscriptions on each client of the application, which goes on listening until the last one has ended. */
const listeners = new WeakMap<object, Set<Subject>>();

/**
 * Yields when the server has begun to send notifications, and after each one. Ends without an item if there is a pooler
 * such as PgBouncer, because it may run each statement on another connection, or if the server is a standby.
 */
export function notifications(
  sessions: Sessions,
  timing: Timing,
  { channel, payload }: Subject,
  signal: AbortSignal,
): AsyncIterable<unknown> {
  const { promise: over, resolve: end } = Promise.withResolvers<void>();
  const hints = conflatingChannel<unknown>(() => false, end);
  signal.addEventListener("abort", hints.close, { once: true });

  const listen = async (ask: Ask, session: Session) => {
    const { client } = session;
    const [result] = await ask(selectOnPrimary("SELECT pg_backend_pid()::text AS pid WHERE NOT pg_is_in_recovery()"));
    // Poolers give their clients process ids of their own.
    if (!client.processID || Number(result?.rows[0]?.pid) !== client.processID) return;
    const onNotification = (sent: { readonly channel: string; readonly payload?: string | undefined }) => {
      if (sent.channel === channel && sent.payload === payload) hints.push(undefined);
    };
    client.on("notification", onNotification);
    client.on("error", hints.fail);
    const leave = session.isShared ? share(session, { channel, payload }) : undefined;
    try {
      await ask(`LISTEN ${quoted(channel)}`);
      hints.push(undefined);
      await over;
    } finally {
      client.off("notification", onNotification);
      client.off("error", hints.fail);
      leave?.();
    }
  };
  withSession(sessions, timing, signal, listen).then(hints.end, hints.fail);
  return hints;
}

/** Counts a subscription on the client of the application. Returns the function that ends it. */
function share(session: Session, subject: Subject): () => void {
  const subjects = listeners.getOrInsertComputed(session.client, () => new Set());
  subjects.add(subject);
  return () => {
    subjects.delete(subject);
    if ([...subjects].some(({ channel }) => channel === subject.channel)) return;
    // It fails if the client is closed, which has the same effect.
    session.query(`UNLISTEN ${quoted(subject.channel)}`, new AbortController()).catch(() => {});
  };
}
