/** Which entry of `settings.actors.types` would let an error keep its class and its fields on another node. */
import { isActorError } from "./actor-error.js";

/** Maximum length of the name of a class in a message, in characters. */
const MAX_NAME = 200;
/** The fields that the constructor of an error sets. */
const STANDARD_FIELDS: ReadonlySet<string> = new Set(["name", "message", "stack", "cause"]);

/** The names of the own fields that hold a value, beyond those of every error. Runs no getter. */
export function furtherFields(error: object): string[] {
  return Object.getOwnPropertyNames(error).filter((name) => {
    const { value } = Object.getOwnPropertyDescriptor(error, name) ?? {};
    const isStandard = STANDARD_FIELDS.has(name) || (name === "errors" && error instanceof AggregateError);
    return !isStandard && value !== undefined && typeof value !== "function";
  });
}

/** The name of the error's class. Undefined for the classes of JavaScript and Rollcall, which no program should register. */
export function registrableName(error: object): string | undefined {
  // The error itself may have a field called `constructor`.
  const name: unknown = Object.getPrototypeOf(error)?.constructor?.name;
  if (typeof name !== "string" || name === "" || name.length > MAX_NAME) return undefined;
  return name in globalThis || isActorError(error) ? undefined : name;
}

/** `errorType` sends only enumerable fields. So it cannot restore an error that hides some, as those of zod 4 do. */
export function registrationOf(error: object, className: string): string {
  const isEnumerable = (name: string) => Object.prototype.propertyIsEnumerable.call(error, name);
  return furtherFields(error).every(isEnumerable) ? `errorType(${className})` : wireTypeOf(className);
}

export function wireTypeOf(className: string): string {
  return `wireType({ name: "${className}", class: ${className}, encode, decode })`;
}
