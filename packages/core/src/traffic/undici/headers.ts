/** The headers of a request of undici, which are an object, pairs, or names and values in turn. */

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

/** The headers keep their form, because the interceptors of the agent expect what `fetch` or the program has passed. */
export function copyOf(headers: object): object {
  if (Array.isArray(headers)) return [...headers];
  return Symbol.iterator in headers
    ? new (headers.constructor as MapConstructor)(headers as Map<unknown, unknown>)
    : { ...headers };
}

/** Copies the headers, and adds `Host` unless they have it. An iterator can be read only once, so it becomes an array. */
export function withHost(headers: unknown, host: string): object {
  const given = Object(headers ?? {});
  if (!(Symbol.iterator in given)) {
    if (headerOf(given, "host") !== null) return { ...given };
    // V8 is several times slower if a property is added after a spread. The assignment replaces `host: undefined`.
    const copy = { host, ...given };
    copy.host = host;
    return copy;
  }
  const copy = (Array.isArray(given) || "set" in given ? copyOf(given) : [...given].flat()) as
    | unknown[]
    | Map<string, string>;
  if (headerOf(copy, "host") !== null) return copy;
  if (Array.isArray(copy)) copy.push("host", host);
  else copy.set("host", host);
  return copy;
}
