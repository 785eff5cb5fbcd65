/** Each part of a URL is used or refused, in any order, and no message repeats what could be a secret. */
import { hasUnencodedPassword } from "../text/url-secrets.js";
import type { AdapterDescription, AdapterUrl } from "./adapter-description.js";
import { checkServers, pathBetweenServers, readAuthority, withoutRepeatedScheme } from "./authority.js";
import { checkUnusedParts } from "./check-parts.js";
import { readParameters } from "./parameters.js";
import { swallowedOptionsOf } from "./unused-parts.js";
import { decode, invalidUrl, listOf } from "./url-text.js";

const PARTS = /^(?:\/\/([^/?]*)\/?)?([^?]*)(?:\?(.*))?$/s;
const WORDS = /^(?:\/\/)?((?:"[^"]*"|'[^']*'|[^?])*)\??(.*)$/s;
const FILE = /^(?:\/\/(?:\/(?=[a-z]:))?)?([^?]*)\??(.*)$/is;
/** Credentials where a path should be. Messages would show them. */
const LOGIN = /^(\/\/)?[^/]*:[^\\/].*@|^\/\/[^/]*@|password\s*=/is;
/** Ends in something other than a number where a port would be, as `user:password` does. */
const NO_PORT = /:\d*[^\d,:@\]][^,:@\]]*$/;
/** A parameter without the `?` before it. Commands, tags and the paths of others can contain `=`. */
const STRAY_PARAMETER = /&|[;,#/\s][\w.]+=/;
const STRAY_SERVER = /,([^,/]*:\d|\s*\d+\.\d|.*\/)/;
const STRAY_SECRET = /^[^"'?]*(&[\w.]+|[;#][\w.]*(token|password|secret))=/i;

/** Removes white space, the quotes that `docker run --env-file` leaves around a value, and the prefix of Java. */
function unwrapped(written: string): string {
  return written
    .trim()
    .replace(/^(["'])(.*)\1$/s, "$2")
    .replace(/^jdbc:(?=[a-z][a-z\d+]*:)/i, "");
}

/** In lower case. Undefined if the string does not begin with a scheme. */
export function schemeOf(written: string): string | undefined {
  return /^([a-z][a-z\d+.-]*):/i.exec(unwrapped(written))?.[1]?.toLowerCase();
}

/** @throws DiscoveryError `INVALID_OPTION`, which contains no secret */
export function parseUrl(written: string, description: Partial<AdapterDescription>): AdapterUrl {
  const scheme = schemeOf(written);
  if (scheme === undefined) throw invalidUrl("the URL has no scheme");
  const { acceptsUser, schemes = [], syntax = "servers" } = description;
  const { query, ...parts } = split(scheme, unwrapped(written), syntax);
  if (parts.user && !acceptsUser) throw noUser(scheme);
  const options = readParameters(query, description);
  const secure = ["tls", "https", ...schemes.map((each) => `${each}s`)];
  const used = [scheme, ...[options.url].flat().map((url) => schemeOf(String(url)))];
  if ("tls" in options && options.tls === undefined && used.some((each) => secure.includes(String(each)))) {
    throw invalidUrl("tls=false contradicts a scheme that asks for TLS; remove one");
  }
  // Most parameters in the URL of a database are not options. `applicationUrl` checks those that are.
  if (description.store === undefined || syntax === "file")
    checkUnusedParts(scheme, swallowedOptionsOf(query.split("&")));
  return { scheme, ...parts, options, ...(query && syntax !== "http" && { query }) };
}

type Parts = Pick<AdapterUrl, "path" | "servers" | "user"> & { readonly query: string };

function split(scheme: string, url: string, syntax: NonNullable<AdapterDescription["syntax"]>): Parts {
  const rest = url.slice(scheme.length + 1);
  if (syntax === "servers" || syntax === "name") return splitServers(scheme, rest, syntax === "name");
  if (syntax === "http") {
    const [path = "", query = ""] = url.split(/#(.*)/s);
    if (hasUnencodedPassword(`${path}?${query}`)) throw unencodedPassword();
    if (STRAY_SECRET.test(path.replace(/\/\/[^/]*@/, ""))) throw strayParameter();
    if (/\/\/([^/?]*@)?[^/?@]*,[^/?@]*([/?]|$)/.test(path.replace(/\?.*/s, ""))) {
      throw invalidUrl("an HTTP URL can have only one server");
    }
    return { servers: [], path, query };
  }
  if (syntax === "file" && LOGIN.test(rest))
    throw invalidUrl(`${scheme}: there can be no user; write the path of a file`);
  if (/^\/\/([^/?\s]*@|[^/?\s]{2,}:)/.test(rest)) throw noUser(scheme);
  const [, path = "", query = ""] = (syntax === "file" ? FILE : WORDS).exec(rest) ?? [];
  if (STRAY_SECRET.test(path) || /^\/\/[^/?]*,password=/i.test(rest)) throw strayParameter();
  return { servers: [], path: decode(path), query };
}

function splitServers(scheme: string, rest: string, isName: boolean): Parts {
  const text = rest.replace(/^[^?]*/, (servers) => withoutRepeatedScheme(servers, scheme));
  const [, authority = "", written = "", query = ""] = PARTS.exec(text) ?? [];
  const isCutShort = NO_PORT.test(authority) && `${written}${query}`.includes("@");
  // A # has no meaning here.
  if (isCutShort || hasUnencodedPassword(`${scheme}:${text.replaceAll("#", "%23")}`)) throw unencodedPassword();
  if (STRAY_PARAMETER.test(written)) throw strayParameter();
  if (authority.endsWith(":") && written.startsWith("/")) {
    throw invalidUrl(`${scheme}: write the servers without a scheme of their own, and add ?tls=true for TLS`);
  }
  if (authority !== "" && STRAY_SERVER.test(written)) throw pathBetweenServers();
  const { servers, ...login } = readAuthority(authority);
  const path = decode(authority === "" ? written : written.replace(/\/$/, ""));
  // Without the slashes, a login lands in the path.
  if (authority === "" && (isName || written.includes("/"))) {
    checkServers(listOf(written.replace(/\/.*/s, "").replace(/\s+|%20/g, ",")));
  }
  if (!isName) return { ...login, servers, path, query };
  if (path !== "" && servers.length > 0 && !login.user) {
    throw invalidUrl(`${scheme}: the URL cannot have both a server and a path; write only one of them`);
  }
  return { ...login, servers: [], path: path || decode(servers.join(",")), query };
}

function noUser(scheme: string): Error {
  return invalidUrl(`${scheme}: there can be no user; write the adapter's options as ?option=value`);
}

function strayParameter(): Error {
  return invalidUrl(
    "the path of the URL contains a parameter. Write ? before the first one; in a name, write %26 for & and %3D for =",
  );
}

function unencodedPassword(): Error {
  return invalidUrl(
    "the URL has an @ after the end of its servers. In a password or token, write %2F for / and %3F for ?; " +
      "in a path, or the name of a service or database, write %40 for @",
  );
}
