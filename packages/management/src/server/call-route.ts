import { isActorError } from "@rollcall/cluster/actors";
import { actorsOf, operatedTypes } from "@rollcall/cluster/internal";
import { describeThrown, enumerate, excerpt } from "@rollcall/core/internal";
import { ManagementError, type ManagementErrorCode } from "../management-error.js";
import type { CallReport } from "../reports.js";
import { type Route, type RouteContext, readBody } from "./route.js";

const CODES: Readonly<Record<string, ManagementErrorCode>> = { TIMED_OUT: "NO_ANSWER", NODE_DOWN: "NODE_DOWN" };

export const CALL_ROUTE: Route = {
  method: "POST",
  path: "/entity/call",
  answers: 'calls { "type", "key", "method", "arguments" }, if the option callable names the method',
  access: "change",
  async run(context, request, note) {
    const body = await readBody(request, { type: "wallet", key: "ada", method: "add", arguments: [500] });
    const { type, key, method, arguments: args = [] } = body;
    if (typeof type !== "string" || typeof key !== "string" || typeof method !== "string" || !Array.isArray(args)) {
      const wanted = "type, key and method as strings, and arguments as an array";
      throw new ManagementError("INVALID_REQUEST", `The request needs ${wanted}.`);
    }
    // Without the arguments, which can contain secrets.
    note({ type, key, method });
    const call = findCallable(context, type, method);
    const result = await call(key, args).catch((error: unknown) => {
      const code = (isActorError(error) && CODES[error.code]) || "ENTITY_FAILED";
      throw new ManagementError(code, describeThrown(error));
    });
    return { report: { type, key, method } satisfies CallReport, verbatim: asJson(result) };
  },
};

/** @throws ManagementError `NOT_CALLABLE` or `UNKNOWN_TYPE` */
function findCallable({ options: { callable }, system }: RouteContext, type: string, method: string) {
  const name = excerpt(`${type}.${method}`);
  if (!Object.hasOwn(callable, type) || !callable[type]?.includes(method)) {
    const allowed = Object.entries(callable).flatMap(([each, methods]) => methods.map((one) => `${each}.${one}`));
    const listed = `The option callable of the management names ${enumerate(allowed, 20) || "no method"}`;
    throw new ManagementError("NOT_CALLABLE", `The program does not allow calls of ${name}. ${listed}.`);
  }
  const known = operatedTypes(actorsOf(system)).get(type);
  if (known === undefined) {
    throw new ManagementError("UNKNOWN_TYPE", `This node neither hosts ${type} nor has a proxy for it.`);
  }
  const call = known.methods?.get(method);
  if (call !== undefined) return call;
  throw new ManagementError("NOT_CALLABLE", `${name} is not a distributed method, or it returns a stream.`);
}

/** The call has succeeded, so a result that JSON cannot express must not look like a failure. */
function asJson(result: unknown): Pick<CallReport, "result" | "problem"> {
  try {
    return JSON.parse(JSON.stringify({ result }, plain));
  } catch (error) {
    return { problem: `The call has succeeded, but its result is not JSON: ${describeThrown(error)}` };
  }
}

function plain(_: string, value: unknown): unknown {
  if (value instanceof Map || value instanceof Set || value instanceof Uint8Array) return [...value];
  const isOddNumber = typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value));
  return isOddNumber || value instanceof RegExp || value instanceof Error ? String(value) : value;
}
