import { isDiscoveryError } from "@rollcall/core";
import { shuffled } from "@rollcall/core/adapter";
import type { Host, Role } from "../url/destination.js";
import type { Attempts } from "./attempts.js";
import { type Connection, type Dialer, logIn } from "./login.js";
import { selectOnPrimary } from "./requests.js";
import { hangUp } from "./sessions.js";

/** For so long, a host that gave no response is tried last. A lease has no time to wait for it again and again. */
const AVOIDED_MS = 30_000;

const IS_READ_ONLY = "current_setting('transaction_read_only')::boolean";
const CONDITIONS: Record<Exclude<Role, "any">, string> = {
  "read-write": `NOT ${IS_READ_ONLY}`,
  "read-only": IS_READ_ONLY,
  primary: "NOT pg_is_in_recovery()",
  standby: "pg_is_in_recovery()",
  "prefer-standby": "pg_is_in_recovery()",
};

type Failure = Error & { code?: string; severity?: string };

/** Returns a function that connects to the first host that admits it and has the role in `target_session_attrs`. */
export function failover(attempts: Attempts): (dialer: Dialer, signal: AbortSignal) => Promise<Connection> {
  const avoidedUntil = new Map<Host, number>();
  return async (dialer, signal) => {
    const { clock, random } = dialer.server;
    const { hosts, isShuffled, role } = dialer.destination;
    const now = clock.now();
    const rank = (host: Host) => Math.max(now, avoidedUntil.get(host) ?? now);
    const order = (isShuffled ? shuffled(hosts, random) : hosts).toSorted((one, other) => rank(one) - rank(other));
    const failures = new Map<Host, Failure>();
    for (const wanted of role === "prefer-standby" ? ([role, "any"] as const) : [role]) {
      for (const host of order) {
        if (rank(host) > now && failures.has(host)) continue;
        const connect = (limit: AbortSignal) => connectAs(wanted, dialer, host, limit);
        try {
          const connection = await attempts.run(dialer, host.address, signal, connect);
          avoidedUntil.delete(host);
          return connection;
        } catch (thrown) {
          const error = thrown as Error & { code?: string; isOverdue?: boolean };
          if (error.isOverdue) avoidedUntil.set(host, clock.now() + AVOIDED_MS);
          // A DiscoveryError is about this process: its files, or its function for the password.
          if (signal.aborted || isDiscoveryError(error)) throw error;
          failures.set(host, error);
        }
      }
    }
    throw combined(failures);
  };
}

async function connectAs(role: Role, dialer: Dialer, host: Host, signal: AbortSignal): Promise<Connection> {
  const connection = await logIn(dialer, host, signal);
  try {
    if (
      role === "any" ||
      (await connection.client.query(selectOnPrimary(`SELECT WHERE ${CONDITIONS[role]}`))).rowCount
    ) {
      return connection;
    }
    throw new Error(`The server does not match target_session_attrs=${role}`);
  } catch (error) {
    hangUp(connection.client);
    throw error;
  }
}

/** One error for the failures of all hosts. */
function combined(failures: ReadonlyMap<Host, Failure>): unknown {
  const errors = [...failures.values()];
  if (errors.length === 1) return errors[0];
  const message = [...failures].map(([{ address }, { message, code }]) => `${address}: ${message || code}`).join("; ");
  // The code of a server that has responded says more than that of the network.
  const telling = errors.find(({ severity }) => severity) ?? errors.find(({ code = "E" }) => !/^E[A-Z]*$/.test(code));
  return Object.assign(new Error(message), { code: telling?.code, severity: telling?.severity });
}
