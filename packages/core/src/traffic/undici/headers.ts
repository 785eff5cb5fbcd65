/** The headers of a request of undici, which are an object, pairs, or names and values in turn. */

/** An iterator of pairs can be read only once, so it becomes a flat array. Other forms stay. */
export function rereadable(headers: unknown): object {
  const given = Object(headers ?? {});
  return Symbol.iterator in given && !Array.isArray(given) && !("set" in given) ? [...given].flat() : given;
}

/** Joins several values as `Headers` does. @param name in lower case */
export function headerOf(headers: object, name: string): string | null {
  let values: unknown[] = [];
  const visit = (each: unknown, value: unknown) => {
    if ((each as string).length === name.length && String(each).toLowerCase() === name)
      values = values.concat(value ?? []);
  };
  if (Array.isArray(headers)) for (let at = 0; at < headers.length; at += 2) visit(headers[at], headers[at + 1]);
  else if (Symbol.iterator in headers) for (const [each, value] of headers as Map<unknown, unknown>) visit(each, value);
  else for (const each of Object.keys(headers)) visit(each, Reflect.get(headers, each));
  return values.length > 0 ? values.join(name === "cookie" ? "; " : ", ") : null;
}

/**
 * Copies the headers for one attempt, and adds `Host` unless they have it. They keep their form, because the interceptors
 * of the agent expect what `fetch` or the program has passed.
 */
export function withHost(headers: object, host: string): object {
  const hasHost = headerOf(headers, "host") !== null;
  if (Array.isArray(headers)) return hasHost ? [...headers] : [...headers, "host", host];
  if (!(Symbol.iterator in headers)) return hasHost ? { ...headers } : { ...headers, host };
  const copy = new (headers.constructor as MapConstructor)(headers as Map<unknown, unknown>);
  if (!hasHost) copy.set("host", host);
  return copy;
}
