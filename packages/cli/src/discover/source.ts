import { looksSecret } from "@rollcall/core";

/** Where a discovery looks, such as `{ server, database, key }`. It has no secrets. */
export type Source = Readonly<Record<string, string>>;

/** Leaves out what is not set, and joins lists. */
export function sourceOf(facts: Readonly<Record<string, unknown>>): Source {
  const known = Object.entries(facts).filter(([, value]) => value !== undefined && String(value) !== "");
  return Object.fromEntries(known.map(([name, value]) => [name, String(value)]));
}

/** Servers or their URLs, without credentials and parameters. */
export function serversOf(servers: unknown): string[] {
  return [servers ?? []].flat().map((server) =>
    String(server)
      .replace(/(^|\/\/)[^/]*@/, "$1")
      .replace(/\?.*/s, ""),
  );
}

/** A path, unless it may be a secret. */
export function pathOf(path: unknown): string | undefined {
  return typeof path === "string" && !looksSecret(path) ? path : undefined;
}

/** One sentence. */
export function sourceAsText(source: Source): string {
  const facts = Object.entries(source).map(([name, value]) => `${name} ${value}`);
  return `Looked at ${facts.join(", ")}.`;
}
