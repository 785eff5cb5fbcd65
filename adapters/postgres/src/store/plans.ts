import { hash } from "node:crypto";
import { commandOnPrimary, type Request, selectOnPrimary } from "../connections/requests.js";
import type { Ask, Result, Session } from "../connections/sessions.js";

/** `invalid_sql_statement_name` and `duplicate_prepared_statement`. Nothing was written. */
const NOT_AS_LEFT = ["26000", "42P05"];
/** Pgpool-II says this instead, and closes the connection. */
export const UNKNOWN_TO_PGPOOL = "unable to bind";

/** Runs a request. @param statements those in its text whose plans are kept */
export type Planned = (
  ask: Ask,
  session: Session,
  request: Request,
  statements: readonly string[],
) => Promise<Result[]>;

interface Plan {
  readonly carrierName: string;
  /** Prepares the statements. Pgpool-II binds only what a `Parse` has prepared, so the carrier is not among them. */
  readonly preparation: string;
  /** The text of the request, with `EXECUTE` instead of the statements. */
  readonly text: string;
}

/** The names that each connection has prepared, or null if it keeps no plans. Stores that share a pool share its plans. */
const connections = new WeakMap<object, Set<string> | null>();

/** Keeps the plans of requests on direct connections, because planning a small request takes longer than running it. */
export function keptPlans(): Planned {
  const plans = new Map<string, Plan>();
  let keepsPlans = true;

  return async (ask, { client }, request, statements) => {
    if (!connections.has(client)) {
      const found = await inspect(ask, client);
      // Another request on this connection may have prepared statements meanwhile.
      if (!connections.has(client)) connections.set(client, found);
    }
    const prepared = connections.get(client);
    if (!prepared || !keepsPlans) return ask(request);
    const plan = plans.get(request.text) ?? planOf(request, statements);
    plans.set(request.text, plan);
    const { carrierName, preparation, text } = plan;
    const isPrepared = prepared.has(carrierName);
    prepared.add(carrierName);
    try {
      return await ask({ ...request, carrierName, isPrepared, text: isPrepared ? text : `${preparation} ${text}` });
    } catch (error) {
      if (Object(error).message === UNKNOWN_TO_PGPOOL) keepsPlans = false;
      if (!NOT_AS_LEFT.includes(Object(error).code) || Object(error).where) throw error;
      // An application that has run `DISCARD ALL` may do so after each use, and the server logs each failure.
      connections.set(client, null);
      await ask(commandOnPrimary("ROLLBACK"));
      return ask(request);
    }
  };
}

async function inspect(ask: Ask, { processID }: Session["client"]): Promise<Set<string> | null> {
  const text = `SELECT pg_backend_pid()::text AS id,
    (SELECT string_agg(name, ',') FROM pg_prepared_statements WHERE starts_with(name, 'rollcall_')) AS names`;
  const [result] = await ask(selectOnPrimary(text));
  const { id, names } = result?.rows[0] ?? {};
  // A pooler that shares sessions gives its clients process ids that it makes up.
  if (id !== String(processID)) return null;
  return new Set(String(names ?? "").split(","));
}

function planOf({ carrier, text }: Request, statements: readonly string[]): Plan {
  // Stores with other tables or options, and other versions of this package, may share a pool.
  const name = `rollcall_${hash("sha256", carrier + text).slice(0, 16)}`;
  return {
    carrierName: `${name}_${statements.length}`,
    preparation: statements.map((statement, at) => `PREPARE ${name}_${at} AS ${statement};`).join(" "),
    text: statements.reduce((all, statement, at) => all.replace(statement, `EXECUTE ${name}_${at}`), text),
  };
}
