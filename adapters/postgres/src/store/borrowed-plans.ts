import { hash } from "node:crypto";
import type { Ask, Result, Session } from "../connections/sessions.js";
import { BY_INDEX, DURABLE, loneWriteOf } from "./queries.js";
import type { StoreTables } from "./tables.js";

/** `invalid_sql_statement_name` and `duplicate_prepared_statement`. Nothing was written. */
const NOT_AS_LEFT = ["26000", "42P05"];

/** Runs a lone write with its values. Resolves with undefined if the connection keeps no plan, and nothing was written. */
export type PlannedWrite = (ask: Ask, session: Session, values: string) => Promise<Result | undefined>;

/**
 * Keeps the plan of a lone write on the connections of the application's pool. Planning costs several times as much as the
 * settings, so those stay local to each transaction.
 *
 * @param begin begins a transaction and sets its timeouts
 */
export function borrowedPlans(tables: StoreTables, begin: string): PlannedWrite {
  const statement = loneWriteOf(tables);
  // Stores with other tables, and other versions of this package, may share the pool.
  const name = `rollcall_${hash("sha256", statement).slice(0, 16)}`;
  // A plan that was made for an empty table must not scan it when it has grown.
  const settings = `${begin} ${DURABLE} ${BY_INDEX}`;
  const keepsPlan = new WeakMap<object, boolean>();

  return async (ask, { client }, values) => {
    let preparation = "";
    if (!keepsPlan.has(client)) {
      const [result] = await ask(`SELECT pg_backend_pid()::text AS id,
        (SELECT name FROM pg_prepared_statements WHERE name = '${name}') AS known`);
      // A pooler gives its clients process ids that it makes up.
      keepsPlan.set(client, result?.rows[0]?.id === String(client.processID));
      if (!result?.rows[0]?.known) preparation = `PREPARE ${name} ${statement};`;
    }
    if (!keepsPlan.get(client)) return undefined;
    try {
      return (await ask(`${settings} ${preparation} EXECUTE ${name} (${values}); COMMIT`)).at(-2);
    } catch (error) {
      if (!NOT_AS_LEFT.includes(Object(error).code)) throw error;
      // An application that has run `DISCARD ALL` may do so after each use, and the server logs each failure.
      keepsPlan.set(client, false);
      await ask("ROLLBACK");
      return undefined;
    }
  };
}
