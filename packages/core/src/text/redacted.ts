import { withoutSecrets } from "./without-secrets.js";

/** Fields with names that the program has chosen. Operators look them up, and `user:ada@example.org` is no login. */
const NAMES: ReadonlySet<string> = new Set(["actor", "alarm", "key", "keys", "name", "topic", "type"]);

/**
 * A report without credentials in any of its strings. Explanations, responses of the management and log lines
 * pass through here. Parts without credentials are not copied.
 *
 * @param field the name of the field that has the value
 */
export function redacted<Value>(value: Value, field = ""): Value {
  if (typeof value === "string") {
    return NAMES.has(field) && !value.includes("://") ? value : (withoutSecrets(value) as Value);
  }
  if (typeof value !== "object" || value === null) return value;
  const isList = Array.isArray(value);
  let copy: Value | undefined;
  for (const name of Object.keys(value) as (keyof Value & string)[]) {
    const shown = redacted(value[name], isList ? field : name);
    if (Object.is(shown, value[name])) continue;
    copy ??= (isList ? [...value] : { ...value }) as Value;
    (copy as Value)[name] = shown;
  }
  return copy ?? value;
}
