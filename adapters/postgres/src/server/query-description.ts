import { formatEndpoint } from "@rollcall/core";
import { type Destination, destinationOf } from "../url/destination.js";
import { urlRule } from "../url/parameters.js";
import type { PostgresClient, Server } from "./server.js";

/** What decides, beside the name of the table, which rows a discovery sees. */
interface Location {
  readonly hosts: readonly { readonly host: string; readonly hostaddr?: string | undefined; readonly port: number }[];
  readonly database: string | undefined;
  /** The parameter `options` of libpq. It can hold any setting, so only its `search_path` is shown. */
  readonly options: string | undefined;
}

/** Says which table of which database a discovery reads. It makes no request. */
export function describeQuery({ client, destination, service, table }: Server): string {
  const location = destination ? locationOf(destination) : client && locationOfClient(client);
  const rows = `the service ${service}, in the table ${table.sql}`;
  if (location === undefined) return `PostgreSQL through the option client for ${rows}`;
  const servers = location.hosts.map(({ host, hostaddr = host, port }) =>
    hostaddr.startsWith("/") ? `${hostaddr}:${port}` : formatEndpoint({ host: hostaddr, port }),
  );
  const database = location.database ? `the database ${location.database}` : "the database with the name of the user";
  const [, searchPath] = /search[_-]path=((?:\\.|[^\s\\])+)/.exec(location.options ?? "") ?? [];
  const schemas = [destination?.schema, searchPath].filter(Boolean).join(",");
  return `PostgreSQL at ${servers.join(", ")} for ${rows} of ${database}${schemas && `, with the search_path ${schemas}`}`;
}

function locationOf({ hosts, login }: Destination): Location {
  return { hosts, database: login.database, options: login.options };
}

/** A `Client` of `pg` has its complete parameters. A `Pool` has only its options, which the environment completes. */
function locationOfClient(client: PostgresClient): Location | undefined {
  const { connectionParameters, options: ofPool } = Object(client);
  const given = connectionParameters ?? ofPool;
  if (typeof given !== "object") return undefined;
  if (given.connectionString) return locationOfUrl(given.connectionString, given.options);
  const { PGDATABASE, PGHOST, PGOPTIONS, PGPORT } = process.env;
  return {
    hosts: [{ host: given.host || PGHOST || "localhost", port: Number(given.port || PGPORT || 5432) }],
    database: given.database || PGDATABASE,
    options: given.options || PGOPTIONS,
  };
}

function locationOfUrl(url: string, options: string | undefined): Location | undefined {
  if (!urlRule.holds(url)) return undefined;
  try {
    const location = locationOf(destinationOf("postgresDiscovery", url, undefined));
    return { ...location, options: location.options ?? options };
  } catch {
    // `pg` accepts parameters that this package refuses.
    return undefined;
  }
}
