import { checkOptionNames, checkValues, describeValue, type OptionRules, optionRule } from "@rollcall/core/internal";
import { ActorError, type AnyActor, type MethodsOf } from "../../kernel/index.js";

/**
 * Options for `system.pool`.
 *
 * `withOptions`, streams and context work as with any reference. The timeout of a call covers all its attempts, and
 * `isSafeToRepeat` is true only if no attempt can have been handled. A stream stays with the actor that opened it. You
 * cannot store a pool, or pass it to `watchTermination`.
 */
export interface PoolOptions<Actor extends AnyActor = AnyActor> {
  /** Uses other zones only if the actors in `settings.node.zone` are missing, failing or overloaded. Default `false`. */
  readonly preferZone?: boolean | undefined;
  /**
   * Calls with the same value go to the same actor while it is available, whatever its load.
   *
   * All nodes choose the same actor, even if it is ejected, and a waiting call does not move to an idle actor. A new
   * actor takes over a share of the values, and the values of a lost actor are spread over the others. With
   * `preferZone`, each zone has its own actor for a value. References are cheap, so create one for each call.
   */
  readonly affinity?: string | number | undefined;
  /**
   * The methods that may run more than once for one call, or `true` for all. If the node of the actor goes down or
   * becomes unreachable, such a call is repeated on another actor, at most twice. Default: none.
   */
  readonly idempotent?: boolean | readonly MethodsOf<Actor>[] | undefined;
}

const RULES: OptionRules<PoolOptions> = {
  preferZone: optionRule.flag,
  affinity: { what: "a string or a number", holds: (value) => typeof value === "string" || Number.isFinite(value) },
  idempotent: {
    what: "true, false or an array of method names",
    holds: (value) =>
      typeof value === "boolean" || (Array.isArray(value) && value.every((name) => typeof name === "string")),
  },
};
const NAMES = Object.keys(RULES);

/** @throws ActorError `INVALID_OPTION` */
export function checkPoolOptions(options: PoolOptions): void {
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    throw invalid(`The options of pool must be an object, but are ${describeValue(options)}.`);
  }
  checkOptionNames("pool", options, NAMES, invalid);
  checkValues(options, RULES, (name, what, shown) => invalid(`pool: ${name} must be ${what}, but is ${shown}.`));
}

function invalid(message: string): ActorError {
  return new ActorError("INVALID_OPTION", message);
}
