import type { X509Certificate } from "node:crypto";
import type { Endpoint } from "@rollcall/core";
import { checkValues, nearestNames, type OptionRule, type OptionRules, optionRule } from "@rollcall/core/internal";
import { ClusterError } from "../cluster-error.js";
import type { UniqueNode } from "../members/node.js";
import type { SecretFile } from "../secrets.js";

/**
 * The path of a file, or the content: a text with `-----BEGIN`, or bytes. PEM or DER. Only files are reloaded.
 *
 * One PEM file can contain the certificates and the key, in any order. An intermediate CA works without its root. For
 * base64, pass `Buffer.from(text, "base64")`. Convert a PKCS#12 file with `openssl pkcs12 -in node.p12 -nodes -out
 * node.pem`, and add `-legacy` for files of old Windows and Java versions.
 */
export type TlsMaterial = string | Uint8Array;

/**
 * Decides whether a trusted certificate belongs to the node that presents it: `true`, or the reason why not, which
 * both sides show. Both sides call it during every handshake. A node also calls it with its own certificate, when it
 * loads its files. It must not return a promise.
 *
 * A promise or an exception counts as a refusal. For asynchronous checks, use `settings.admission`. To bind each node
 * to the address in its certificate, the patterns `["DNS:{host}", "IP:{host}"]` are enough.
 */
export type PeerCheck = (certificate: X509Certificate, claimed: UniqueNode) => boolean | string;

/** Certificates for TLS between nodes, and how they are checked. Durations are milliseconds. */
export interface TlsSettings {
  /** Certificates of the authorities that sign those of the nodes. No others are trusted, not even the system's. */
  ca: TlsMaterial | readonly TlsMaterial[];
  /** Certificate of this node, for `serverAuth` and `clientAuth`, with those of intermediate authorities. */
  certificate: TlsMaterial;
  /** Private key of the certificate. */
  key: TlsMaterial;
  /** Passphrase of the key. `{ file }` names a file that contains it. Default: none. */
  passphrase?: string | SecretFile | undefined;
  /**
   * Whether a connecting node must present a certificate too. With `false`, any process that reaches the port can join,
   * unless there is a `secret`. Default `true`.
   */
  mutual?: boolean | undefined;
  /** Lowest accepted version of TLS. Default `TLSv1.3`. */
  minVersion?: "TLSv1.2" | "TLSv1.3" | undefined;
  /**
   * Name that must be in the certificate of the node that is connected to. A text is a name that all certificates have;
   * a function returns the name; `false` accepts any certificate of `ca`. Default: the host name or IP address that is
   * connected to.
   */
  serverName?: string | false | ((dialled: Endpoint) => string | false) | undefined;
  /**
   * Which certificate belongs to which node. A pattern, or several of which one must match, is compared with each name
   * in the certificate, written `DNS:…`, `IP:…`, `URI:…` or `email:…`. `*` stands for anything without `.` and `/`;
   * `{host}`, `{port}` and `{system}` stand for what the node claims to be. A function decides by itself. Default: any
   * certificate of `ca` is valid for any node.
   */
  verifyPeer?: string | readonly string[] | PeerCheck | undefined;
  /** Interval at which the files are read again. `Infinity` turns it off. Default 10,000. */
  reloadEveryMs?: number | undefined;
  /** Time after a reload within which older connections are replaced, one by one. Default: connections stay open. */
  renewWithinMs?: number | undefined;
  /** Time before the certificate expires at which the node warns. Default: a fifth of the lifetime, at most 14 days. */
  warnBeforeExpiryMs?: number | undefined;
}

/** A certificate for display. Times are in ISO 8601. */
export interface CertificateExplanation {
  readonly subject: string;
  readonly issuer: string;
  /** As `DNS:…`, `IP:…`, `URI:…`. */
  readonly names: readonly string[];
  readonly validFrom: string;
  readonly expires: string;
  /** SHA-256, as `openssl x509 -fingerprint -sha256` shows it. */
  readonly fingerprint: string;
  /** SHA-256 of the public key, in base64. It stays the same if a CA is renewed with its key. */
  readonly keyFingerprint?: string | undefined;
}

/** Failed TLS handshakes of incoming connections from one address. */
export interface TlsFailureExplanation {
  readonly address: string;
  readonly count: number;
  /** The latest error. */
  readonly code: string;
  readonly message: string;
  readonly agoMs: number;
}

/** The state of a node's TLS: its certificate, the authorities that it trusts, and errors. Plain data. */
export interface TlsExplanation {
  readonly certificate: CertificateExplanation;
  readonly authorities: readonly CertificateExplanation[];
  /** The length of `authorities`, which reports on a whole cluster may shorten. */
  readonly authorityCount: number;
  /** The CAs that vouch for the certificate, beginning with its issuer, as far as this node has them. */
  readonly chain: readonly CertificateExplanation[];
  /** Those of the certificate and its chain that expire within `warnBeforeExpiryMs`, or have expired. */
  readonly expiring?: readonly { readonly fingerprint: string; readonly hasExpired: boolean }[];
  /** Why a node with the same settings would refuse the files in use. */
  readonly problems?: readonly { readonly code: string; readonly message: string }[];
  readonly mutual: boolean;
  readonly minVersion: string;
  /** The number of reloads since the start, and the age of the current credentials. */
  readonly reloads: number;
  readonly loadedAgoMs: number;
  /** Why the current files are not used, or only in part. Undefined if there is no error. */
  readonly reloadError: { readonly code: string; readonly message: string; readonly agoMs: number } | undefined;
  /** All open connections, and those opened before the latest reload. */
  readonly connections: { readonly open: number; readonly older: number };
  /** Failed incoming TLS handshakes: the latest 64 addresses, newest first. */
  readonly failures: readonly TlsFailureExplanation[];
}

const isText = optionRule.text.holds;
const isFunction = optionRule.callable.holds;
const isMaterial = (value: unknown) => isText(value) || (value instanceof Uint8Array && value.length > 0);
/** Whether all of several values satisfy a condition, or the only one. */
const all = (value: unknown, holds: (one: unknown) => boolean) => {
  const values: readonly unknown[] = Array.isArray(value) ? value : [value];
  return values.length > 0 && values.every(holds);
};
const atLeast = (least: number): OptionRule => ({
  what: `a number of milliseconds, at least ${least}`,
  holds: optionRule.atLeast(least).holds,
});

/** The valid prefixes of a pattern. */
const NAME_TYPES = /^(DNS|IP|URI|email):./;
/** An unknown field would be compared literally and match no name. */
const OTHER_FIELD = /\{(?!(host|port|system)\})/;
const isPattern = (value: unknown) =>
  isText(value) && NAME_TYPES.test(String(value)) && !OTHER_FIELD.test(String(value));

const MATERIAL = "the path of a PEM file, or its content as a string or bytes";

const RULES: OptionRules<TlsSettings> = {
  ca: { what: `${MATERIAL}, or several of them`, holds: (value) => all(value, isMaterial), isRequired: true },
  certificate: { what: MATERIAL, holds: isMaterial, isRequired: true },
  key: { what: MATERIAL, holds: isMaterial, isRequired: true },
  passphrase: {
    what: "a string, or { file } with the path of a file that has it",
    holds: (value) => typeof value === "string" || isText((value as { readonly file?: unknown } | null)?.file),
  },
  mutual: optionRule.flag,
  minVersion: optionRule.oneOf("TLSv1.3", "TLSv1.2"),
  serverName: {
    what: "a host name, a function that gives one, or false",
    holds: (value) => value === false || isText(value) || isFunction(value),
  },
  verifyPeer: {
    what: "a function, or patterns that begin with DNS:, IP:, URI: or email:, with no {field} but host, port and system",
    holds: (value) => isFunction(value) || all(value, isPattern),
  },
  reloadEveryMs: atLeast(1),
  renewWithinMs: atLeast(0),
  warnBeforeExpiryMs: atLeast(0),
};

/** Names of similar options in Node.js and other software. */
const FOREIGN_NAMES: Readonly<Record<string, keyof TlsSettings>> = {
  rejectUnauthorized: "mutual",
  requestCert: "mutual",
  checkServerIdentity: "verifyPeer",
  pfx: "certificate",
  caFile: "ca",
};

/** Files are checked when they are read. @throws ClusterError `INVALID_SETTING` with the first invalid setting */
export function validateTls(settings: TlsSettings): void {
  const invalid = (message: string) => new ClusterError("INVALID_SETTING", message);
  if (typeof settings !== "object" || settings === null)
    throw invalid("settings.tls has to be an object with ca, certificate and key.");
  // A misspelt setting would silently have its default, which may be less secure.
  const names = Object.keys(RULES);
  for (const [name, value] of Object.entries(settings)) {
    if (value === undefined || Object.hasOwn(RULES, name)) continue;
    const [nearest] = Object.hasOwn(FOREIGN_NAMES, name) ? [FOREIGN_NAMES[name]] : nearestNames(name, names);
    const hint = nearest === undefined ? "there are" : `did you mean ${nearest}? There are`;
    throw invalid(`There is no settings.tls.${name}; ${hint} ${names.join(", ")}.`);
  }
  // A value may be a key, so the message does not contain it.
  checkValues(settings, RULES, (name, what) => invalid(`settings.tls.${name} has to be ${what}.`));
}
