import { checkUnusedParts, unusedPartsOf } from "@rollcall/core/adapter";
import type { RedisUrl } from "./url.js";

/** These tune the application's own client. Core knows those for timeouts, retries and pools. */
const TUNING =
  /^(family|protocol|((client|connection)_?)?name|lazy_?connect|abort_?connect|no_?delay|enable_?(offline_?queue|ready_?check|auto_?pipelining)|decode_responses|encoding|health_check_interval)$/i;

/** The options that choose the keys. */
interface Prefixes {
  readonly prefix: string;
  readonly keyPrefix?: string;
}

/**
 * Checks the parameters that other clients read. The adapter does not follow those for the database or the keys, because
 * clients differ in which of them they read.
 *
 * @throws DiscoveryError `INVALID_OPTION` for a parameter that names other keys, or asks for TLS that the URL does not get
 */
export function checkUrlParts(text: string, { database, isSecure, user }: RedisUrl, prefixes: Prefixes): void {
  const { keyPrefix = "", prefix } = prefixes;
  const isUsed = (name: string, value: string) => {
    // A further parameter inside the value is reported on its own.
    if (name === "db" || name === "database") return value.replace(/[?;].*/s, "") === String(database);
    if (name === "tls" || name === "ssl") return (isSecure ? /^(true|1)$/i : /^(false|0)$/i).test(value);
    if (name === "ssl_cert_reqs") return (isSecure ? /^(cert_)?required$/i : /^(cert_)?none$/i).test(value);
    if (name === "username" || name === "password") return value === user?.[name];
    // With the option, the program has chosen, and the parameter is for its own client.
    const isChosen = prefixes.keyPrefix !== undefined || value === keyPrefix;
    return (name === "prefix" && value === prefix) || (/^(key_?prefix|prefix|namespace)$/i.test(name) && isChosen);
  };
  const parts = unusedPartsOf(text, { isUsed, tuning: TUNING });
  checkUnusedParts("redis", parts, {
    place: {
      does: `uses the keys that begin with ${keyPrefix}{${prefix}: in the database ${database}`,
      advice:
        "Remove it to stay in the present cluster. To move, stop all nodes, and set the option keyPrefix, or write the database into the path",
    },
    tls: isSecure
      ? {
          does: "uses TLS as the option tls says, and by default verifies the server",
          advice: "Remove it, or set that option",
          isSafe: true,
        }
      : { does: "connects without TLS, and sends any password in plain text", advice: "Write rediss:// for TLS" },
  });
}
