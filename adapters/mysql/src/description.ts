import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { applicationUrl, invalidUrl, partsOf, serviceMissing, withParts } from "@rollcall/core/adapter";
import { mysqlBackend } from "./backend.js";
import { MYSQL_DEFAULTS, mysqlDiscovery } from "./discovery.js";
import { checkedStore } from "./store/store.js";

/** Other parameters, such as `tls=true`, stay in the URL of the server. */
const OPTIONS =
  /^(service|url|user|password|host|port|database|tls\..+|tablePrefix|createTable|ttlMs|pollMs|timeoutMs)$/;

/** A URL for JDBC has the user as a parameter. The driver would ignore that, and the parameters for the server. */
function read({ options: { database, host, port, user, ...options }, ...url }: AdapterUrl) {
  if ((database ?? host ?? port) !== undefined) {
    throw invalidUrl("mysql: host, port and database are no parameters; write mysql://HOST:PORT/DATABASE");
  }
  const { user: name } = withParts({ user: url.user?.name }, { user });
  const login = name === undefined ? {} : { user: { ...url.user, name: String(name) } };
  return applicationUrl({ ...url, ...login, options }, OPTIONS);
}

/** Reads `mysql:` URLs, for `discoveryFromUrl`, `backendFromUrl` and the command line. */
export const mysqlAdapter: AdapterDescription = {
  schemes: ["mysql", "mysql2", "mariadb"],
  examples: ["mysql://app@10.0.0.7:3306/shop/orders"],
  whenEmpty: "The server responded, and has no row for this service that has not expired.",
  optionTypes: { tls: "group", createTable: "boolean" },
  acceptsUser: true,
  optionNames: OPTIONS,
  discovery(given, { canCreate }) {
    const { url, service, options } = read(given);
    if (service === "") throw serviceMissing(given);
    return mysqlDiscovery({ url, createTable: canCreate, ...options, service });
  },
  backend(given) {
    const { url, service, options } = read(given);
    return mysqlBackend({ url, ...options, ...(service && { service }) });
  },
  store(given, { acceptsReplica = false, canCreate, timeoutMs }) {
    const { url, options } = read(given);
    return checkedStore({ url, timeoutMs, ...options, createTable: canCreate }, { acceptsReplica });
  },
  source(given) {
    const { url, service, options } = read(given);
    const { server, database } = partsOf(options.url ?? url);
    return { server, database, prefix: options.tablePrefix ?? MYSQL_DEFAULTS.tablePrefix, service };
  },
};
