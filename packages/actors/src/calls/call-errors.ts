import { describeThrown } from "@rollcall/core";
import {
  ACTOR_ERROR_CODES,
  ActorError,
  type ActorErrorCode,
  type ActorErrorDetails,
  isActorError,
  notBegun,
  Refusal,
  unwritten,
} from "../actor-error.js";
import type { ActorId } from "../definition/reference.js";
import type { WireTypes } from "../definition/wire-types.js";
import { plainFields } from "./error-fields.js";

/** What an error says about its call. */
export interface CallDetails {
  readonly to: ActorId;
  readonly method: string;
}

/** Maximum length of an error's name and code, in characters. */
const MAX_NAME = 200;
/** Length of an encoded error that has only a code and a message. */
const BASICS = 2;

export function shutDown(call?: CallDetails): ActorError {
  const message = "The system is shutting down, or has shut down.";
  return new ActorError("SHUT_DOWN", message, { actor: call?.to.toString(), method: call?.method });
}

export function nodeDown({ method, to }: CallDetails): ActorError {
  const message = `${to.node} has left the cluster. ${method} had been sent, so the actor may have handled it.`;
  return new ActorError("NODE_DOWN", message, { actor: to.toString(), method });
}

/** Like {@link nodeDown}, for a call that was never written to a connection. */
export function nodeDownBefore({ method, to }: CallDetails): ActorError {
  const message = `${to.node} has left the cluster. ${method} had not been sent, so it was not handled.`;
  return unwritten(new ActorError("NODE_DOWN", message, { actor: to.toString(), method }));
}

/** For a call that a leaving node did not handle, and will not. */
export function nodeLeft({ method, to }: CallDetails): ActorError {
  const message = `${to.node} is leaving the cluster and has not handled ${method}.`;
  return notBegun(new ActorError("SHUT_DOWN", message, { actor: to.toString(), method }));
}

export function unknownActor({ method, to }: CallDetails): ActorError {
  const message = `No actor named ${to.name} runs on ${to.node}: it has stopped, or never existed.`;
  return new Refusal("UNKNOWN_ACTOR", message, { actor: to.toString(), method });
}

/** Adds the actor and the method to the error of a call that could not be sent. */
export function unsent(error: unknown, { method, to }: CallDetails): unknown {
  if (!isActorError(error)) return error;
  const message = `${method} of ${to} was not called. ${error.message}`;
  return notBegun(new ActorError(error.code, message, { actor: to.toString(), method, cause: error.cause }));
}

export function unsentResult(error: unknown, method: string): ActorError {
  const { code, message } = error as ActorError;
  return new Refusal(code, `The result of ${method} was not sent. ${message}`, { method });
}

/** Encodes an error: `[error]` if its class is registered, otherwise a code, the message and further details. */
export function toFailure(thrown: unknown, types: WireTypes, exposeStacks: boolean): unknown[] {
  if (thrown instanceof Refusal) return [thrown.code, thrown.message];
  if (typeof thrown === "object" && thrown !== null && types.of(thrown) !== undefined) return [thrown];
  const described = toRemoteError(thrown, exposeStacks);
  try {
    if (typeof thrown !== "object" || thrown === null || described.length === BASICS) return described;
    return [...described, plainFields(thrown), registrable(thrown)];
  } catch {
    // A proxy. The caller still gets the name and the message.
    return described;
  }
}

/** The name of an error's class, unless it is one of JavaScript or Rollcall. */
function registrable(thrown: object): string | undefined {
  const name: unknown = thrown instanceof Error && !isActorError(thrown) ? thrown.constructor.name : undefined;
  return typeof name === "string" && name !== "" && !(name in globalThis) ? name.slice(0, MAX_NAME) : undefined;
}

/** The error that the caller gets for a refusal of the actor's node. */
export function refused(code: ActorErrorCode, message: string, details: ActorErrorDetails): ActorError {
  const error = new ActorError(code, message, details);
  return code === "SHUT_DOWN" || code === "UNDECODABLE" ? notBegun(error) : error;
}

/** Encodes the text of an error that cannot be sent as an object. Never throws. */
export function toRemoteError(thrown: unknown, exposeStacks: boolean): unknown[] {
  const basics = ["REMOTE_ERROR" satisfies ActorErrorCode, describeThrown(thrown)];
  const text = (value: unknown) => (typeof value === "string" ? value.slice(0, MAX_NAME) : undefined);
  try {
    const { code, name, stack } = Object(thrown) as Readonly<Record<string, unknown>>;
    const ownCode = typeof code === "number" ? code : text(code);
    return [...basics, text(name) ?? "Error", exposeStacks ? stack : undefined, ownCode];
  } catch {
    return basics;
  }
}

/** Decodes the error for the caller. */
export function fromFailure(failure: unknown, call: CallDetails): unknown {
  if (!Array.isArray(failure) || failure.length === 0) return undecodable("the failure has an invalid format", call);
  if (failure.length === 1) return failure[0];
  const [code, message, name, stack, own, fields, className] = failure as unknown[];
  if (typeof code !== "string" || !Object.hasOwn(ACTOR_ERROR_CODES, code) || typeof message !== "string") {
    return undecodable("the failure is of an unknown kind", call);
  }
  const details = { actor: call.to.toString(), method: call.method };
  if (code !== "REMOTE_ERROR") return refused(code as ActorErrorCode, message, details);
  const hasFields = typeof fields === "object" && fields !== null && Object.keys(fields).length > 0;
  const remote = {
    name: typeof name === "string" ? name : "Error",
    message,
    stack: typeof stack === "string" ? stack : undefined,
    code: typeof own === "string" || typeof own === "number" ? own : undefined,
    ...(hasFields && { fields: fields as Record<string, unknown> }),
  };
  const more = remote.code === undefined || message.includes(String(remote.code)) ? "" : ` (${remote.code})`;
  const remedy =
    typeof className === "string"
      ? ` (to catch it as ${className}, add errorType(${className}) to settings.actors.types on all nodes)`
      : "";
  const text = `${call.method} failed: ${remote.name}: ${message}${more}${remedy}`;
  return new ActorError(code, text, { ...details, remote });
}

export function undecodable(why: string, { method, to }: CallDetails): ActorError {
  const message = `The answer to ${method} cannot be decoded: ${why}.`;
  return new ActorError("UNDECODABLE", message, { actor: to.toString(), method });
}
