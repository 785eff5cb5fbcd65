/**
 * Sends a transaction with values in one round trip. A first statement takes the values as parameters, and keeps them in
 * settings that end with the transaction. One message with all other statements follows, and they read those settings.
 *
 * Statements with parameters of their own would lock rows before the message that commits has arrived. The server has no
 * timeout for that wait, so a client that stops in the middle of a request would keep its locks.
 */
import type { Client, Connection, QueryConfig } from "pg";
import { literal } from "../server/table.js";

/** One transaction. */
export interface Request {
  /** A `BEGIN` with options. Without it, the request joins a transaction that is open. */
  readonly begin?: string | undefined;
  /** From {@link carrierOf}. */
  readonly carrier: string;
  /** The name under which the connection has prepared `carrier`. */
  readonly carrierName?: string | undefined;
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
  return `SELECT WHERE num_nulls(${[...settings, ...values].join(", ")}) > 0`;
}

/** What this file uses of the class `Query` of `pg`. */
interface Query {
  submit(connection: Connection): void;
  handleCommandComplete(message: unknown, connection: Connection): void;
  handleError(error: Error, connection: Connection): void;
  query_timeout?: number | undefined;
}
type QueryClass = new (text: string, callback: (error: unknown, results: unknown) => void) => Query;

/**
 * Resolves with one result, or with several. The last one of a request is that of its `COMMIT`, or stands in for it.
 *
 * @param timeoutMs replaces `query_timeout` of the client
 */
export function send(client: Pick<Client, "query">, request: string | Request, timeoutMs?: number): Promise<unknown> {
  // `pg` copies options slowly.
  const plain = (text: string, values?: string[]) =>
    timeoutMs || values ? client.query({ text, values, query_timeout: timeoutMs } as QueryConfig) : client.query(text);
  if (typeof request === "string") return plain(request);
  const { begin, carrier, carrierName } = request;
  const values = request.values.map(String);
  // The class of this client, because in pipeline mode it refuses others.
  const Query: QueryClass | undefined = Reflect.get(client.constructor, "Query");
  if (!Query || !Reflect.get(client, "connection")?.parse) {
    // `pg-native` has no access to the protocol.
    return plain(begin ?? "BEGIN")
      .then(() => plain(carrier, values))
      .then(() => plain(`${request.text}; COMMIT`));
  }
  // After other statements, PostgreSQL 18 commits a message by itself only if that has at least two.
  const text = `${request.text}; ${begin ? "COMMIT" : "RESET rollcall.p1"}`;
  return new Promise((resolve, reject) => {
    const query = new Query(text, (error, results) => (error ? reject(error) : resolve(results)));
    const { handleCommandComplete, handleError } = Query.prototype as Query;
    let leading = begin ? 2 : 1;
    // V8 creates the function of `query.submit = () => {}` in the old generation, where its garbage keeps the values alive.
    const overrides: Query = {
      query_timeout: timeoutMs,
      submit(connection) {
        const execute = (statement: string, name: string | undefined, values: string[]) => {
          if (!name) connection.parse({ name: "", text: statement, types: [] }, false);
          connection.bind({ statement: name ?? "", values }, false);
          connection.execute({}, false);
        };
        connection.stream.cork?.();
        if (begin) execute(begin, undefined, []);
        execute(carrier, carrierName, values);
        connection.query(text);
        connection.stream.uncork?.();
      },
      handleCommandComplete(message, connection) {
        if (leading > 0) leading--;
        else handleCommandComplete.call(query, message, connection);
      },
      handleError(error, connection) {
        // After an error in a leading statement, the server ignores all messages up to a `Sync`.
        if (leading > 0 && "severity" in error) connection.sync();
        handleError.call(query, error, connection);
      },
    };
    client.query(Object.assign(query, overrides));
  });
}
