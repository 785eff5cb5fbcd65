import { checkUnusedParts, type UnusedPart, unusedPartsOf } from "@rollcall/core/adapter";
import { databaseOf, type MongodbUrl } from "./url.js";

/** The driver accepts these parameters, and ignores them while TLS is off. */
const NEED_TLS = [
  "tlsCAFile",
  "tlsCRLFile",
  "tlsCertificateKeyFile",
  "tlsCertificateKeyFilePassword",
  "tlsAllowInvalidCertificates",
  "tlsAllowInvalidHostnames",
  "tlsInsecure",
  "rejectUnauthorized",
  "servername",
  "ca",
  "cert",
  "key",
];

/** The values of these parameters are lists, and `readPreferenceTags` can be repeated. */
const COMPOUND = /^(authMechanismProperties|readPreferenceTags)$/i;

/** The options that take precedence over the URL. */
interface Overrides {
  readonly database?: string;
  readonly tls?: object;
}

/** Warns of the parts of a URL that the driver accepts and does not use. The driver refuses unknown parameters itself. */
export function checkUrlParts(url: MongodbUrl, options: Overrides): void {
  const query = new URLSearchParams(/^[^?#]*\?([^#]*)/.exec(url.rest)?.[1]);
  const parameters = new Map(Array.from(query, ([name, value]) => [name.toLowerCase(), value]));
  const asked = parameters.get("tls") ?? parameters.get("ssl");
  const isSecure = options.tls !== undefined || (asked === undefined ? url.scheme !== "mongodb://" : asked === "true");
  const database = options.database ?? databaseOf(url);
  // The driver prefers the database in the path to `dbName`.
  const hasPath = /^\/[^?#]/.test(url.rest) && options.database === undefined;
  const isUsed = (name: string, value: string) => !/^dbName$/i.test(name) || !hasPath || value === database;
  const parts = unusedPartsOf(`${url.scheme}server${url.rest}`, { isUsed, compound: COMPOUND });
  // If `tls=true` is only misplaced, the parameters that need it are no further mistake.
  const isExplained = isSecure || parts.some(({ topic }) => topic === "tls");
  const idle = isExplained ? undefined : NEED_TLS.find((name) => parameters.has(name.toLowerCase()));
  const ofTls: UnusedPart[] = idle ? [{ part: `the parameter ${idle} in the URL`, topic: "tls" }] : [];
  checkUnusedParts("mongodb", [...parts, ...ofTls], {
    place: {
      // Any other name can contain a parameter.
      does: /^[\w-]+$/.test(database) ? `uses the database ${database}` : "uses the database that the URL names first",
      advice: "To keep the present data, set the option database to that name",
    },
    tls: {
      does: isSecure ? "uses TLS without that part" : "connects without TLS",
      advice: "Write tls=true",
      // A template can turn TLS off and keep its files, and a parameter that skips a check asks for no protection.
      isSafe: isSecure || (idle !== undefined && (asked === "false" || /Invalid|Insecure/.test(idle))),
    },
  });
}
