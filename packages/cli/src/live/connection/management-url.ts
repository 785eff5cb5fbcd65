import { hasUnencodedPassword } from "@rollcall/core/internal";
import { UsageError } from "../../command-line/command.js";
import { PROXY_VARIABLE } from "./proxy-login.js";

/** `MANAGEMENT_PORT` of `@rollcall/management`, which takes too long to load for one number. */
export const DEFAULT_PORT = 7733;

const EXAMPLES = "10.0.0.5:7733 or https://orders.example/cluster";
/** At the end of an address that was copied from a request. */
const ROUTE = /\/(?:live|ready|members|explain|nodes|events|metrics|leave|down)\/?$/;
/** What servers print that listen on all addresses. */
const ANY_HOST = /^(0\.0\.0\.0|\[::\])$/;

/**
 * Reads the address of a management as users type it: `10.0.0.5`, `:8080`, `orders-1:8080/cluster`, or a URL.
 *
 * @returns a URL with a slash at the end
 * @throws UsageError
 */
export function parseManagementUrl(typed: string): URL {
  const text = typed.trim();
  // The text can contain a password.
  const invalid = new UsageError(
    `--url has to be an address such as ${EXAMPLES}${text.includes("@") ? "" : `, not "${text}"`}`,
  );
  let url: URL;
  try {
    url = new URL(/^[a-z][a-z\d+.-]*:\/\//i.test(text) ? text : withScheme(text));
  } catch {
    throw invalid;
  }
  if (!/^https?:$/.test(url.protocol)) throw invalid;
  if (url.username !== "" || url.password !== "" || hasUnencodedPassword(url.href))
    throw new UsageError(
      `--url can have no user; the login of a proxy belongs in ${PROXY_VARIABLE}, and the token of the management in a file, see --token-file`,
    );
  if (ANY_HOST.test(url.hostname)) url.hostname = "localhost";
  url.search = "";
  url.hash = "";
  url.pathname = `${url.pathname.replace(ROUTE, "").replace(/\/+$/, "")}/`;
  return url;
}

/** For a text without one: `http`, and the default port. */
function withScheme(text: string): string {
  const [, authority = "", path = ""] = /^([^/?#]*)(.*)$/s.exec(text) ?? [];
  if (/^:?\d+$/.test(authority)) return `http://localhost:${authority.replace(":", "")}${path}`;
  // An IPv6 address without brackets has no port.
  const host = /^[\da-f]*:[\da-f:.]*:[\da-f:.]*$/i.test(authority) ? `[${authority}]` : authority;
  return `http://${host}${/:\d+$/.test(host) ? "" : `:${DEFAULT_PORT}`}${path}`;
}
