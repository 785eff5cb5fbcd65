/**
 * A transaction with values, for one round trip. A first statement takes the values as parameters, and keeps them in
 * settings that end with the transaction. One message with all other statements follows, and they read those settings.
 *
 * Statements with parameters of their own would lock rows before the message that commits has arrived. The server has no
 * timeout for that wait, so a client that stops in the middle of a request would keep its locks.
 */
import { literal } from "../server/table.js";

/** One transaction. */
export interface Request {
  /** A `BEGIN` with options. On the single client of an application, a request joins a transaction that is open. */
  readonly begin?: string | undefined;
  /** Whether the user of the connection has begun a transaction, which the request joins and leaves open. */
  readonly joins?: boolean;
  /** From {@link carrierOf}. */
  readonly carrier: string;
  /** The name under which the connection keeps `carrier`. */
  readonly carrierName?: string | undefined;
  /** Whether the connection has `carrierName` already. If `BEGIN` fails, `text` then runs with empty values, and must change nothing. */
  readonly isPrepared?: boolean;
  readonly values: readonly (string | number)[];
  /** Statements without `BEGIN` and `COMMIT`. They read the values with {@link value}. */
  readonly text: string;
}

/** An expression of the type text: the value with this number, from 1. */
export const value = (number: number): string => `current_setting('rollcall.p${number}')`;

/** An expression that changes a setting for this transaction. So it works through poolers, and does not affect the application. */
export const setting = (name: string, to: string | number): string => `set_config('${name}', ${literal(to)}, true)`;

/** The first statement of a request, which returns no rows. */
export function carrierOf(settings: readonly string[], { length }: Request["values"]): string {
  const values = Array.from({ length }, (_, at) => `set_config('rollcall.p${at + 1}', $${at + 1}, true)`);
  return selectOnPrimary(`SELECT WHERE num_nulls(${[...settings, ...values].join(", ")}) > 0`);
}

/** A statement without effect at the start and the end of a request. */
export const NOTHING = "RESET rollcall.p1";

/**
 * Keeps Pgpool-II from sending a command such as `BEGIN` to a standby, too, where the transaction would never end. Only the
 * primary gets a message with several statements.
 */
export const commandOnPrimary = (command: string): string => `${command}; ${NOTHING}`;

/** Keeps a pooler from sending a `SELECT` without `FROM` to a standby. It locks nothing, so a standby accepts it. */
export const selectOnPrimary = (select: string): string => `${select} FOR SHARE`;
