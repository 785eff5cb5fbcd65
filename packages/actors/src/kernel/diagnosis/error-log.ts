import { excerpt } from "@rollcall/core/internal";
import type { ActorRuntimeContext } from "../definition/actor-runtime-context.js";
import type { WireTypes } from "../definition/wire-types.js";
import { isActorError, Refusal } from "../errors/actor-error.js";
import { entityOf, titleOf } from "../errors/actor-title.js";
import { framesOf } from "../errors/caller-stack.js";
import { registrableName, registrationOf } from "../errors/error-registration.js";
import { isExpectedError } from "./expected-error.js";

/** The classes with which JavaScript and Node.js report a bug. By name, because Jest runs programs in another realm. */
const BUGS = /^(Type|Reference|Range|Syntax|URI|Eval|Assertion)Error$/;
const THREW = "a method of an actor threw an error";
const CALLBACK_THREW = "a callback of an actor threw an error";
/** The pause between two lines about the same kind of error, in milliseconds. */
const PAUSE_MS = 60_000;
/** Maximum number of kinds that are remembered. The oldest is dropped first. */
const MAX_KINDS = 1_000;
/** A kind ends with the first frame of the stack, and a line of the error's message can look like a frame. */
const MAX_KIND_LENGTH = 1_000;

/** The method that has thrown. */
interface Thrower {
  readonly actor: string;
  readonly actorClass: string;
  readonly method: string;
}

/**
 * Logs the errors that methods throw, because their stacks do not leave this node.
 *
 * This includes generators and the receivers of sends. Likely bugs and failed system calls have the level `error`.
 * Aborts and the errors of inner calls have `info`, and other errors have `warn`. Each kind of error is logged once a
 * minute for each method of a class, and the field `repeated` counts the errors that were left out.
 */
export class ErrorLog {
  readonly #node: Pick<ActorRuntimeContext, "clock" | "logger">;
  readonly #types: WireTypes;
  readonly #kinds = new Map<string, { readonly loggedAt: number; repeated: number }>();
  /** A program can throw one error object several times, such as the rejection of a promise that it keeps. */
  readonly #seen = new WeakSet<object>();

  constructor(node: Pick<ActorRuntimeContext, "clock" | "logger">, types: WireTypes) {
    this.#node = node;
    this.#types = types;
  }

  /** Never throws. */
  note(thrower: Thrower, thrown: unknown): void {
    try {
      this.#note(thrower, thrown);
    } catch {
      // A proxy that cannot be read has no stack to log. Its caller is told.
    }
  }

  /** Logs the error of a timer or a listener, also an expected one, because no caller gets it. Never throws. */
  noteUncaught({ actor, actorClass, method: callback }: Thrower, err: unknown): void {
    const details = { ...(entityOf(actor) ?? { actor: titleOf(actor) }), callback };
    try {
      const stack = framesOf(Object(err));
      const repeated = this.#count(`${actorClass} ${callback} ${Object(err).constructor?.name} ${stack[0]}`);
      if (repeated === undefined) return;
      this.#node.logger.error({ ...details, err, stack, ...(repeated > 0 && { repeated }) }, CALLBACK_THREW);
    } catch {
      // The callback has thrown a proxy that cannot be read.
      this.#node.logger.error(details, CALLBACK_THREW);
    }
  }

  #note({ actor, actorClass, method }: Thrower, err: unknown): void {
    const error = Object(err);
    if (err instanceof Refusal || this.#seen.has(error) || isExpectedError(err)) return;
    // The node on which the error arose has logged it.
    if (isActorError(err) && err.code === "REMOTE_ERROR") return;
    this.#seen.add(error);
    const errorClass = String(error.constructor?.name);
    const isBug = BUGS.test(errorClass) || typeof error.syscall === "string";
    const registered = this.#types.of(error);
    // `errorType(Error)` covers all errors, but does not say that the program expects a TypeError.
    if (registered !== undefined && (!isBug || registered.class !== Error)) return;
    const stack = framesOf(error);
    const repeated = this.#count(`${actorClass} ${method} ${errorClass} ${stack[0]}`);
    if (repeated === undefined) return;
    const details = {
      ...(entityOf(actor) ?? { actor: titleOf(actor) }),
      method,
      err,
      stack,
      ...(repeated > 0 && { repeated }),
    };
    if (isBug) this.#node.logger.error(details, "a method of an actor threw an unexpected error");
    else if (isActorError(err) || error.name === "AbortError") this.#node.logger.info(details, THREW);
    else this.#node.logger.warn(details, `${THREW}. If that is intended, ${cureFor(error)}`);
  }

  /** @returns the number of errors of this kind that were left out since its last line; undefined if no line is due */
  #count(description: string): number | undefined {
    const kind = excerpt(description, MAX_KIND_LENGTH);
    const now = this.#node.clock.now();
    const last = this.#kinds.get(kind);
    if (last !== undefined && now - last.loggedAt < PAUSE_MS) {
      last.repeated++;
      return undefined;
    }
    this.#kinds.set(kind, { loggedAt: now, repeated: 0 });
    if (this.#kinds.size > MAX_KINDS) this.#kinds.delete(this.#kinds.keys().next().value as string);
    return last?.repeated ?? 0;
  }
}

/** The field alone would end the warning, and hide that `instanceof` fails for the caller. */
function cureFor(error: object): string {
  const field = "give the error the field expected: true";
  const name = error instanceof Error ? registrableName(error) : undefined;
  if (name === undefined) return field;
  return `${field}. Callers catch a REMOTE_ERROR and no ${name}, unless you add ${registrationOf(error, name)} to settings.actors.types`;
}
