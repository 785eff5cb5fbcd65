/**
 * Sends a request in one round trip: `BEGIN` as a simple query, the carrier as an extended query with its `Sync`, and the
 * text with `COMMIT` as a simple query. A client need not wait for `ReadyForQuery` if it copes with an earlier failure:
 * https://www.postgresql.org/docs/current/protocol-flow.html
 *
 * PgBouncer in statement mode closes a connection whose transaction is open after a response. So it gets the request
 * without a `Sync`, which makes one response. PostgreSQL accepts that, but Pgpool-II and PgCat do not.
 */
import type { Client, Connection, CustomTypesConfig, QueryConfig } from "pg";
import { commandOnPrimary, NOTHING, type Request } from "./requests.js";
import { type Exchange, Responses } from "./responses.js";

/** What this file uses of the class `Query` of `pg`. */
interface Query {
  /** If it returns an error, `pg` fails the query and goes on with the next one. */
  submit(connection: Connection): unknown;
  handleCommandComplete(message: unknown, connection: Connection): void;
  handleError(error: Error, connection: Connection): void;
  query_timeout?: number | undefined;
}
type QueryClass = new (config: QueryConfig, callback: (error: unknown, results: unknown) => void) => Query;
type Queryable = Pick<Client, "query">;

/** PgBouncer has no code for it. */
export const STATEMENT_MODE = /not allowed in statement pooling mode|long transactions not allowed/i;
/** Fails outside a transaction block. So if `BEGIN` has failed, the text does not run without its settings. */
const GUARD = "SAVEPOINT rollcall; RELEASE rollcall; ";

/**
 * The parsers for all queries of the adapter, which leave each value as the string that the server has sent. The
 * application may have replaced those of `pg`, for the whole process or for its pool. `pg-native` ignores the parsers
 * of a query, so statements also cast their columns to text.
 */
const UNPARSED: CustomTypesConfig = { getTypeParser: () => String };

/**
 * To add a comment, OpenTelemetry replaces a query with a copy that lacks its methods, unless the query has a name. For
 * `pg`, the empty name is the same as none.
 */
const unnamed = (text: string): QueryConfig => ({ name: "", text, types: UNPARSED });

/** The text has not run, because of a pooler or of another request. The request will work on another connection. */
export class FlowRefusedError extends Error {}

/** Nothing was sent, because the application had a transaction open when it was the request's turn. */
export class InTransactionError extends Error {}

/** Sends requests on the connections to one server. */
export class Sender {
  readonly #isShared: boolean;
  /** Whether a transaction may be open after a response. Until that is known, the text waits for the carrier. */
  #maySync: boolean | undefined;

  /** @param shared for a connection that the application uses at the same time */
  constructor(shared?: { readonly maySync: boolean }) {
    this.#isShared = shared !== undefined;
    this.#maySync = shared?.maySync;
  }

  /**
   * Resolves with one result, or with several. The last one of a request is that of its `COMMIT`, or stands in for it.
   * After an error, a connection that is not shared may be in a failed transaction.
   *
   * @param timeoutMs replaces `query_timeout` of the client
   * @param staysOut whether a request fails with {@link InTransactionError} instead of joining a transaction. That needs
   *   a client that sends each query only at its turn
   */
  send(client: Queryable, request: string | Request, timeoutMs?: number, staysOut = false): Promise<unknown> {
    const plain = (text: string, values?: string[]) =>
      client.query({ text, values, types: UNPARSED, query_timeout: timeoutMs } as QueryConfig);
    if (typeof request === "string") return plain(request);
    // The class of this client, because in pipeline mode it refuses others.
    const Query: QueryClass | undefined = Reflect.get(client.constructor, "Query");
    const connection: Connection | undefined = Reflect.get(client, "connection");
    if (!Query || !connection?.parse) {
      // `pg-native` has no access to the protocol.
      const carry = () => plain(request.carrier, request.values.map(String));
      if (request.joins) return carry().then(() => plain(textOf(request, undefined)));
      return plain(commandOnPrimary(request.begin ?? "BEGIN"))
        .then(carry)
        .then(() => plain(`${request.text}; COMMIT`));
    }
    const submit = () => this.#submit(client, Query, request, timeoutMs, staysOut);
    // In pipeline mode, a response to the last user of a pool's connection may be under way.
    const isBusy = !this.#isShared && Reflect.get(client, "pipeline") && !Reflect.get(client, "readyForQuery");
    return isBusy ? plain("SELECT").then(submit) : submit();
  }

  /** As `send`, but does not wait for the requests in flight. Only for a direct connection of the adapter. */
  sendBehind(client: Client, request: string | Request): Promise<unknown> {
    const { connection } = client;
    if (Reflect.get(client, "readyForQuery") || connection.stream.destroyed) return this.send(client, request);
    const Query: QueryClass = Reflect.get(client.constructor, "Query");
    const responses = Responses.of(connection);
    const exchange =
      typeof request === "string" ? void connection.query(request) : this.#write(connection, request, false);
    return new Promise((resolve, reject) => {
      const query = new Query(unnamed(""), (error, results) => (error ? reject(error) : resolve(results)));
      const submit = () => exchange && responses.expect(exchange);
      responses.followers.push(() => client.query(Object.assign(query, { submit })));
    });
  }

  #submit(
    client: Queryable,
    Query: QueryClass,
    request: Request,
    timeoutMs: number | undefined,
    staysOut: boolean,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const waits = this.#maySync === undefined;
      const query = new Query(unnamed(request.text), (error, results) => {
        if (!error) return resolve(results);
        const { message, where } = Object(error);
        if (where || !STATEMENT_MODE.test(message)) return reject(error);
        this.#maySync = false;
        reject(waits ? new FlowRefusedError(message) : error);
      });
      query.query_timeout = timeoutMs;
      // V8 creates the function of `query.submit = () => {}` in the old generation, where its garbage keeps the values alive.
      const overrides: Partial<Query> =
        this.#maySync === false
          ? withoutSync(query, request)
          : { submit: (connection) => Responses.of(connection).expect(this.#write(connection, request, waits)) };
      client.query(Object.assign(query, overrides, staysOut && outsideTransaction(overrides)));
    });
  }

  #write(connection: Connection, request: Request, waits: boolean): Exchange {
    const responses = Responses.of(connection);
    const joins = request.joins || (this.#isShared && responses.status !== "I");
    const begin = joins ? undefined : (request.begin ?? "BEGIN");
    const guard = joins || request.isPrepared ? "" : GUARD;
    const text = guard + textOf(request, begin);
    /** The responses that are still to come before that to the text. */
    let earlier = begin ? 2 : 1;
    const exchange: Exchange = {
      leading: 1 + (begin ? 2 : 0) + (guard ? 2 : 0),
      continues: (status, hasFailed) => {
        if (--earlier < 0) {
          const rollsBack = earlier === -1 && status !== "I" && this.#isShared && !joins;
          if (rollsBack) connection.query(commandOnPrimary("ROLLBACK"));
          return rollsBack;
        }
        if (!waits || earlier > 0) return true;
        if (hasFailed) return false;
        this.#maySync ??= true;
        connection.query(text);
        return true;
      },
    };
    connection.stream.cork?.();
    if (begin) connection.query(commandOnPrimary(begin));
    writeCarrier(connection, request);
    connection.sync();
    if (!waits) connection.query(text);
    connection.stream.uncork?.();
    return exchange;
  }
}

function outsideTransaction({ submit }: Partial<Query>): Pick<Query, "submit"> {
  return {
    submit: (connection) => (Responses.of(connection).status === "I" ? submit?.(connection) : new InTransactionError()),
  };
}

function withoutSync(query: Query, request: Request): Query {
  const { handleCommandComplete, handleError } = query;
  let leading = request.begin ? 2 : 1;
  return {
    submit(connection) {
      connection.stream.cork?.();
      if (request.begin) {
        connection.parse({ name: "", text: request.begin, types: [] }, false);
        connection.bind({}, false);
        connection.execute({}, false);
      }
      writeCarrier(connection, request);
      connection.query(textOf(request, request.begin));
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
}

function writeCarrier(connection: Connection, { carrier, carrierName = "", isPrepared, values }: Request): void {
  if (!isPrepared) connection.parse({ name: carrierName, text: carrier, types: [] }, false);
  connection.bind({ statement: carrierName, values: values.map(String) }, false);
  connection.execute({}, false);
}

/** It has at least two statements. Only then does Pgpool-II choose the primary, and PostgreSQL 18 commit without a `Sync`. */
function textOf({ text }: Request, begin: string | undefined): string {
  return `${text}; ${begin ? "COMMIT" : NOTHING}`;
}
