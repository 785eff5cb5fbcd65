// A dependency of @peculiar/x509 throws when it is loaded without a Reflect polyfill.
import "reflect-metadata/lite";
import { createPrivateKey, type webcrypto } from "node:crypto";
import { isIP } from "node:net";
// Peers of @peculiar/x509, which Yarn installs only if a package declares them.
import "@peculiar/asn1-schema";
import "asn1js";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from "@peculiar/x509";
import { canonicalHost } from "@rollcall/core/internal";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const DAY_MS = 24 * 60 * 60 * 1_000;
/** Certificates are valid from an hour ago, because the nodes' clocks differ. */
const BEFORE_MS = 60 * 60 * 1_000;

/** A certificate and its key, in PEM. */
export interface Issued {
  readonly certificate: string;
  readonly key: string;
}

/** A certificate authority for trying out TLS. Its key is a plain file. */
export class Authority {
  /** In PEM, to save them. */
  readonly files: Issued;
  readonly #certificate: X509Certificate;
  readonly #key: webcrypto.CryptoKey;

  private constructor(files: Issued, certificate: X509Certificate, key: webcrypto.CryptoKey) {
    this.files = files;
    this.#certificate = certificate;
    this.#key = key;
  }

  static async create(name: string, days: number): Promise<Authority> {
    const keys = await makeKeys();
    const certificate = await X509CertificateGenerator.createSelfSigned({
      name: [{ CN: [name] }],
      ...lifetime(days),
      signingAlgorithm: ALGORITHM,
      keys,
      extensions: [
        // A path length of 0: it signs nodes and no other authorities.
        new BasicConstraintsExtension(true, 0, true),
        new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
        await SubjectKeyIdentifierExtension.create(keys.publicKey),
      ],
    });
    const files = { certificate: pem(certificate), key: await exportKey(keys.privateKey) };
    return new Authority(files, certificate, keys.privateKey);
  }

  /** @throws Error if the files are not a certificate and a key, or do not match */
  static async open(files: Issued): Promise<Authority> {
    const certificate = new X509Certificate(files.certificate);
    const der = createPrivateKey(files.key).export({ format: "der", type: "pkcs8" });
    const key = await crypto.subtle.importKey("pkcs8", new Uint8Array(der), ALGORITHM, false, ["sign"]);
    const probe = await X509CertificateGenerator.create({
      subject: "CN=probe",
      issuer: certificate.subjectName,
      signingKey: key,
      publicKey: certificate.publicKey,
      signingAlgorithm: ALGORITHM,
    });
    if (!(await probe.verify({ publicKey: certificate.publicKey, signatureOnly: true }))) {
      throw new Error("the key does not match the certificate");
    }
    return new Authority(files, certificate, key);
  }

  get expires(): Date {
    return this.#certificate.notAfter;
  }

  /** @param names host names and addresses under which other nodes dial the node; the first is its common name */
  async issue(names: readonly string[], days: number): Promise<Issued> {
    const keys = await makeKeys();
    const certificate = await X509CertificateGenerator.create({
      subject: [{ CN: [names[0] ?? "node"] }],
      issuer: this.#certificate.subjectName,
      ...lifetime(days),
      signingKey: this.#key,
      publicKey: keys.publicKey,
      signingAlgorithm: ALGORITHM,
      extensions: [
        new BasicConstraintsExtension(false, undefined, true),
        new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
        // Each node is both a client and a server.
        new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
        new SubjectAlternativeNameExtension(
          // A certificate has no place for the zone of an IPv6 address.
          names
            .map((name) => canonicalHost(name).replace(/%.*/, ""))
            .map((value) => ({ type: isIP(value) === 0 ? ("dns" as const) : ("ip" as const), value })),
        ),
        await SubjectKeyIdentifierExtension.create(keys.publicKey),
        await AuthorityKeyIdentifierExtension.create(this.#certificate.publicKey),
      ],
    });
    return { certificate: pem(certificate), key: await exportKey(keys.privateKey) };
  }
}

function makeKeys(): Promise<webcrypto.CryptoKeyPair> {
  return crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]) as Promise<webcrypto.CryptoKeyPair>;
}

function lifetime(days: number): { notBefore: Date; notAfter: Date } {
  const now = Date.now();
  return { notBefore: new Date(now - BEFORE_MS), notAfter: new Date(now + days * DAY_MS) };
}

function pem(certificate: X509Certificate): string {
  return `${certificate.toString("pem")}\n`;
}

async function exportKey(key: webcrypto.CryptoKey): Promise<string> {
  const der = Buffer.from(await crypto.subtle.exportKey("pkcs8", key));
  return createPrivateKey({ key: der, format: "der", type: "pkcs8" })
    .export({ format: "pem", type: "pkcs8" })
    .toString();
}
