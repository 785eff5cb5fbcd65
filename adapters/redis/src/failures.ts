import { DiscoveryError, type DiscoveryErrorCode, isDiscoveryError } from "@rollcall/core";

/** What messages say of a failed request. */
export interface Asked {
  readonly name: string;
  /** The address of the server, or the option `client`. */
  readonly server: string;
  /** The key and channel of the service, with which all other keys begin. */
  readonly key: string;
  readonly hasSentinel?: boolean;
  readonly sentinelErrors?: ReadonlyMap<string, string> | undefined;
}

type Rule = readonly [pattern: RegExp, code: DiscoveryErrorCode, advice?: string];

const LOG_IN = "Check user and password in the option url or auth. A password alone is written redis://:password@host";

/** For answers of the server, and for messages and codes of failed connections. The first one that matches counts. */
const RULES: readonly Rule[] = [
  [/^(NOAUTH|WRONGPASS|ERR.* (AUTH|password))/, "UNAUTHENTICATED", LOG_IN],
  [/^NOPERM/, "FORBIDDEN", "The user needs"],
  [/^READONLY/, "UNAVAILABLE", "This is a replica. Name the primary, or pass a client that asks Sentinel"],
  [/^(LOADING|BUSY|TRYAGAIN|ASK )/, "UNAVAILABLE", "The server responds when it is ready"],
  [/^(CLUSTERDOWN|MASTERDOWN|MOVED)/, "UNAVAILABLE", "See the state of the servers with CLUSTER INFO"],
  [/^OOM/, "UNAVAILABLE", "The server's memory is full. Raise maxmemory, or set a maxmemory-policy that evicts"],
  [/^(MISCONF|NOREPLICAS)/, "UNAVAILABLE", "The server accepts no writes. See its log"],
  [/^WRONGTYPE/, "MISCONFIGURED", "Another program uses this key. Choose another prefix"],
  [/^ERR (DB index|SELECT)/, "MISCONFIGURED", "Correct the database in the option url. A Cluster has only 0"],
  [/^ERR unknown command/, "MISCONFIGURED", "This is a Sentinel, or older than Redis 5. Correct the option url"],
  [/RESP type/, "INVALID_RESPONSE", "This is not a Redis server, or it requires TLS. Correct the option url"],
  [/timeout|no response|Disconnects/i, "TIMED_OUT", "Check that the server runs, and whether it has TLS"],
  [/client is closed/, "UNAVAILABLE", "Connect the client before you use the discovery, and close it later"],
  [/ALERT/, "UNAUTHENTICATED", "The server requires another client certificate. Set tls.cert and tls.key"],
  [/ERR_OSSL/, "MISCONFIGURED", "A certificate or key in the option tls is unusable"],
  [/CERT|SIGNATURE|ISSUER/, "MISCONFIGURED", "The server's certificate is not trusted. Set tls.ca or tls.servername"],
  [/^ERR /, "UNAVAILABLE"],
  [/^/, "UNAVAILABLE", "Check that the server runs, its address, and whether it requires TLS or a client certificate"],
];

const NO_PRIMARY = "The client reaches no primary. Check that the Sentinels have a quorum: SENTINEL CKQUORUM";

/** These come first for a client that asks Sentinel. */
const SENTINEL_RULES: readonly Rule[] = [
  [/^no response/, "TIMED_OUT", NO_PRIMARY],
  [/no valid master|None of the sentinels|max retries|ECONNREFUSED|isn't writeable/, "UNAVAILABLE", NO_PRIMARY],
];

const withoutArguments = (message: string) => message.replace(/(, with args.*|(?<![.?\s])[.?\s]+)$/s, "");

/**
 * Describes an error of a client. The cause has only its message and code, because the errors of ioredis have the
 * command, and so the password.
 */
export function toRedisError(
  thrown: unknown,
  { name, server, key, hasSentinel, sentinelErrors }: Asked,
): DiscoveryError {
  if (isDiscoveryError(thrown)) return thrown;
  const {
    message,
    code = "",
    redirectedTo,
  } = Object(thrown) as Partial<Record<"message" | "code" | "redirectedTo", string>>;
  const detail = withoutArguments(message || code || String(thrown));
  const rules = hasSentinel ? [...SENTINEL_RULES, ...RULES] : RULES;
  const [, kind, advice] = rules.find(([pattern]) => pattern.test(detail) || pattern.test(code)) as Rule;
  const rights = `~${key}* &${key.slice(key.lastIndexOf("{"))}* +psetex +pexpire +del +mget +sadd +srem +smembers +publish +subscribe +select`;
  const where = redirectedTo ? `${redirectedTo}, to which the Cluster at ${server} redirects` : server;
  const causes = [detail, ...(sentinelErrors?.values() ?? [])].map(withoutArguments).join("; ");
  const what = `${name}: ${where}: ${causes}.`;
  const text = advice ? `${what} ${advice}${kind === "FORBIDDEN" ? ` ${rights}` : ""}.` : what;
  return new DiscoveryError(kind, text, { adapter: name, cause: Object.assign(new Error(detail), code && { code }) });
}
