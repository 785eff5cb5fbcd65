import { DiscoveryError, type DiscoveryErrorCode, describeThrown } from "@rollcall/core";

const THROTTLED = /^(Throttling|RequestLimitExceeded|TooManyRequests)/;
const EXPIRED = /^(ExpiredToken|RequestExpired)/;
const REFUSED =
  /^(AuthFailure|UnrecognizedClient|InvalidClientTokenId|InvalidSignature|SignatureDoesNotMatch|IncompleteSignature|MissingAuthenticationToken)/;
const DENIED = /^(AccessDenied|UnauthorizedOperation)/;

/** An error of the SDK. */
interface Thrown {
  readonly name?: string;
  readonly code?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

const nameOf = (thrown: unknown) => String((Object(thrown) as Thrown).name);

export const isThrottled = (thrown: unknown) => THROTTLED.test(nameOf(thrown));
export const isRefused = (thrown: unknown) => EXPIRED.test(nameOf(thrown)) || REFUSED.test(nameOf(thrown));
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
  const { code = "", $metadata } = Object(thrown) as Thrown;
  const [name, status] = [nameOf(thrown), $metadata?.httpStatusCode];
  const said = describeThrown(thrown).replace(/\.?\s*(\n.*)?$/s, "");
  const fail = (code: DiscoveryErrorCode, what: string, retryable?: boolean) =>
    failure(adapter, code, `${action}${url === undefined ? "" : ` at ${url}`} failed: ${what}`, retryable);

  if (isThrottled(thrown)) return fail("UNAVAILABLE", `${name}. The account is at its rate limit. Raise pollMs.`);
  // The messages of these two can repeat the session token.
  if (EXPIRED.test(name)) return fail("UNAUTHENTICATED", `${name}. Renew the credentials, and check the clock.`, true);
  if (REFUSED.test(name)) return fail("UNAUTHENTICATED", `${name}. Check the credentials, the region and the clock.`);
  if (DENIED.test(name)) return fail("FORBIDDEN", `${said}. Allow ${action} in the role of the task or instance.`);
  if (name === "CredentialsProviderError") {
    return fail("UNAUTHENTICATED", `${said}. Give the task or instance a role, or set credentials.`, true);
  }
  if (said.includes("Region is missing")) return fail("MISCONFIGURED", `${said}. Set region or AWS_REGION.`);
  if (said.includes("credential object is not valid")) return fail("MISCONFIGURED", `${said}. Correct credentials.`);
  if (/CERT|SIGNATURE|ISSUER/.test(code)) {
    return fail("MISCONFIGURED", `${said}. Add the CA of the certificate to NODE_EXTRA_CA_CERTS.`);
  }
  if (status === undefined || status >= 500 || status === 429 || code === "ECONNRESET") {
    return fail("UNAVAILABLE", `${said}.`);
  }
  if (status < 300) return fail("INVALID_RESPONSE", `the response is not one of this API. Check url.`);
  // A deployment can create the cluster or the namespace later.
  return fail("MISCONFIGURED", `${name}: ${said}. Check the names and the region.`, name.includes("NotFound"));
}
