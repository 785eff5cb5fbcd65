import { hash } from "node:crypto";
import type { Request } from "../connections/requests.js";
import type { Ask, Result, Session } from "../connections/sessions.js";

/** `invalid_sql_statement_name` and `duplicate_prepared_statement`. Nothing was written. */
const NOT_AS_LEFT = ["26000", "42P05"];

/** Runs a request with one statement. */
export type Planned = (ask: Ask, session: Session, request: Request) => Promise<Result[]>;

/** Keeps the plans of requests on direct connections, because planning a small commit takes longer than running it. */
export function keptPlans(): Planned {
  const names = new Map<string, string>();
  /** Null for a connection that keeps none. */
  const plans = new WeakMap<object, Set<string> | null>();

  return async (ask, { client }, request) => {
    const { carrier, text } = request;
    const kept = plans.get(client);
    if (kept === null) return ask(request);
    // Stores with other tables or options, and other versions of this package, may share a pool.
    const name = names.get(text) ?? `rollcall_${hash("sha256", carrier + text).slice(0, 16)}`;
    names.set(text, name);
    const carrierName = `${name}_values`;
    let planned: Request = { ...request, carrierName, text: `EXECUTE ${name}` };
    if (!kept?.has(name)) {
      const [result] = await ask(`SELECT pg_backend_pid()::text AS id,
        (SELECT name FROM pg_prepared_statements WHERE name = '${name}') AS known`);
      // A pooler gives its clients process ids that it makes up.
      const isDirect = result?.rows[0]?.id === String(client.processID);
      plans.set(client, isDirect ? (kept ?? new Set<string>()).add(name) : null);
      if (!isDirect) return ask(request);
      if (!result?.rows[0]?.known) {
        planned = {
          ...request,
          text: `PREPARE ${name} AS ${text}; PREPARE ${carrierName} AS ${carrier}; ${planned.text}`,
        };
      }
    }
    try {
      return await ask(planned);
    } catch (error) {
      if (!NOT_AS_LEFT.includes(Object(error).code) || Object(error).where) throw error;
      // An application that has run `DISCARD ALL` may do so after each use, and the server logs each failure.
      plans.set(client, null);
      await ask("ROLLBACK");
      return ask(request);
    }
  };
}
