import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { applicationUrl, invalidUrl, partsOf, serviceMissing } from "@rollcall/core/adapter";
import { postgresDiscovery } from "../discovery.js";
import { POSTGRES_DEFAULTS } from "../options.js";
import { storeOn } from "../store/store.js";
import { postgresBackend } from "./backend.js";

const SHARED = ["password", "schema", "createTable"];

function read(url: AdapterUrl, single: "database" | "service") {
  const isNamed = url.servers.length > 0 || url.options.host !== undefined || process.env.PGHOST;
  return applicationUrl(isNamed ? url : { ...url, servers: ["127.0.0.1:5432"] }, [...SHARED, "table"], single);
}

/** Reads `postgres:` URLs, for `discoveryFromUrl`, `backendFromUrl` and the command line. */
export const postgresAdapter: AdapterDescription = {
  schemes: ["postgres", "postgresql"],
  examples: ["postgres://10.0.0.7:5432/shop/orders"],
  whenEmpty: "PostgreSQL responded, and has no row for this service that has not expired.",
  acceptsUser: true,
  discovery(given, { canCreate }) {
    const { url, service, database, hasParameters, options } = read(given, "service");
    const isAmbiguous = database === "" && (given.options.service ?? given.options.dbname) === undefined;
    // With the URL of its application, a node would create the table in the user's default database.
    if (isAmbiguous && (hasParameters || (canCreate && given.servers.length > 0))) throw serviceMissing(given);
    return postgresDiscovery({ url, createTable: canCreate, ...options, service });
  },
  backend(given) {
    const { url, service, options } = read(given, given.options.url === undefined ? "database" : "service");
    return postgresBackend({ url, ...options, ...(service && { service }) });
  },
  store(given, { acceptsReplica, canCreate, timeoutMs }) {
    if (/\/./.test(given.path)) throw invalidUrl("the path of the URL has to be the name of the database alone");
    const { url, options } = applicationUrl(given, [...SHARED, "tablePrefix"]);
    return storeOn({ url, timeoutMs, ...options, createTable: canCreate }, undefined, acceptsReplica);
  },
  source(given) {
    const { url, service, options } = read(given, "service");
    const { server = process.env.PGHOST, database = process.env.PGDATABASE } = partsOf(options.url ?? url);
    return {
      server,
      database: database ?? "(named like the user; write /DATABASE/SERVICE for another)",
      schema: options.schema,
      table: options.table ?? POSTGRES_DEFAULTS.table,
      service,
    };
  },
};
