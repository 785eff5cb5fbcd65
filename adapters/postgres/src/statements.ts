import { type Ask, type Row, type Sessions, withSession } from "./connections/sessions.js";
import { toPostgresError } from "./failures.js";
import type { Server } from "./server/server.js";
import { literal, quoted } from "./server/table.js";

/** The commands, with their letters in `pg_policy`. */
const LETTERS = { SELECT: "r", INSERT: "a", UPDATE: "w", DELETE: "d" };

/** `CREATE TABLE IF NOT EXISTS` fails if two sessions run it at the same time. */
export const LOCK = "SELECT pg_advisory_xact_lock(hashtext('@rollcall/postgres'));";

/** `serialization_failure` under a stricter default isolation level, and `deadlock_detected`. Both are rolled back. */
export const CONFLICTS = ["40001", "40P01"];
const MAX_RETRIES = 8;

/** Runs a statement whose first parameter is the service. Returns the rows. */
export type Run = (signal: AbortSignal, text: string, ...values: unknown[]) => Promise<Row[]>;

/** Creates the table if it is missing, unless the options forbid that. Errors are DiscoveryErrors. */
export function statementsOn(sessions: Sessions, server: Server): Run {
  const { service, table, createTable } = server;
  const settings = settingsOf(server);
  const attempt = <T>(signal: AbortSignal, act: (ask: Ask) => Promise<T>, retries = MAX_RETRIES): Promise<T> =>
    withSession(sessions, server, signal, act).catch((error) => {
      if (retries === 0 || !CONFLICTS.includes(error?.code)) throw error;
      return attempt(signal, act, retries - 1);
    });
  return (signal, text, ...values) => {
    const run = async (ask: Ask) => {
      const probe = `SELECT 1 WHERE row_security_active(${literal(table.sql)}::text);`;
      const results = await ask(`${settings} ${probe} ${withValues(text, [service, ...values])}`);
      const [secured = [], rows = []] = results.slice(-2).map((result) => result.rows);
      if (secured.length > 0 && rows.length === 0) {
        await checkPolicies(async (check) => (await ask(`${settings} ${check}`)).at(-1)?.rows ?? [], server, text);
      }
      return rows;
    };
    return attempt(signal, run)
      .catch(async (error) => {
        if (!createTable || error?.code !== "42P01") throw error;
        await attempt(signal, (ask) => ask(`${settings} ${LOCK} ${table.createSql}`));
        return attempt(signal, run);
      })
      .catch((error) => {
        throw toPostgresError(error, server);
      });
  };
}

/** They last for the transaction of one message, so they work through poolers and do not affect the application. */
export function settingsOf(
  { timeoutMs, table, destination, client }: Server,
  scope: "LOCAL" | "SESSION" = "LOCAL",
): string {
  // A single client may be inside a transaction of the application, whose commit has to stay as safe as it is.
  const isShared = client !== undefined && !("totalCount" in client);
  const first = destination?.schema && literal(`${quoted(destination.schema)},`);
  return [
    // Ends the statement even if the process has crashed, or a proxy drops the request to cancel.
    `SET ${scope} statement_timeout = ${Math.ceil(timeoutMs)};`,
    // A row that a failover loses is written again, so discovery need not wait for a standby.
    table.isListing && !isShared ? "SET LOCAL synchronous_commit = local;" : "",
    // The rest of the path stays, so that all nodes use a table that exists there.
    first ? `SELECT set_config('search_path', ${first} || current_setting('search_path'), ${scope === "LOCAL"});` : "",
  ].join(" ");
}

/** A message with several statements cannot have parameters. Quoted names and strings stay as they are. */
function withValues(text: string, values: readonly unknown[]): string {
  return text.replace(/"[^"]*"|'[^']*'|\$(\d+)/g, (all, number) => (number ? literal(values[number - 1]) : all));
}

/**
 * Row security hides rows without an error. So this applies the policies of the user to a sample row of the service.
 *
 * @param text the statement that has found no rows
 * @throws Error if they do not let one of its commands through
 */
async function checkPolicies(
  ask: (text: string) => Promise<Row[]>,
  { service, table }: Server,
  text: string,
): Promise<void> {
  const words = text.replace(/"[^"]*"/g, "").split(/\W+/);
  const commands = Object.entries(LETTERS).filter(([command]) => command === "SELECT" || words.includes(command));
  const policies = await ask(`SELECT polcmd::text AS letter, polpermissive::text AS permissive,
      pg_get_expr(polqual, polrelid) AS "using", pg_get_expr(polwithcheck, polrelid) AS "check",
      EXISTS (SELECT FROM pg_depend JOIN pg_attribute ON (attrelid, attnum) = (refobjid, refobjsubid)
        WHERE (classid, objid, refobjid) = ('pg_policy'::regclass, policy.oid, polrelid)
        AND attname <> 'service')::text AS by_row
    FROM pg_policy AS policy WHERE polrelid = ${literal(table.sql)}::regclass
    AND EXISTS (SELECT FROM unnest(polroles) AS role WHERE CASE role WHEN 0 THEN true ELSE pg_has_role(role, 'USAGE') END)`);
  // The sample says nothing about a policy for other columns. An empty listing needs proof; a write gets none.
  const needsProof = table.isListing && commands.length === 1;
  const refusals = commands.map(([command, letter]) => {
    const conditions = (permissive: string) =>
      policies
        .filter((policy) => [letter, "*"].includes(policy.letter as string) && policy.permissive === permissive)
        .flatMap(({ using, check, by_row }) => {
          const condition = letter === "a" ? (check ?? using) : using;
          return condition === null ? [] : by_row === "true" && !needsProof ? "true" : `(${condition})`;
        });
    const allowed = [`(${["false", ...conditions("true")].join(" OR ")})`, ...conditions("false")].join(" AND ");
    return `CASE WHEN ${allowed} THEN NULL ELSE '${command}' END`;
  });
  const sample = `json_build_object('service', ${literal(service)}::text, 'expires_at', now() + interval '1 second')`;
  const [{ refused } = {}] = await ask(`SELECT concat_ws(', ', ${refusals.join(", ")}) AS refused
    FROM json_populate_record(NULL::${table.sql}, ${sample}) AS ${table.alias}`);
  if (refused) throw new Error(`No row-level security policy allows ${refused} on the rows of this service`);
}
