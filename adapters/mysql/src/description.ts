import type { AdapterDescription } from "@rollcall/core";
import { applicationUrl, partsOf, serviceMissing } from "@rollcall/core/adapter";
import { mysqlBackend } from "./backend.js";
import { MYSQL_DEFAULTS, mysqlDiscovery } from "./discovery.js";
import { checkedStore } from "./store/store.js";

/** Other parameters, such as `tls=true`, stay in the URL of the server. */
const OPTIONS = /^(service|url|password|tls\..+|tablePrefix|createTable|ttlMs|pollMs|timeoutMs)$/;

/** Reads `mysql:` URLs, for `discoveryFromUrl`, `backendFromUrl` and the command line. */
export const mysqlAdapter: AdapterDescription = {
  schemes: ["mysql", "mysql2", "mariadb"],
  examples: ["mysql://app@10.0.0.7:3306/shop/orders"],
  whenEmpty: "The server responded, and has no row for this service that has not expired.",
  acceptsUser: true,
  optionNames: OPTIONS,
  discovery(given, { canCreate }) {
    const { url, service, options } = applicationUrl(given, OPTIONS);
    if (service === "") throw serviceMissing(given);
    return mysqlDiscovery({ url, createTable: canCreate, ...options, service });
  },
  backend(given) {
    const { url, service, options } = applicationUrl(given, OPTIONS);
    return mysqlBackend({ url, ...options, ...(service && { service }) });
  },
  store(given, { acceptsReplica = false, canCreate, timeoutMs }) {
    const { url, options } = applicationUrl(given, OPTIONS);
    return checkedStore({ url, timeoutMs, ...options, createTable: canCreate }, { acceptsReplica });
  },
  source(given) {
    const { url, service, options } = applicationUrl(given, OPTIONS);
    const { server, database } = partsOf(options.url ?? url);
    return { server, database, prefix: options.tablePrefix ?? MYSQL_DEFAULTS.tablePrefix, service };
  },
};
