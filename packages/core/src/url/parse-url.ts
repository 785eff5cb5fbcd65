import { DiscoveryError } from "../contract/discovery-error.js";
import { fileError, hasUnencodedPassword, secretText } from "../text/secrets.js";
import type { AdapterDescription, AdapterUrl } from "./adapter-description.js";

const PARTS = /^(?:\/\/([^/?]*)\/?)?([^?]*)(?:\?(.*))?$/s;
const WORDS = /^((?:"[^"]*"|'[^']*'|[^?])*)\??(.*)$/s;
const FILE = /^(?:\/\/(?:\/(?=[a-z]:))?)?([^?]*)\??(.*)$/is;
/** Credentials where a path should be. Messages would show them. */
const LOGIN = /^(\/\/)?[^/]*:[^\\/].*@|^\/\/[^/]*@|password\s*=/is;
/** Ends in something other than a number where a port would be, as `user:password` does. */
const NO_PORT = /:\d*[^\d,:@\]][^,:@\]]*$/;
/** Options of adapters that are numbers, and those that are lists even if they have one entry. */
const NUMBER = /Ms$|^(defaultPort|maxBytes|maxInstances|ndots|port)$/;
const LIST = /^(interfaces|searchDomains|servers|urls)$/;
/** Options that are objects of a program. */
const OBJECT = /^(client|clock|ec2Client|random)$/;

/** The error for a wrong URL. The message must not quote the URL, which can contain a password. */
export function invalidUrl(message: string): DiscoveryError {
  return new DiscoveryError("INVALID_OPTION", message);
}

/** Removes white space, and the quotes that `docker run --env-file` leaves around a value. */
function unwrapped(written: string): string {
  return written.trim().replace(/^(["'])(.*)\1$/s, "$2");
}

/** In lower case. Undefined if the string does not begin with a scheme. */
export function schemeOf(written: string): string | undefined {
  return /^([a-z][a-z\d+.-]*):/i.exec(unwrapped(written))?.[1]?.toLowerCase();
}

/** @throws DiscoveryError `INVALID_OPTION`, which contains no secret */
export function parseUrl(
  written: string,
  { syntax, optionNames, acceptsUser }: Partial<AdapterDescription>,
): AdapterUrl {
  const scheme = schemeOf(written);
  if (scheme === undefined) throw invalidUrl("the URL has no scheme");
  const text = unwrapped(written);
  if (syntax === "http") {
    const [path = "", fragment = ""] = text.split(/#(.*)/s);
    if (hasUnencodedPassword(`${path}?${fragment}`)) throw unencodedPassword();
    return { scheme, servers: [], path, options: parseOptions(fragment, optionNames) };
  }
  const { authority, path, query } = split(scheme, text.slice(scheme.length + 1), syntax);
  const at = authority.lastIndexOf("@");
  if (at > 0 && !acceptsUser) {
    throw invalidUrl(`${scheme}: there can be no user; write the adapter's options as ?option=value`);
  }
  const [name = "", password] = authority.slice(0, Math.max(0, at)).split(/:(.*)/s);
  const servers = listOf(authority.slice(at + 1));
  return {
    scheme,
    ...(at > 0 && { user: { name: decode(name), ...(password !== undefined && { password: decode(password) }) } }),
    ...(syntax === "name" ? { servers: [], path: decode(path || servers.join(",")) } : { servers, path: decode(path) }),
    options: parseOptions(query, optionNames),
    ...(query && { query }),
  };
}

/** Splits what follows the scheme. */
function split(scheme: string, rest: string, syntax: AdapterDescription["syntax"]) {
  const isFile = syntax === "file";
  if (isFile && LOGIN.test(rest)) throw invalidUrl(`${scheme}: there can be no user; write the path of a file`);
  if (isFile || (syntax === "words" && !rest.startsWith("//"))) {
    const [, path = "", query = ""] = (isFile ? FILE : WORDS).exec(rest) ?? [];
    return { authority: "", path, query };
  }
  // As in `NATS_URL`, each server of a list may have the scheme.
  const text = rest.replace(/^[^?]*/, (servers) => servers.replaceAll(`,${scheme}://`, ","));
  const [, authority = "", path = "", query = ""] = PARTS.exec(text) ?? [];
  const isCutShort = NO_PORT.test(authority) && `${path}${query}`.includes("@");
  // A # has no meaning here.
  if (isCutShort || hasUnencodedPassword(`${scheme}:${text.replaceAll("#", "%23")}`)) throw unencodedPassword();
  return { authority, path: authority === "" ? path : path.replace(/\/$/, ""), query };
}

function unencodedPassword(): DiscoveryError {
  return invalidUrl(
    "the URL has an @ after the end of its servers. In a password or token, write %2F for / and %3F for ?; " +
      "in a path, or the name of a service or database, write %40 for @",
  );
}

function listOf(text: string): string[] {
  return text
    .split(",")
    .map((entry) => entry.trim())
    .filter((entry) => entry !== "");
}

/** `datacenter=dc2&tls.ca=@ca.pem` becomes `{ datacenter: "dc2", tls: { ca: "-----BEGIN…" } }`. */
function parseOptions(query: string, names: RegExp | undefined): Record<string, unknown> {
  const options: Record<string, unknown> = {};
  for (const pair of query.split("&")) {
    if (pair === "") continue;
    const [written = "", value = ""] = pair.split(/=(.*)/s);
    if (names && !names.test(decode(written))) continue;
    const [name = "", part] = decode(written).split(/\.(.*)/s);
    if (OBJECT.test(name)) throw invalidUrl(`the option ${name} is for programs only`);
    const read = readValue(part ?? name, decode(value));
    // `tls=true` is TLS with all defaults.
    if (part === undefined) options[name] = name === "tls" && read === true ? {} : read;
    else if (Object.hasOwn(Object(options[name]), part)) throw invalidUrl(`the option ${name}.${part} is given twice`);
    else options[name] = { ...Object(options[name]), [part]: read };
  }
  return options;
}

function readValue(name: string, text: string): unknown {
  if (text.startsWith("@")) return readSecret(name, text.slice(1));
  if (text === "true" || text === "false") return text === "true";
  if (LIST.test(name)) return listOf(text);
  // What is no number stays a text, which the adapter's message can show.
  return NUMBER.test(name) && /^\d+(\.\d+)?$/.test(text) ? Number(text) : text;
}

function readSecret(name: string, file: string): string {
  try {
    return secretText(process.getBuiltinModule("node:fs").readFileSync(file));
  } catch (error) {
    throw invalidUrl(`cannot read the file for ${name}: ${fileError(error).message}`);
  }
}

/** Unlike `URLSearchParams`, it leaves `+` as it is, which tokens contain. */
export function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalidUrl("the URL contains a % that does not begin an escape; write %25 for the character itself");
  }
}
