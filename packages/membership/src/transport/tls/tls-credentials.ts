import { constants, createHash, type X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createSecureContext, type SecureContext, type SecureContextOptions, type Server } from "node:tls";
import { fileError, secretText } from "@rollcall/core/internal";
import type { TlsMaterial, TlsSettings } from "../tls-settings.js";
import { chainOf } from "./certificate.js";
import { fail, type Piece, readCertificates, readKeys } from "./tls-material.js";

/** The contents of the files and values in `settings.tls`. */
export interface Material {
  readonly ca: readonly Piece[];
  readonly certificate: Piece;
  readonly key: Piece;
  readonly passphrase: string | undefined;
}

/** The certificate of a node, its key and the authorities that it trusts. */
export interface Credentials {
  readonly certificate: X509Certificate;
  /** The intermediate authorities that this node presents with its certificate. */
  readonly intermediates: readonly X509Certificate[];
  readonly authorities: readonly X509Certificate[];
  /** For servers, which create their own context. */
  readonly options: SecureContextOptions;
  readonly context: SecureContext;
}

/** Whether any of the settings names a file. */
export function isFromFiles({ ca, certificate, key, passphrase }: TlsSettings): boolean {
  return [...listed(ca), certificate, key].some(isPath) || typeof passphrase === "object";
}

/** @throws ClusterError `TLS_FILE_UNREADABLE` */
export async function readMaterial(settings: TlsSettings): Promise<Material> {
  const [passphrase, certificate, key, ...ca] = await Promise.all([
    readPassphrase(settings.passphrase),
    read("settings.tls.certificate", settings.certificate),
    read("settings.tls.key", settings.key),
    ...listed(settings.ca).map((each) => read("settings.tls.ca", each)),
  ]);
  return { ca, certificate, key, passphrase };
}

export function fingerprint({ ca, certificate, key, passphrase = "" }: Material): string {
  const hash = createHash("sha256").update(`${passphrase.length}:${passphrase}`);
  for (const { bytes } of [...ca, certificate, key]) hash.update(`${bytes.length}:`).update(bytes);
  return hash.digest("hex");
}

/**
 * Validates the material and creates the credentials.
 *
 * @param now in milliseconds of the wall clock
 * @throws ClusterError `TLS_MATERIAL_INVALID`, `TLS_PASSPHRASE_WRONG`, `TLS_KEY_MISMATCH` or `TLS_EXPIRED`
 */
export function makeCredentials(material: Material, settings: TlsSettings, now: number, isClient = false): Credentials {
  const { name } = material.certificate;
  const shown = readCertificates(material.certificate, "is not a certificate");
  const keys = readKeys(material.key, material.passphrase);
  // The certificates of a file can be in any order, and one file can contain certificates and key.
  const certificate = shown.find((each) => keys.some((key) => each.checkPrivateKey(key)));
  const key = keys.find((each) => certificate?.checkPrivateKey(each));
  if (certificate === undefined || key === undefined) {
    return fail("TLS_KEY_MISMATCH", `${material.key.name} is not the key of ${name}. Take both from the same place`);
  }
  checkUse(name, certificate, settings.mutual ?? true, isClient);
  const { validFromDate, validToDate } = certificate;
  if (validToDate.getTime() <= now) {
    fail("TLS_EXPIRED", `${name} has expired on ${validToDate.toISOString()}. Renew it, or set this machine's clock`);
  }
  if (validFromDate.getTime() > now) {
    fail("TLS_EXPIRED", `${name} is valid from ${validFromDate.toISOString()} on. Wait, or set this machine's clock`);
  }
  const intermediates = shown.filter((each) => each !== certificate);
  const authorities = material.ca.flatMap((piece) => readCertificates(piece, "has no certificate in it"));
  const options: SecureContextOptions = {
    ca: authorities.map(String),
    cert: [certificate, ...intermediates].join(""),
    key: key.export({ type: "pkcs8", format: "pem" }),
    minVersion: settings.minVersion ?? "TLSv1.3",
    // Trusts the authorities in the settings even if they are intermediate ones.
    allowPartialTrustChain: true,
    // Sessions are never resumed, so every connection is checked with the current certificates.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
  try {
    return { certificate, intermediates, authorities, options, context: createSecureContext(options) };
  } catch (cause) {
    return fail("TLS_MATERIAL_INVALID", `settings.tls cannot be used: ${(cause as Error).message}`, cause);
  }
}

/** The same certificate and key, with further CAs. Returns `credentials` itself if it has all of them. */
export function alsoTrusting(credentials: Credentials, more: readonly X509Certificate[]): Credentials {
  const known = new Set(credentials.authorities.map(({ fingerprint256 }) => fingerprint256));
  const added = more.filter(({ fingerprint256 }) => !known.has(fingerprint256));
  if (added.length === 0) return credentials;
  const authorities = [...credentials.authorities, ...added];
  const options = { ...credentials.options, ca: authorities.map(String) };
  return { ...credentials, authorities, options, context: createSecureContext(options) };
}

/** The certificate and the CAs that vouch for it. Of several certificates of one CA, it has the longest lasting. */
export function ownChain({ certificate, intermediates, authorities }: Credentials): X509Certificate[] {
  const latestFirst = (all: readonly X509Certificate[]) =>
    [...all].sort((a, b) => b.validToDate.getTime() - a.validToDate.getTime());
  return chainOf(certificate, [...latestFirst(authorities), ...latestFirst(intermediates)]);
}

/** Sets the credentials for new connections of a server. */
export function useCredentials(server: Server, { context, options }: Credentials): void {
  server.setSecureContext(options);
  // Node.js ignores `allowPartialTrustChain` when a server creates its context. If a later version renames this
  // field, authorities have to be trusted up to their root.
  Object.assign(server, { _sharedCreds: context });
}

/** The time until all presented certificates are valid, in milliseconds; 0 or less if they are. */
export function untilValidMs({ certificate }: Material, now: number): number {
  const shown = readCertificates(certificate, "is not a certificate");
  return Math.max(...shown.map(({ validFromDate }) => validFromDate.getTime())) - now;
}

function listed(ca: TlsSettings["ca"]): readonly TlsMaterial[] {
  return Array.isArray(ca) ? ca : [ca as TlsMaterial];
}

/** A text with several lines or a PEM marker is content, even if it is invalid. */
function isPath(material: TlsMaterial): material is string {
  return typeof material === "string" && !/[\r\n]|-----/.test(material);
}

async function read(setting: string, material: TlsMaterial): Promise<Piece> {
  if (!isPath(material)) return { name: setting, bytes: Buffer.from(material as Uint8Array) };
  return { name: `${setting} (${material})`, bytes: await readNamed(setting, material) };
}

async function readPassphrase(passphrase: TlsSettings["passphrase"]): Promise<string | undefined> {
  if (typeof passphrase !== "object") return passphrase;
  return secretText(await readNamed("settings.tls.passphrase.file", passphrase.file));
}

async function readNamed(setting: string, file: string): Promise<Buffer> {
  try {
    return await readFile(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const why = code === "ENOENT" ? "there is no such file" : code === "EACCES" ? "this process may not read it" : code;
    // The setting may contain the key itself instead of a path. The system's error would repeat it.
    const cause = fileError(error);
    if (cause === error) return fail("TLS_FILE_UNREADABLE", `${setting} is ${JSON.stringify(file)}: ${why}`, cause);
    const forms = 'a string has to be a path, or PEM with its BEGIN line; base64 goes into Buffer.from(text, "base64")';
    const what = `${setting} is not the path of a file (${code}), and is not shown, as it may be a secret`;
    return fail("TLS_FILE_UNREADABLE", `${what}: ${forms}`, cause);
  }
}

const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

/** Other nodes would refuse the certificate with a less helpful error. Without key usages, it is valid for all. */
function checkUse(name: string, { keyUsage }: X509Certificate, mutual: boolean, isClient: boolean): void {
  if (keyUsage === undefined || keyUsage.length === 0) return;
  const missing = [...(isClient || keyUsage.includes(SERVER_AUTH) ? [] : ["serverAuth"])];
  if (mutual && !keyUsage.includes(CLIENT_AUTH)) missing.push("clientAuth");
  if (missing.length === 0) return;
  const why = `lacks ${missing.join(" and ")} in its extended key usage; ${isClient ? "a client dials" : "nodes dial and are dialled"}`;
  const without = "where the CA gives no clientAuth, set settings.tls.mutual to false, and settings.secret";
  fail("TLS_MATERIAL_INVALID", `${name} ${why}. Issue it for both; ${without}`);
}
