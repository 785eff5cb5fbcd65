import { connectionStringRule, hasUnencodedPassword, type OptionRule } from "@rollcall/core/adapter";

/** The driver reads everything else. `URL` cannot be used, because it knows only one host. */
const PARTS = /^(mongodb(?:\+srv)?:\/\/)(?:([^:@/?#]*)(?::([^@/?#]*))?@)?([^@/?#]+)((?:\/[^@?]*)?(?:\?.*)?)$/;
const HOST = /^((\[[\da-f:.]+\]|[^:[\]\s]+)(:\d{1,5})?)$/i;

export interface MongodbUrl {
  readonly scheme: string;
  /** Percent-encoded, like `password`. */
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly hosts: readonly string[];
  /** The database and the parameters. */
  readonly rest: string;
}

/** Undefined if a part of a password could be taken for a host, which errors show. */
export function readUrl(url: string): MongodbUrl | undefined {
  const [, scheme, user, password, list = "", rest = ""] = PARTS.exec(url.trim()) ?? [];
  const hosts = list.split(",");
  if (scheme === undefined || hasUnencodedPassword(url) || !hosts.every((host) => HOST.test(host))) return undefined;
  return { scheme, user, password, hosts, rest };
}

/** The driver connects only when it has found a member that matches these parameters, whatever its commands ask for. */
export function withoutReadPreference(url: MongodbUrl): MongodbUrl {
  const rest = url.rest.replace(/(?<=[?&])(readPreference(Tags)?|maxStalenessSeconds)=[^&]*&?/gi, "");
  return { ...url, rest };
}

/** The database that a URL names, as the driver reads it. The name stays percent-encoded. */
export function namedDatabaseOf({ rest }: MongodbUrl): string | undefined {
  const read = rest.replace(/#.*/s, "");
  return /^\/([^?]+)/.exec(read)?.[1] ?? /^[^?]*\?(?:.*&)?dbName=([^&]+)/i.exec(read)?.[1];
}

/** The database that the driver uses for a URL. */
export function databaseOf(url: MongodbUrl): string {
  return namedDatabaseOf(url) ?? "test";
}

/** The hosts with their ports, or the domain whose SRV records name them, for messages. */
export function describeServers(hosts: readonly string[], isSrv: boolean): string {
  if (isSrv) return `the servers in the SRV records of ${hosts[0]}`;
  return hosts.map((host) => (/(:\d{1,5}|\.sock)$/.test(host) ? host : `${host}:27017`)).join(", ");
}

/** @param password percent-encoded */
export function formatUrl({ scheme, user, hosts, rest }: MongodbUrl, password: string | undefined): string {
  const login = user === undefined ? "" : `${user}${password === undefined ? "" : `:${password}`}@`;
  return `${scheme}${login}${hosts.join(",")}${rest}`;
}

function causeOf(url: string): string | undefined {
  if (!/^mongodb(\+srv)?:\/\//.test(url)) return "Its scheme is neither mongodb:// nor mongodb+srv://";
  if (hasUnencodedPassword(url)) return undefined;
  if (/@.*@/.test(url.replace(/\?.*/s, "")))
    return "Write it with special characters of the password encoded, such as %40 for @";
  return "One of its servers is not host or host:port, or its password has a character that is not encoded";
}

const FORM = "a URL such as mongodb://user:password@host:27017/database or mongodb+srv://…";
const holds = (value: unknown) => typeof value === "string" && readUrl(value) !== undefined;

export const urlRule: OptionRule = {
  ...connectionStringRule(FORM, holds, (url) => (holds(url) ? "It is not a string" : causeOf(url))),
  holds,
};
