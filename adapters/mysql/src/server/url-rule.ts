import { connectionStringRule, hasUnencodedPassword, type OptionRule } from "@rollcall/core/adapter";

const SCHEME = /^(mysql2?|mariadb):\/\//;
const GO_DSN = /(^|@|\/\/)(tcp|unix)\(/;

function holds(given: string): boolean {
  const text = given.trim();
  const url = URL.parse(text);
  if (url === null || !SCHEME.test(text) || hasUnencodedPassword(text)) return false;
  const { hash, hostname, password, pathname, username } = url;
  const isDecodable = [username, password, hostname, pathname].every(canDecode);
  return isDecodable && !hostname.includes(",") && pathname.length > 1 && hash === "";
}

function canDecode(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

function causeOf(text: string): string | undefined {
  if (!SCHEME.test(text)) return "Its scheme is neither mysql:// nor mariadb://";
  // What follows an unencoded character of the password looks like any of the other causes.
  if (hasUnencodedPassword(text)) return undefined;
  if (/\/\/([^/?]*@)?[^/?@]*,[^/?@]*([/?]|$)/.test(text)) return "It names several hosts. Name only the primary";
  const url = URL.parse(text);
  if (url === null) return "Its host or port is not valid, or its password has a character that is not encoded";
  if (url.hash !== "") return "It has a #, which ends a URL. Write %23 for that character";
  if (url.pathname.length <= 1) return "It names no database";
  return canDecode(url.pathname) ? undefined : "Its database has a % that does not begin an escape. Write %25 for it";
}

/** The rule for the part of a URL before its parameters. */
export const URL_RULE: OptionRule = connectionStringRule("mysql://user:password@host:port/database", holds, causeOf, [
  [GO_DSN, "It is a DSN of Go's driver. Write the host without tcp(…)"],
]);
