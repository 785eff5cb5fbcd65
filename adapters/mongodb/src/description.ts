import type { AdapterDescription } from "@rollcall/core";
import { applicationUrl, partsOf, serviceMissing } from "@rollcall/core/adapter";
import { mongodbBackend } from "./backend.js";
import { MONGODB_DEFAULTS, mongodbDiscovery } from "./discovery.js";
import { checkedStore } from "./store/store.js";

/** Other parameters, such as `tls=true`, stay in the URL of the server. */
const OPTIONS = /^(service|url|password|tls\..+|collectionPrefix|database|ttlMs|pollMs|timeoutMs)$/;

/** Reads `mongodb:` URLs, for `discoveryFromUrl`, `backendFromUrl` and the command line. */
export const mongodbAdapter: AdapterDescription = {
  schemes: ["mongodb", "mongodb+srv"],
  examples: ["mongodb://app@10.0.0.7:27017/shop/orders"],
  whenEmpty: "MongoDB responded, and has no document for this service that has not expired.",
  optionTypes: { tls: "group", readPreferenceTags: "repeatable" },
  acceptsUser: true,
  optionNames: OPTIONS,
  discovery(given) {
    const { url, service, options } = applicationUrl(given, OPTIONS);
    if (service === "") throw serviceMissing(given);
    return mongodbDiscovery({ url, ...options, service });
  },
  backend(given) {
    const { url, service, options } = applicationUrl(given, OPTIONS);
    return mongodbBackend({ url, ...options, ...(service && { service }) });
  },
  store(given, { acceptsReplica = false, timeoutMs }) {
    const { url, options } = applicationUrl(given, OPTIONS);
    return checkedStore({ url, timeoutMs, ...options }, acceptsReplica);
  },
  source(given) {
    const { url, service, options } = applicationUrl(given, OPTIONS);
    const { server, database } = partsOf(options.url ?? url);
    return {
      server,
      database: options.database ?? database,
      prefix: options.collectionPrefix ?? MONGODB_DEFAULTS.collectionPrefix,
      service,
    };
  },
};
