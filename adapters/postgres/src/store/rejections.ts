import { REJECTED } from "../failures.js";

/** Errors of the connection, the server or the transaction, which can also interrupt a trigger. */
const NOT_OF_DATA = /^(08|25|40|53|55P03|57|58)/;

type Fields = Partial<Record<"code" | "constraint" | "message" | "routine" | "where", string>>;

/**
 * If the server has rolled a statement back because of some of its records, returns an error that says so and quotes no
 * data. A trigger can raise any code, so the place of an error counts, too.
 */
export function rejectionOf(error: unknown): Error | undefined {
  const { code = "", constraint, message, routine, where } = Object(error) as Fields;
  const isRaised = routine === "exec_stmt_raise";
  const isOfFunction = where !== undefined && !NOT_OF_DATA.test(code);
  if (!(isRaised || isOfFunction || routine === "ExecWithCheckOptions" || REJECTED.test(code))) return undefined;
  // These have the data in their detail. Other messages quote it, such as that of a failed cast.
  if (!isRaised && !isOfFunction && /^(23|42|54)/.test(code))
    return Object.assign(new Error(message), { code, routine });
  const source = constraint ? ` by ${constraint}` : "";
  return Object.assign(new Error(`A record was rejected${source} with SQLSTATE ${code}`), { code });
}
