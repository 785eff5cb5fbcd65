import type { InstanceLike } from "@rollcall/core";
import {
  ADAPTER_RULES,
  type AdapterOptions,
  checkTlsNames,
  checkUnusedParts,
  connectionStringRule,
  hasUnencodedPassword,
  millisecondsRule,
  type OptionRules,
  optionRule,
  readOptions,
  requireOption,
  type TlsOptions,
  tlsRule,
} from "@rollcall/core/adapter";

/** Names and values of request headers. */
export type HttpHeaders = Readonly<Record<string, string>>;

/** Options of `httpDiscovery`. */
export interface HttpDiscoveryOptions extends AdapterOptions {
  /** The `http` or `https` URL that lists the nodes. A user and a password in it are sent as basic authentication. */
  readonly url: string | URL;
  /**
   * Reads a response in your own format: it turns the body into instances or `host:port` strings. It should throw for a
   * body that it does not understand. Default: reads Prometheus' `http_sd` format, or a JSON array of instances and
   * strings.
   */
  readonly parse?: ((body: string) => Iterable<InstanceLike> | PromiseLike<Iterable<InstanceLike>>) | undefined;
  /** Port for the entries that have no port of their own. Default: none, so every entry needs a port. */
  readonly defaultPort?: number | undefined;
  /**
   * Headers for each request, such as `authorization`. The adapter calls a function for each lookup, so that a token
   * can be rotated. Default: none.
   */
  readonly headers?: HttpHeaders | (() => HttpHeaders | PromiseLike<HttpHeaders>) | undefined;
  /**
   * Certificates for an `https` URL. The adapter calls a function for each lookup, so that certificates can be
   * replaced. Default: the CAs that Node.js trusts, and no client certificate.
   */
  readonly tls?: TlsOptions | (() => TlsOptions | PromiseLike<TlsOptions>) | undefined;
  /** A Unix socket to connect to instead of the host of `url`, such as `/var/run/docker.sock`. Default: none. */
  readonly socketPath?: string | undefined;
  /** Time between a response and the next request, in milliseconds. Default 5,000. */
  readonly pollMs?: number | undefined;
  /** Timeout of a lookup with all its pages, in milliseconds. Default 3,000. */
  readonly timeoutMs?: number | undefined;
  /** Maximum size of all pages of a listing after decompression, in bytes. Default 16,777,216. */
  readonly maxBytes?: number | undefined;
}

/** The defaults of `httpDiscovery`. */
export const HTTP_DEFAULTS = Object.freeze({ pollMs: 5_000, timeoutMs: 3_000, maxBytes: 16 * 2 ** 20 });

export type CompleteOptions = Omit<HttpDiscoveryOptions, "url" | keyof typeof HTTP_DEFAULTS> &
  Readonly<Record<keyof typeof HTTP_DEFAULTS, number>> & { readonly url: URL };

const URL_RULE = connectionStringRule(
  "a URL that begins with http:// or https://",
  (url) => /^\s*https?:\/\//i.test(url) && URL.canParse(url),
);
const ENCODED = "a URL in which a password has its / ? and # percent-encoded, and a path its @ (%40)";

const RULES: OptionRules<HttpDiscoveryOptions> = {
  ...ADAPTER_RULES,
  url: { ...URL_RULE, causeOf: (url) => URL_RULE.causeOf?.(url ?? ""), isRequired: true },
  parse: optionRule.callable,
  defaultPort: optionRule.port,
  headers: tlsRule("an object of strings, or a function that returns one"),
  tls: tlsRule("an object, or a function that returns one"),
  socketPath: optionRule.text,
  pollMs: millisecondsRule(10),
  timeoutMs: millisecondsRule(1),
  maxBytes: optionRule.whole(1, 2 ** 28),
};

/** @throws DiscoveryError `INVALID_OPTION` */
export function readHttpOptions(given: HttpDiscoveryOptions): CompleteOptions {
  const options = readOptions("httpDiscovery", given, RULES, HTTP_DEFAULTS);
  const url = new URL(options.url);
  const need = requireOption.bind(null, "httpDiscovery");
  need("url", !hasUnencodedPassword(String(options.url).trim()), ENCODED);
  need("tls", options.tls === undefined || url.protocol === "https:", "left out unless url begins with https://");
  if (typeof options.tls === "object") checkTlsNames("httpDiscovery: tls", options.tls);
  if (url.hash !== "") {
    const advice = "Only discoveryFromUrl reads options there. Pass them as options, or write %23 for the character";
    checkUnusedParts("http", [{ part: "the text after the # in the URL", topic: "other", advice }]);
  }
  return { ...options, url } as CompleteOptions;
}
