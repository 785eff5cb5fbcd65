import { checkUnusedParts, type UnusedPart, unusedPartsOf } from "@rollcall/core/adapter";
import { type MongodbUrl, namedDatabaseOf } from "./url.js";

/** The driver accepts these parameters, and ignores them while TLS is off. */
const NEED_TLS = [
  "tlsCAFile",
  "tlsCRLFile",
  "tlsCertificateKeyFile",
  "tlsCertificateKeyFilePassword",
  "servername",
  "ca",
  "cert",
  "key",
];
/** It ignores these too, but they ask for no protection. */
const SKIP_CHECKS = ["tlsAllowInvalidCertificates", "tlsAllowInvalidHostnames", "tlsInsecure", "rejectUnauthorized"];

/** The values of these parameters are lists, and `readPreferenceTags` can be repeated. */
const COMPOUND = /^(authMechanismProperties|readPreferenceTags)$/i;

/** The options that take precedence over the URL. */
interface Overrides {
  readonly database?: string;
  readonly tls?: object;
}

/**
 * Checks the parts of a URL that the driver accepts and does not use. The driver refuses unknown parameters itself.
 *
 * @throws DiscoveryError `INVALID_OPTION`
 */
export function checkUrlParts(url: MongodbUrl, options: Overrides): void {
  const query = new URLSearchParams(/^[^?#]*\?([^#]*)/.exec(url.rest)?.[1]);
  const parameters = new Map(Array.from(query, ([name, value]) => [name.toLowerCase(), value]));
  const asked = parameters.get("tls") ?? parameters.get("ssl");
  const isSecure = options.tls !== undefined || (asked === undefined ? url.scheme !== "mongodb://" : asked === "true");
  const parts = misplacedPartsOf(url, options);
  // If `tls=true` is only misplaced, the parameters that need it are no further mistake.
  const isExplained = isSecure || parts.some(({ topic }) => topic === "tls");
  const has = (name: string) => parameters.has(name.toLowerCase());
  const idle = isExplained ? undefined : [...NEED_TLS, ...SKIP_CHECKS].find(has);
  const asksForProtection = NEED_TLS.some(has) || parameters.get("rejectunauthorized") === "true";
  const ofTls: UnusedPart[] = idle ? [{ part: `the parameter ${idle} in the URL`, topic: "tls" }] : [];
  checkUnusedParts("mongodb", [...parts, ...ofTls], {
    place: placeOf(url, options),
    tls: {
      does: isSecure ? "uses TLS without that part" : "connects without TLS",
      advice: "Write tls=true",
      // A template can turn TLS off and keep its files.
      isSafe: isSecure || (idle !== undefined && (asked === "false" || !asksForProtection)),
    },
  });
}

function misplacedPartsOf(url: MongodbUrl, { database }: Overrides): UnusedPart[] {
  const path = database === undefined ? /^\/([^?#]+)/.exec(url.rest)?.[1] : undefined;
  // The driver prefers the database in the path to `dbName`.
  const isUsed = (name: string, value: string) => !/^dbName$/i.test(name) || path === undefined || value === path;
  const parts = unusedPartsOf(`${url.scheme}server${url.rest}`, { isUsed, compound: COMPOUND });
  if (!path?.includes("=")) return parts;
  // MongoDB has created a database such as `shop&tls=true`, and a corrected URL would name another one.
  const keep = "To keep the present data, also set the option database to all of the present path after the /";
  return parts.map((part) => (part.advice === undefined ? part : { ...part, advice: `${part.advice}. ${keep}` }));
}

function placeOf(url: MongodbUrl, { database }: Overrides) {
  if (database !== undefined) return { does: "uses the option database", advice: "Remove that part", isSafe: true };
  if (namedDatabaseOf(url) === undefined)
    return { does: "uses the database test", advice: 'To keep the present data, write database: "test"' };
  return {
    does: "uses the database that the URL names first",
    advice: "To keep the present data, set the option database to that name",
  };
}
