import type { Logger } from "@rollcall/membership";
import { isActorRef } from "../definition/reference.js";
import type { WireTypes } from "../definition/wire-types.js";
import { BUILT_IN_TYPES } from "./built-in-types.js";
import { isBinary } from "./special-values.js";

const { types } = process.getBuiltinModule("node:util");

/** By name, because objects of another realm keep these classes too. */
const KEPT: ReadonlySet<string> = new Set(["Object", ...BUILT_IN_TYPES.map(({ Class }) => Class.name)]);
/** A program can create classes without end. */
const MAX_WARNINGS = 256;

/** Returns a function that warns, once for each class, if an object loses its class on another node or in a store. */
export function warnOfLostClasses(registered: WireTypes, logger: Logger): (value: object) => void {
  const checked = new WeakSet<object>();
  const named = new Set<string>();
  return (value) => {
    const Class: unknown = value.constructor;
    if (typeof Class !== "function" || checked.has(Class)) return;
    checked.add(Class);
    const name = String(Class.name) || "(anonymous)";
    if (KEPT.has(name) || hasOwnForm(value) || registered.of(value) !== undefined) return;
    if (named.has(name) || named.size >= MAX_WARNINGS) return;
    named.add(name);
    const what = `an object of the class ${name} loses its class when it is stored or sent to another node`;
    const rest = "toJSON" in value ? ": only the result of its toJSON() arrives" : "";
    const type = `wireType({ name: "${name}", class: ${name}, encode, decode })`;
    const message = `${what}${rest}. Add ${type} to settings.actors.types on all nodes, or pass plain data`;
    // Not at once: a value is being encoded, and a logger that publishes would use the same buffer.
    void Promise.resolve().then(() => logger.warn({ class: name }, message));
  };
}

function hasOwnForm(value: object): boolean {
  if (value instanceof Error || types.isNativeError(value)) return true;
  return Array.isArray(value) || isBinary(value) || isActorRef(value) || types.isBoxedPrimitive(value);
}
