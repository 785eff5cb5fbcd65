import { hash } from "node:crypto";
import type { Request } from "../connections/requests.js";
import type { Ask, Result, Session } from "../connections/sessions.js";

/** `invalid_sql_statement_name` and `duplicate_prepared_statement`. Nothing was written. */
const NOT_AS_LEFT = ["26000", "42P05"];

/** Runs a request. @param statements those in its text whose plans are kept */
export type Planned = (
  ask: Ask,
  session: Session,
  request: Request,
  statements: readonly string[],
) => Promise<Result[]>;

interface Plan {
  readonly carrierName: string;
  /** Prepares the statements and the carrier. */
  readonly preparation: string;
  /** The text of the request, with `EXECUTE` instead of the statements. */
  readonly text: string;
  readonly isOneStatement: boolean;
}

interface DirectConnection {
  readonly prepared: Set<string>;
  /** Then one statement needs no `BEGIN`. If the default changes, a commit is still right, but may have to be repeated. */
  readonly readsCommitted: boolean;
}

/** Null for a connection that keeps no plans. Stores that share a pool also share its plans. */
const connections = new WeakMap<object, DirectConnection | null>();

/** Keeps the plans of requests on direct connections, because planning a small request takes longer than running it. */
export function keptPlans(): Planned {
  const plans = new Map<string, Plan>();

  return async (ask, { client }, request, statements) => {
    if (!connections.has(client)) connections.set(client, await inspect(ask, client));
    const connection = connections.get(client);
    if (!connection) return ask(request);
    const plan = plans.get(request.text) ?? planOf(request, statements);
    plans.set(request.text, plan);
    const { carrierName, isOneStatement, preparation, text } = plan;
    const begin = connection.readsCommitted && isOneStatement ? undefined : request.begin;
    const planned: Request = connection.prepared.has(carrierName)
      ? { ...request, begin, carrierName, text }
      : { ...request, text: `${preparation} ${text}` };
    connection.prepared.add(carrierName);
    try {
      return await ask(planned);
    } catch (error) {
      if (!NOT_AS_LEFT.includes(Object(error).code) || Object(error).where) throw error;
      // An application that has run `DISCARD ALL` may do so after each use, and the server logs each failure.
      connections.set(client, null);
      if (planned.begin) await ask("ROLLBACK");
      return ask(request);
    }
  };
}

async function inspect(ask: Ask, { processID }: Session["client"]): Promise<DirectConnection | null> {
  const [result] =
    await ask(`SELECT pg_backend_pid()::text AS id, current_setting('transaction_isolation') AS isolation,
    (SELECT string_agg(name, ',') FROM pg_prepared_statements WHERE starts_with(name, 'rollcall_')) AS names`);
  const { id, isolation, names } = result?.rows[0] ?? {};
  // A pooler gives its clients process ids that it makes up.
  if (id !== String(processID)) return null;
  return { prepared: new Set(String(names ?? "").split(",")), readsCommitted: isolation === "read committed" };
}

function planOf({ carrier, text }: Request, statements: readonly string[]): Plan {
  // Stores with other tables or options, and other versions of this package, may share a pool.
  const name = `rollcall_${hash("sha256", carrier + text).slice(0, 16)}`;
  return {
    carrierName: `${name}_${statements.length}`,
    preparation: [...statements, carrier].map((statement, at) => `PREPARE ${name}_${at} AS ${statement};`).join(" "),
    text: statements.reduce((all, statement, at) => all.replace(statement, `EXECUTE ${name}_${at}`), text),
    isOneStatement: statements[0] === text,
  };
}
