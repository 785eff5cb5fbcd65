import { type Ask, type Result, type Session, type Sessions, withSession } from "../connections/sessions.js";
import { toPostgresError } from "../failures.js";
import type { Server } from "../server/server.js";
import { literal } from "../server/table.js";
import { CONFLICTS, LOCK, settingsOf } from "../statements.js";
import { borrowedPlans } from "./borrowed-plans.js";
import { preparation, type Query } from "./queries.js";
import type { StoreTables } from "./tables.js";

/** Errors of a connection that a restart, a timeout of the server or a proxy has closed. */
const CLOSED = /^(57P0[125]|ECONNRESET|EPIPE)|Connection terminated|not queryable|server conn crashed/;
/** `lock_not_available`. The transaction is rolled back. */
export const LOCK_TIMEOUT = "55P03";
/** More than the idle connections of a usual pool, which may all be closed. */
const MAX_RETRIES = 32;
/** Others cannot hold all strings, so one key would fail the batch of many. `SQL_ASCII` keeps the bytes as they are. */
const ENCODINGS = ["UTF8", "SQL_ASCII"];

/**
 * Runs a query as one transaction, and returns its result. Errors are DiscoveryErrors.
 *
 * @param isProof says whether the result of a repeated query proves that the interrupted one had no effect
 */
export type Transact = (signal: AbortSignal, query: Query, isProof?: (result: Result) => boolean) => Promise<Result>;

/** Checks the database before the first query, and creates missing tables unless the options forbid that. */
export function transactionsOn(sessions: Sessions, server: Server, tables: StoreTables): Transact {
  // At a stricter level, a statement would not see the transaction for which it has waited.
  const begin = `BEGIN ISOLATION LEVEL READ COMMITTED; ${settingsOf(server)}`;
  let isChecked = false;
  const isDirect = new WeakMap<object, boolean>();
  const plannedWrite = server.client && borrowedPlans(tables, `${begin} ${lockTimeoutOf(server, "LOCAL")}`);

  /** Only a connection of its own keeps settings and plans. A pooler gives its clients process ids that it makes up. */
  const prepare = async (ask: Ask, { client }: Session) => {
    const [result] = await ask("SELECT pg_backend_pid()::text AS id");
    const holds = result?.rows[0]?.id === String(client.processID);
    if (holds) await ask(`${settingsOf(server, "SESSION")} ${lockTimeoutOf(server, "SESSION")} ${preparation(tables)}`);
    isDirect.set(client, holds);
  };

  const check = async (ask: Ask) => {
    const results = await ask(`${begin} ${inspection(tables)}; COMMIT`);
    const rows = results.at(-2)?.rows ?? [];
    const encoding = String(rows[0]?.encoding);
    if (!ENCODINGS.includes(encoding)) throw new Error(`The encoding of the database is ${encoding}`);
    const hidden = rows.find(({ problem }) => problem === "hidden")?.name;
    if (hidden) {
      const error = new Error(`No row-level security policy allows all commands on ${hidden}`);
      throw toPostgresError(error, { ...server, table: { ...tables, sql: String(hidden) } });
    }
    const missing = rows.find(({ problem }) => problem === "missing")?.name;
    if (missing && !server.createTable) throw Object.assign(new Error(`${missing} does not exist`), { code: "42P01" });
    if (missing) await ask(`${begin} ${LOCK} ${tables.createSql} COMMIT`);
    isChecked = true;
  };

  return async (signal, { loneWrite, prepared, text, trailing }, isProof) => {
    let interruption: unknown;
    for (let retries = 0; ; retries++) {
      let isConnected = false;
      let result: Result;
      try {
        result = await withSession(sessions, server, signal, async (ask, session) => {
          isConnected = true;
          if (!isChecked) await check(ask);
          if (prepared !== undefined && server.client === undefined) {
            if (!isDirect.has(session.client)) await prepare(ask, session);
            if (isDirect.get(session.client)) return (await ask(prepared))[0] as Result;
          }
          const written = loneWrite === undefined ? undefined : await plannedWrite?.(ask, session, loneWrite);
          return written ?? ((await ask(`${begin} ${text}`)).at(-1 - trailing) as Result);
        });
      } catch (error) {
        const { code = "", message } = Object(error) as { code?: string; message?: string };
        const isClosed = isConnected && CLOSED.test(`${code} ${message}`);
        const isDropped = isChecked && code === "42P01";
        if (isClosed) interruption = error;
        if (isDropped) isChecked = false;
        if (retries < MAX_RETRIES && (isClosed || isDropped || CONFLICTS.includes(code))) continue;
        // The lock may be that of the interrupted query, whose outcome is unknown.
        throw toPostgresError(code === LOCK_TIMEOUT ? (interruption ?? error) : error, server);
      }
      if (interruption && isProof?.(result) === false) throw toPostgresError(interruption, server);
      return result;
    }
  };
}

/** A row that stays locked fails the statement early, so that there is time to repeat it without that row. */
export function lockTimeoutOf({ timeoutMs }: Server, scope: "LOCAL" | "SESSION"): string {
  return `SET ${scope} lock_timeout = ${Math.ceil(timeoutMs / 3)};`;
}

/** One row for each table. Row security without a policy would hide alarms, without an error. */
function inspection({ alarms, states }: StoreTables): string {
  const policy = `SELECT FROM pg_policy, unnest(polroles) AS role WHERE polrelid = to_regclass(name)
    AND polpermissive AND polcmd = '*' AND CASE role WHEN 0 THEN true ELSE pg_has_role(role, 'USAGE') END`;
  return `SELECT name, current_setting('server_encoding') AS encoding, CASE WHEN to_regclass(name) IS NULL THEN 'missing'
      WHEN row_security_active(to_regclass(name)) AND NOT EXISTS (${policy}) THEN 'hidden' END AS problem
    FROM unnest(ARRAY[${literal(states)}, ${literal(alarms)}]) AS name`;
}
