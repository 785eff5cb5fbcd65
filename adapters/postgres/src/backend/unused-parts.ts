import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import type { AdapterUrl } from "@rollcall/core";
import { checkUnusedParts, invalidUrl, unusedPartsOf, unusedVariables } from "@rollcall/core/adapter";

/** The server of a URL that names none. */
export const DEFAULT_SERVER = "127.0.0.1:5432";
/** The options that take any name, and so can swallow the parameters after a wrong separator. */
const NAME_OPTION = /^(service|schema|table|tablePrefix)=/;

export const namesServer = ({ options, servers }: AdapterUrl): boolean =>
  servers.length > 0 || (options.host ?? options.url) !== undefined || Boolean(process.env.PGHOST);

/**
 * Checks the parts that are lost when a URL becomes options. The adapter checks the rest, as its option `url`.
 *
 * @throws DiscoveryError `INVALID_OPTION` if such a part chooses the place or TLS
 */
export function checkLostParts({ options, path, query = "", servers }: AdapterUrl): void {
  const names = query.split("&").filter((pair) => NAME_OPTION.test(pair));
  checkUnusedParts("postgres", unusedPartsOf(`?${names.join("&")}`, { isUsed: () => true }));
  // In libpq, a server and a database in the URL take precedence over the service file, too.
  const namesDatabase = /[^/]/.test(path) || options.dbname !== undefined;
  if (options.url !== undefined || (namesDatabase && (servers.length > 0 || options.host !== undefined))) return;
  if (typeof options.service !== "string" || !isServiceOfLibpq(options.service)) return;
  const what = "the parameter service in the URL names the service of Rollcall, so this node does not use";
  const advice =
    "To keep the present data, write /DATABASE/SERVICE instead. To use the entry, write its server and database in the URL";
  throw invalidUrl(`postgres: ${what} the entry with that name in the service file of libpq. ${advice}.`);
}

/** Refuses `PGPORT` beside a URL that gets {@link DEFAULT_SERVER}, whose port would take precedence over the variable. */
export function refuseLostPort(url: AdapterUrl): void {
  if (namesServer(url) || url.options.port !== undefined || process.env.PGPORT === "5432") return;
  const advice = `To keep the present data, write ${DEFAULT_SERVER} in the URL. To use the variable, set PGHOST too`;
  checkUnusedParts("postgres", unusedVariables({ PGPORT: "place" }), {
    place: { does: `connects to ${DEFAULT_SERVER}`, advice },
  });
}

/** Whether libpq would take the server from a service file: https://www.postgresql.org/docs/current/libpq-pgservice.html */
function isServiceOfLibpq(service: string): boolean {
  const { PGSERVICEFILE, PGSYSCONFDIR } = process.env;
  const ofUser = () => PGSERVICEFILE || join(homedir(), ".pg_service.conf");
  return [ofUser, ...(PGSYSCONFDIR ? [() => join(PGSYSCONFDIR, "pg_service.conf")] : [])].some((path) => {
    try {
      return readFileSync(path(), "utf8")
        .split("\n")
        .some((line) => line.trim() === `[${service}]`);
    } catch {
      // Most machines have no such file, and a user in a container may have no home folder.
      return false;
    }
  });
}
