import { DiscoveryError, type DiscoveryErrorCode } from "@rollcall/core";
import { describeThrown } from "@rollcall/core/adapter";
import { RESPONSE_TOO_LARGE } from "./response-limit.js";

const THROTTLED = /^(Throttling|RequestLimitExceeded|TooManyRequests)/;
const EXPIRED = /^(ExpiredToken|RequestExpired)/;
const REFUSED =
  /^(AuthFailure|UnrecognizedClient|InvalidClientTokenId|InvalidSignature|SignatureDoesNotMatch|IncompleteSignature|MissingAuthenticationToken)/;
const DENIED = /^(AccessDenied|UnauthorizedOperation)/;
/** The names that the SDK gives an error if the body has no error code of AWS, or cannot be parsed. */
const FOREIGN = /^(Unknown|(Unknown|Syntax|Type)?Error|\d+)$/;

/** An error of the SDK. */
interface Thrown {
  readonly name?: string;
  readonly code?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
  /** Also present if the body is unreadable. */
  readonly $response?: { readonly statusCode?: number; readonly headers?: Readonly<Record<string, string>> };
}

const nameOf = (thrown: unknown) => String((Object(thrown) as Thrown).name);

function statusOf(thrown: unknown): number | undefined {
  const { $metadata, $response } = Object(thrown) as Thrown;
  return $response?.statusCode ?? $metadata?.httpStatusCode;
}

/** The header `Retry-After` of a server that is busy: seconds, or a date. */
export function retryAfterOf(thrown: unknown): string | undefined {
  const isBusy = THROTTLED.test(nameOf(thrown)) || [429, 503].includes(Number(statusOf(thrown)));
  return isBusy ? (Object(thrown) as Thrown).$response?.headers?.["retry-after"] : undefined;
}

export const isThrottled = (thrown: unknown) =>
  THROTTLED.test(nameOf(thrown)) || statusOf(thrown) === 429 || retryAfterOf(thrown) !== undefined;
export const lacksRegion = (thrown: unknown) => describeThrown(thrown).includes("Region is missing");
export const isRefused = (thrown: unknown) => EXPIRED.test(nameOf(thrown)) || REFUSED.test(nameOf(thrown));
export const isDenied = (thrown: unknown) => DENIED.test(nameOf(thrown));
export const isUnknownService = (thrown: unknown) => nameOf(thrown).startsWith("ServiceNotFound");

export function failure(adapter: string, code: DiscoveryErrorCode, what: string, retryable?: boolean): DiscoveryError {
  return new DiscoveryError(code, `${adapter}: ${what}`, { adapter, ...(retryable !== undefined && { retryable }) });
}

/**
 * Translates an error of the SDK. The result has no `cause`, because that contains the signed request.
 *
 * @param action as in IAM, such as `ecs:ListTasks`
 */
export function explain(adapter: string, action: string, url: string | undefined, thrown: unknown): DiscoveryError {
  const { code = "" } = Object(thrown) as Thrown;
  const [name, status, retryAfter] = [nameOf(thrown), statusOf(thrown), retryAfterOf(thrown)];
  const detail = describeThrown(thrown).replace(/\n.*/s, "").trimEnd().replace(/\.$/, "");
  const where = url === undefined ? "" : ` at ${url}`;
  const how = status === undefined ? "" : ` with status ${status}`;
  const wait = retryAfter === undefined ? "" : ` The next request waits for Retry-After (${retryAfter}).`;
  const fail = (code: DiscoveryErrorCode, what: string, retryable?: boolean) =>
    failure(adapter, code, `${action}${where} failed${how}: ${what}${wait}`, retryable);

  if (code === RESPONSE_TOO_LARGE) return fail("INVALID_RESPONSE", `${detail}. Check url, and any proxy on the way.`);
  if (THROTTLED.test(name)) return fail("UNAVAILABLE", `${name}. The account is at its rate limit. Raise pollMs.`);
  // The messages of these two can repeat the session token.
  if (EXPIRED.test(name)) return fail("UNAUTHENTICATED", `${name}. Renew the credentials, and check the clock.`, true);
  if (REFUSED.test(name)) return fail("UNAUTHENTICATED", `${name}. Check the credentials, the region and the clock.`);
  if (DENIED.test(name)) return fail("FORBIDDEN", `${detail}. Allow ${action} in the role of the task or instance.`);
  if (name === "CredentialsProviderError") {
    return fail("UNAUTHENTICATED", `${detail}. Give the task or instance a role, or set credentials.`, true);
  }
  if (lacksRegion(thrown)) return fail("MISCONFIGURED", `${detail}. Set region or AWS_REGION.`);
  if (detail.includes("credential object is not valid"))
    return fail("MISCONFIGURED", `${detail}. Correct credentials.`);
  if (/CERT|SIGNATURE|ISSUER/.test(code)) {
    return fail("MISCONFIGURED", `${detail}. Add the CA of the certificate to NODE_EXTRA_CA_CERTS.`);
  }
  if (status === undefined || code === "ECONNRESET") return fail("UNAVAILABLE", `${detail}.`);
  const foreign = "the response is not one of this API. Check url, and any proxy on the way.";
  if (status >= 500 || status === 429) return fail("UNAVAILABLE", FOREIGN.test(name) ? foreign : `${detail}.`);
  if (status < 300) return fail("INVALID_RESPONSE", foreign);
  if (FOREIGN.test(name)) return fail("MISCONFIGURED", foreign);
  // A deployment can create the cluster or the namespace later.
  return fail("MISCONFIGURED", `${name}: ${detail}. Check the names and the region.`, name.includes("NotFound"));
}
