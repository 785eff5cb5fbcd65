import type { AdapterDescription, AdapterUrl, ServiceDiscovery } from "@rollcall/core";
import { applicationUrl, endpointsOf, partsOf, serviceMissing } from "@rollcall/core/adapter";
import { REDIS_DEFAULTS, type RedisDiscoveryOptions } from "./options.js";

function optionsOf(given: AdapterUrl): RedisDiscoveryOptions {
  const [server = "127.0.0.1:6379"] = endpointsOf(given, 6379);
  const scheme = given.options.tls === undefined ? given.scheme : "rediss";
  const isDatabase = /^\d+\/?$/.test(given.path);
  const hasService = given.options.service !== undefined;
  if (isDatabase && !hasService) throw serviceMissing(given);
  // The option replaces a service in the path.
  const path = hasService && !isDatabase ? given.path.replace(/[^/]*$/, "") : given.path;
  const named = { ...given, scheme, path, servers: [server] };
  const { url, service, options } = applicationUrl(named, ["auth", "prefix"], "service");
  return { url, ...options, service };
}

/** Describes the URLs of the adapter with this factory. */
export function describeAdapter(create: (options: RedisDiscoveryOptions) => ServiceDiscovery): AdapterDescription {
  return {
    schemes: ["redis", "rediss"],
    examples: ["redis://127.0.0.1:6379/orders"],
    whenEmpty: "Redis responded, and has no key for this service that has not expired.",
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
