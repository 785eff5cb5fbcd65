import type { DiscoveryError } from "../contract/discovery-error.js";
import { nearestNames } from "../text/nearest-names.js";
import type { AdapterUrl } from "./adapter-description.js";
import { checkUnusedParts } from "./check-parts.js";
import { withParts } from "./servers.js";
import { swallowedOptionsOf } from "./unused-parts.js";
import { decode, invalidUrl } from "./url-text.js";

/** Options that all adapters with a database have. */
const COMMON = ["service", "url", "tls", "ttlMs", "timeoutMs"];
/** Parameters of URLs that could be taken for a misspelt option. */
const FOREIGN = /^(ssl|db|user|host|port)/;

/** The URL of a database, as its adapter takes it. */
export interface ApplicationUrl {
  /** The URL without the service, and without the options of the adapter. */
  readonly url: string;
  /** Empty if the URL names none. */
  readonly service: string;
  readonly database: string;
  /** Whether parameters stay in the URL. */
  readonly hasParameters: boolean;
  readonly options: AdapterUrl["options"];
}

/**
 * Separates the URL that an application uses from the service and the options of the adapter.
 *
 * @param own the adapter's further options. A name that is nearly one of them goes to the adapter, which corrects it.
 * For a driver that refuses unknown parameters itself, pass the `optionNames` of the description
 * @param single what a path with one part names
 */
export function applicationUrl(
  url: AdapterUrl,
  own: readonly string[] | RegExp,
  single: "database" | "service" = "database",
): ApplicationUrl {
  const { scheme, user, servers, query = "", options: given } = url;
  const isOption = (name: string) =>
    own instanceof RegExp ? own.test(name) : resembles(name.replace(/\..*/s, ""), own);
  const parameters = query.split("&").filter((pair) => pair !== "" && !isOption(decode(pair.replace(/=.*/s, ""))));
  const parts = url.path.split("/").filter((part) => part !== "");
  if (parts.length > 2) throw invalidUrl(`${scheme}: the path has too many parts; write /DATABASE/SERVICE`);
  const isService = parts.length === 2 || (single === "service" && given.service === undefined);
  const named = withParts({ service: isService ? parts.pop() : undefined, password: user?.password }, given);
  const service = String(named.service ?? "");
  const [database = ""] = parts;
  const login = [user?.name, user?.password].flatMap((part) => (part === undefined ? [] : encodeURIComponent(part)));
  const authority = `${user ? `${login.join(":")}@` : ""}${servers.join(",")}`;
  const hasParameters = parameters.length > 0;
  if (given.url !== undefined && (authority !== "" || database !== "" || hasParameters)) {
    throw invalidUrl(`${scheme}: with the option url, write the server, the database and their parameters only there`);
  }
  checkUnusedParts(scheme, swallowedOptionsOf(query.split("&").filter((pair) => !parameters.includes(pair))));
  return {
    service,
    database,
    hasParameters,
    url: `${scheme}://${authority}/${encodeURIComponent(database)}${hasParameters ? `?${parameters.join("&")}` : ""}`,
    options: Object.fromEntries(
      Object.entries(given).filter(([name]) => name !== "service" && (own instanceof RegExp || isOption(name))),
    ),
  };
}

function resembles(name: string, own: readonly string[]): boolean {
  return !FOREIGN.test(name) && (/Ms$/.test(name) || nearestNames(name, [...COMMON, ...own]).length > 0);
}

/** The error for a URL that ends with its database. */
export function serviceMissing({ scheme }: AdapterUrl): DiscoveryError {
  const advice = "write /DATABASE/SERVICE, or add the parameter service=SERVICE";
  return invalidUrl(`${scheme}: the URL names a database, and the name of the service is missing; ${advice}`);
}

/** The server and the database of a URL that an adapter has accepted, without its credentials. */
export function partsOf(url: unknown): { server: string | undefined; database: string | undefined } {
  const [, server, path = "", query] = /^[^/]*\/\/(?:[^/?]*@)?([^/?]*)\/?([^?]*)(.*)$/s.exec(String(url)) ?? [];
  const parameters = new URLSearchParams(query);
  const port = parameters.get("port");
  const host = parameters.get("host") ?? server;
  return {
    server: (host && port ? `${host} (port ${port})` : host) || undefined,
    database: parameters.get("dbname") ?? (decode(path) || undefined),
  };
}
