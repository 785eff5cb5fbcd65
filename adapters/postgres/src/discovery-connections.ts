import { type ConnectionShare, SharedConnections } from "@rollcall/core/adapter";
import { sessionsOf } from "./connections/borrowed.js";
import type { Connections } from "./connections/connections.js";
import type { Dialer } from "./connections/login.js";
import { sessionsTo } from "./connections/pool.js";
import { endSessions, type Sessions } from "./connections/sessions.js";
import { Listener } from "./notifications.js";
import type { CheckedOptions, PostgresDiscoveryOptions } from "./options.js";

/** With the listener, and one more for an announcement, a process has four. */
const SHARED_CONNECTIONS = 2;
/** A restart, an administrator, `idle_session_timeout` or a proxy has closed the connection. */
const CLOSED = /^(57P0[15]|ECONNRESET|EPIPE| Connection terminated| Client has encountered a connection error)/;

interface Pools {
  readonly requests: Sessions;
  readonly listening: Sessions;
  readonly listener: Listener;
  readonly backoffs: () => Dialer["backoffs"];
}

const sharing = new SharedConnections<Pools>({
  close: ({ listening, requests }) => Promise.all([...new Set([requests, listening])].map(endSessions)),
  wasClosed(error) {
    const { code = "", message } = Object(Object(error).cause);
    return CLOSED.test(`${code} ${message}`);
  },
});

/** How one discovery reaches its server. */
export interface DiscoveryConnections {
  readonly share: ConnectionShare<Pools>;
  /** For lookups and announcements. Ending them closes the share. */
  readonly sessions: Sessions;
  listener(): Listener;
}

/**
 * Discoveries share connections only if they have the same table, so that a lock on one table delays no lookup in another.
 *
 * @param ofBackend the connections of a backend, whose discovery shares none with other discoveries
 */
export function connectionsFor(
  given: PostgresDiscoveryOptions,
  server: CheckedOptions,
  ofBackend: Connections | undefined,
): DiscoveryConnections {
  const { channel, client, clock, connectTimeoutMs, name, password, table, timeoutMs } = server;
  const poolsOf = (backoffs: Pools["backoffs"], connect: () => Sessions): Pools => {
    const requests = client ? sessionsOf(client, server) : connect();
    const listening = client ? requests : sessionsTo(server, "discovery", Infinity, undefined, { backoffs });
    return { requests, listening, backoffs, listener: new Listener(listening, server, channel) };
  };
  // All logins with one password pause together, because a pooler can ban the address after ten refusals.
  const ownBackoffs = (): Dialer["backoffs"] => ofBackend?.backoffs ?? share.shared().backoffs();
  const own = poolsOf(ownBackoffs, () => sessionsTo(server, "discovery", 2, ofBackend, { backoffs: ownBackoffs }));
  const variables = Object.entries(process.env).filter(([variable]) => variable.startsWith("PG"));
  const login = [given.url, Object.fromEntries(variables), password, given.tls];
  const share = sharing.shareFor({
    name,
    client,
    key: [login, table.sql, timeoutMs, connectTimeoutMs, clock],
    own,
    create() {
      const pauses: Dialer["backoffs"] = new Map();
      const options = { backoffs: () => pauses, limit: SHARED_CONNECTIONS };
      return poolsOf(options.backoffs, () => sessionsTo(server, "discovery", Infinity, undefined, options));
    },
  });
  if (ofBackend) share.separate();
  return {
    share,
    sessions: {
      uses: [],
      takeIdle: () => share.current().requests.takeIdle?.(),
      connect: (signal) => share.current().requests.connect(signal),
      end: share.close,
    },
    listener: () => (ofBackend ? own : share.shared()).listener,
  };
}
