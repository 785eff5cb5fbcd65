import type { AdapterDescription, AdapterUrl, ServiceDiscovery } from "@rollcall/core";
import { endpointsOf, invalidUrl, partsOf, serviceMissing, withParts } from "@rollcall/core/adapter";
import { REDIS_DEFAULTS, type RedisDiscoveryOptions } from "./options.js";

/** These tune the application's own client. The adapter has its own timeouts, and tries both families of addresses. */
const OF_OTHER_CLIENTS =
  /^(family|protocol|.*timeout|.*retr(y|ies).*|.*pool.*|.*keep_?alive|(client|connection)_?name)$/i;

function optionsOf(given: AdapterUrl): RedisDiscoveryOptions {
  const { path, scheme, user } = given;
  const [server, second] = endpointsOf(given, 6379);
  if (second !== undefined) {
    throw invalidUrl(
      `${scheme}: a URL can have one server. For Sentinel or a Redis Cluster, give redisDiscovery a client`,
    );
  }
  const parts = path.split("/").filter((part) => part !== "");
  if (parts.length > 2) throw invalidUrl(`${scheme}: the path has too many parts; write /DATABASE/SERVICE`);
  const database = parts.length === 2 || /^\d+$/.test(parts[0] ?? "") ? parts.shift() : undefined;
  const own = Object.entries(given.options).filter(([name]) => !OF_OTHER_CLIENTS.test(name));
  const { db: _, service, ...options } = withParts({ service: parts[0], db: database ?? "0" }, Object.fromEntries(own));
  if (service === undefined && database !== undefined) throw serviceMissing(given);
  withParts({ auth: user && { username: user.name, password: user.password } }, options);
  const login = [user?.name, user?.password].flatMap((part) => (part === undefined ? [] : encodeURIComponent(part)));
  const isSecure = ["rediss", "valkeys"].includes(scheme) || options.tls !== undefined;
  const url = `${isSecure ? "rediss" : "redis"}://${user ? `${login.join(":")}@` : ""}${server ?? "127.0.0.1:6379"}/${database ?? ""}`;
  const isNamed = (server ?? user ?? database) !== undefined;
  return { url, ...withParts({ url: isNamed ? url : undefined }, options), service: String(service ?? "") };
}

/** Describes the URLs of the adapter with this factory. */
export function describeAdapter(create: (options: RedisDiscoveryOptions) => ServiceDiscovery): AdapterDescription {
  return {
    schemes: ["redis", "rediss", "valkey", "valkeys"],
    examples: ["redis://127.0.0.1:6379/orders"],
    whenEmpty: "Redis responded, and has no key for this service that has not expired.",
    optionTypes: { tls: "group", client: "object" },
    acceptsUser: true,
    discovery: (url) => create(optionsOf(url)),
    source(given) {
      const { url, keyPrefix = "", prefix = REDIS_DEFAULTS.prefix, service } = optionsOf(given);
      // The adapter reads no parameters.
      const { server, database = 0 } = partsOf(String(url).replace(/\?.*/s, ""));
      return { server, database, key: `${keyPrefix}{${prefix}:${service}}`, service };
    },
  };
}
