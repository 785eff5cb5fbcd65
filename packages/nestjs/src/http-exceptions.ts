import * as common from "@nestjs/common";
import { errorType, type WireType } from "@rollcall/cluster/actors";

/** `HttpException`, or a class that extends it. */
export type HttpExceptionClass = abstract new (...args: never[]) => common.HttpException;

export function isHttpExceptionClass(value: unknown): value is HttpExceptionClass {
  return (
    value === common.HttpException || (typeof value === "function" && value.prototype instanceof common.HttpException)
  );
}

export interface SentException {
  /** The names of its class and of the superclasses. The receiver takes the first one that it knows. */
  readonly classes: readonly string[];
  readonly fields: Record<string, unknown>;
}

/**
 * One wire type for all HTTP exceptions, so that a node also decodes those of classes that it does not know.
 * `RollcallModule` adds it to `settings.actors.types`. Add it yourself to other nodes, such as those of the testkit.
 *
 * @param own the classes of the application. Those of Nest are always known
 */
export function httpExceptionType(
  own: readonly HttpExceptionClass[] = [],
): WireType<common.HttpException, SentException> {
  const builtIn = Object.values<unknown>(common).filter(isHttpExceptionClass);
  const known = new Map([...builtIn, ...own].map((known) => [known.name, errorType(known)]));
  return {
    name: "nestjs.HttpException",
    class: common.HttpException,
    encode(exception) {
      const classes = classesOf(exception);
      const isOwn = classes.some((candidate) => own.includes(candidate));
      // The cause stays on this node, and `options` contains it. A field of an unknown class may be a connection.
      const sent = Object.entries(exception).filter(
        ([name, value]) => name !== "cause" && name !== "options" && (isOwn || isPlain(value)),
      );
      const { message, name } = exception;
      const [status, response] = [exception.getStatus(), asJson(exception.getResponse())];
      const fields = { ...Object.fromEntries(sent), message, name, response, status };
      return { classes: classes.map(({ name }) => name), fields };
    },
    decode({ classes, fields }) {
      const type = classes.map((name) => known.get(name)).find((type) => type !== undefined);
      if (type === undefined || !Number.isInteger(fields.status)) throw new Error("an HttpException is invalid");
      return type.decode(fields);
    },
  };
}

function classesOf(exception: common.HttpException): HttpExceptionClass[] {
  const classes: HttpExceptionClass[] = [];
  for (let at: unknown = exception.constructor; isHttpExceptionClass(at); at = Object.getPrototypeOf(at)) {
    classes.push(at);
  }
  return classes;
}

function isPlain(value: unknown): boolean {
  return value === null || ["string", "number", "boolean", "bigint"].includes(typeof value);
}

/** The response as an HTTP client would get it: without functions, and with the results of `toJSON`. */
function asJson(response: unknown): unknown {
  return typeof response === "object" ? JSON.parse(JSON.stringify(response)) : response;
}
