import { DiscoveryError, type DiscoveryErrorCode } from "@rollcall/core";
import { decodeText, describeThrown, hideSecrets } from "@rollcall/core/adapter";
import type { Reply } from "./get.js";

/** Maximum length of the body in a message, in characters. */
const EXCERPT = 200;
/** Shorter words of headers and URLs are not taken for secrets. */
const SHORTEST_SECRET = 4;

type Meaning = readonly [code: DiscoveryErrorCode, advice: string];

/** By the code of Node.js or OpenSSL. The first match counts. */
const NETWORK: readonly (readonly [RegExp, ...Meaning])[] = [
  [/ALERT|CERTIFICATE_REQUIRED/, "MISCONFIGURED", "The server refuses the TLS handshake. Check tls.cert and tls.key."],
  [/CERT|SIGNATURE|ISSUER/, "MISCONFIGURED", "The server's certificate is not trusted. Set tls.ca or tls.servername."],
  [/^ERR_OSSL/, "MISCONFIGURED", "Check the certificates and the key in tls."],
  [/^ERR_SSL|EPROTO/, "MISCONFIGURED", "The server may not speak TLS. Check the scheme and the port of url."],
  [/^ERR_(INVALID|HTTP_INVALID)/, "MISCONFIGURED", "Correct headers and tls."],
  [/^HPE_/, "INVALID_RESPONSE", "The server does not speak HTTP/1. Check the scheme and the port of url."],
  [/^Z_/, "INVALID_RESPONSE", "The compressed response is damaged."],
  [/EACCES/, "FORBIDDEN", "Allow this user to connect."],
];

function meaningOf(status: number): Meaning {
  if (status === 401) return ["UNAUTHENTICATED", "Check the credentials in headers or url."];
  if (status === 403) return ["FORBIDDEN", "Allow these credentials to read the URL."];
  if (status === 407) return ["UNAUTHENTICATED", "Check the credentials in HTTP_PROXY or HTTPS_PROXY."];
  if (status >= 500 || status === 408 || status === 429) return ["UNAVAILABLE", ""];
  if (status < 300) return ["INVALID_RESPONSE", "A listing needs status 200, even if it is empty."];
  return ["MISCONFIGURED", "Check url and headers."];
}

/** The errors of one lookup. They contain none of its secrets, even if the server repeats them. */
export class Failures {
  readonly #name: string;
  readonly #secrets: readonly string[];

  /** @param sent the values that may be secret */
  constructor(name: string, sent: readonly string[] = []) {
    this.#name = name;
    this.#secrets = sent
      .flatMap((value) => value.replace(/^(Basic|Bearer) /i, "").split(/\s+/))
      .filter(({ length }) => length >= SHORTEST_SECRET);
  }

  error(code: DiscoveryErrorCode, what: string, retryable?: boolean): DiscoveryError {
    const details = { adapter: this.#name, ...(retryable !== undefined && { retryable }) };
    return new DiscoveryError(code, `${this.#name}: ${hideSecrets(what, this.#secrets)}`.trimEnd(), details);
  }

  network(thrown: unknown): DiscoveryError {
    const own = String((thrown as NodeJS.ErrnoException).code);
    const [, code = "UNAVAILABLE", advice = ""] = NETWORK.find(([pattern]) => pattern.test(own)) ?? [];
    return this.error(code, `the request failed: ${describeThrown(thrown).trim()} (${own}). ${advice}`);
  }

  status({ body, status }: Reply): DiscoveryError {
    const [code, advice] = meaningOf(status);
    // Some registries respond with 404 until the first instance has registered.
    const retryable = status === 404 ? true : undefined;
    return this.error(
      code,
      `the server responded with status ${status} and ${this.excerpt(body)}. ${advice}`,
      retryable,
    );
  }

  excerpt(body: Buffer): string {
    const text = hideSecrets(decodeText(body.subarray(0, 10 * EXCERPT)), this.#secrets)
      .replaceAll(/\s+/g, " ")
      .trim();
    return text === "" ? "an empty body" : `the body ${JSON.stringify(text.slice(0, EXCERPT))}`;
  }
}
