import { ActorError, type StandardSchema } from "@rollcall/cluster/extension";
import { invalidInput } from "@rollcall/cluster/internal";
import { checkOptionNames, checkValues, describeValue, type OptionRule, optionRule } from "@rollcall/core/internal";

export interface TopicOptions<T> {
  /**
   * A Standard Schema, such as those of zod, valibot and arktype. Checks values when they are published, and again when
   * they are received, because another node may run another version of the program. Default: no checks.
   *
   * A received value that does not match is reported as a gap.
   */
  readonly schema?: StandardSchema<T> | undefined;
  /**
   * Whether a new subscriber gets the last value first. Set it on all nodes. Default false.
   *
   * Each node that has opened the name keeps the value until `release()`. If several nodes publish, the latest value
   * wins, even if their clocks differ. Of two values within about one network delay, all nodes keep the same one.
   */
  readonly keepLast?: boolean | undefined;
  /**
   * Says that a name such as `orders.*` is meant as it is written. Without this option, subscribing to such a name logs
   * a warning that points to `topicPattern()`. Default false.
   */
  readonly literal?: boolean | undefined;
}

export const signalRule: OptionRule = Object.freeze({
  what: "an AbortSignal",
  holds: (value: unknown) => typeof Object(value).addEventListener === "function",
});

/** Patterns and presence travel on topics with these prefixes, so no topic of a program may have one. */
export const PATTERN_PREFIX = "$pattern:";
export const PRESENCE_PREFIX = "$presence:";

const MAX_NAME_LENGTH = 200;
const RULES = Object.freeze({
  keepLast: optionRule.flag,
  literal: optionRule.flag,
  schema: {
    what: "a Standard Schema, such as one of zod, valibot or arktype",
    holds: (value: unknown) => typeof (value as StandardSchema)["~standard"]?.validate === "function",
  },
});

/** @throws ActorError `INVALID_OPTION` */
export function checkTopic(name: string, options: TopicOptions<never>): void {
  checkTopicName(name);
  checkOptions("topic()", options, RULES);
}

/** @throws ActorError `INVALID_OPTION` */
export function checkTopicName(name: string): void {
  checkName("topic", name);
  const prefix = [PATTERN_PREFIX, PRESENCE_PREFIX].find((each) => name.startsWith(each));
  if (prefix === undefined) return;
  throw invalidInput(
    `${describeValue(name)} is not a valid topic: Rollcall uses the prefix ${prefix} for its own topics.`,
  );
}

/** @throws ActorError `INVALID_OPTION` */
export function checkPattern(pattern: string, options: object): void {
  checkName("pattern", pattern);
  if (!pattern.endsWith("*") || looksLikePattern(pattern.slice(0, -1))) {
    throw invalidInput(
      `${JSON.stringify(pattern)} is not a valid pattern: use one * at the end and no other wildcard, as in "orders.*".`,
    );
  }
  checkOptions("topicPattern()", options, { schema: RULES.schema });
}

/** @throws ActorError `INVALID_OPTION` */
export function checkName(what: string, name: unknown): void {
  if (typeof name === "string" && name !== "" && name.length <= MAX_NAME_LENGTH) return;
  throw invalidInput(
    `${describeValue(name)} is not a valid ${what}: use a string of 1 to ${MAX_NAME_LENGTH} characters.`,
  );
}

/** Whether a name has a wildcard of other systems: `*` anywhere, or `>`, `#` or `+` as a whole segment. */
export function looksLikePattern(name: string): boolean {
  return /\*|(^|[./])[>#+]($|[./])/.test(name);
}

/** @throws ActorError `INVALID_OPTION` for a listener, which other libraries expect here and which is never called */
export function refuseListener(given: unknown): void {
  if (typeof given !== "function") return;
  throw invalid("subscribe() takes no listener: use `for await (const event of topic.subscribe())`");
}

/** @throws ActorError `INVALID_OPTION` */
export function checkOptions(owner: string, given: object, rules: Readonly<Record<string, OptionRule>>): void {
  if (typeof given !== "object" || given === null) {
    throw invalid(`${owner} expects an object with options, not ${describeValue(given)}`);
  }
  checkOptionNames(owner, given, Object.keys(rules), (message) => new ActorError("INVALID_OPTION", message));
  checkValues(given as Record<string, unknown>, rules, (name, what, shown) => {
    return invalid(`${owner}: ${name} is ${shown}; it has to be ${what}`);
  });
}

/** Returns a function that returns what the schema returns. It throws an ActorError `INVALID_ARGUMENTS`. */
export function validator<T>(topic: string, schema: StandardSchema<T> | undefined): (value: unknown) => T {
  if (schema === undefined) return (value) => value as T;
  return (value) => {
    const result = schema["~standard"].validate(value);
    if ("then" in result) {
      result.then(undefined, () => {});
      throw invalid(`the schema of the topic ${topic} is asynchronous; use one that is not`);
    }
    if (result.issues === undefined) return result.value;
    const issues = result.issues.map(({ message, path = [] }) => {
      const keys = path.map((part) => String(typeof part === "object" ? part.key : part));
      return keys.length === 0 ? message : `${keys.join(".")}: ${message}`;
    });
    const why = `A message on the topic ${topic} does not match its schema: ${issues.join("; ")}.`;
    throw new ActorError("INVALID_ARGUMENTS", why);
  };
}

function invalid(why: string): ActorError {
  return new ActorError("INVALID_OPTION", `${why}.`);
}
