import { createHash, type X509Certificate } from "node:crypto";
import { isIPv6 } from "node:net";
import type { CertificateExplanation } from "../tls-settings.js";

/** One name of a list. A name with special characters is quoted, as in JSON. */
const NAME = /([A-Za-z ]{1,40}):("(?:[^"\\]|\\.)*"|[^,]*)(?:, |$)/g;

/** The alternative names of a certificate, as `DNS:a.example`, `IP:10.0.0.7`, `URI:spiffe://…`, `email:…`. */
export function subjectNames(certificate: X509Certificate): string[] {
  return [...(certificate.subjectAltName ?? "").matchAll(NAME)].map(([, type = "", value = ""]) => {
    const text = value.startsWith('"') ? String(JSON.parse(value)) : value;
    return type === "IP Address" ? `IP:${canonicalAddress(text)}` : `${type}:${text}`;
  });
}

export function canonicalAddress(address: string): string {
  return isIPv6(address) ? new URL(`http://[${address}]`).hostname.slice(1, -1) : address;
}

/** The subject, or the first alternative name if that is empty, as in service meshes. */
export function nameOf(certificate: X509Certificate): string {
  return oneLine(certificate.subject) || subjectNames(certificate)[0] || `number ${certificate.serialNumber}`;
}

export function explainCertificate(certificate: X509Certificate): CertificateExplanation {
  return {
    subject: oneLine(certificate.subject),
    issuer: oneLine(certificate.issuer),
    names: subjectNames(certificate),
    validFrom: certificate.validFromDate.toISOString(),
    expires: certificate.validToDate.toISOString(),
    fingerprint: certificate.fingerprint256,
    keyFingerprint: keyFingerprint(certificate),
  };
}

/** Undefined for a type of key that OpenSSL does not know, as an unused CA of a bundle may have. */
function keyFingerprint(certificate: X509Certificate): string | undefined {
  try {
    return createHash("sha256")
      .update(certificate.publicKey.export({ type: "spki", format: "der" }))
      .digest("base64");
  } catch {
    return undefined;
  }
}

/** A distinguished name on one line. Node.js separates its parts by line breaks. */
export function oneLine(name: string | undefined): string {
  return (name ?? "").split("\n").join(", ");
}

/** No valid chain has more authorities than this. */
const MAX_LENGTH = 10;

/** A certificate followed by its issuer, the issuer of that, and so on, as far as they are known. */
export function chainOf(certificate: X509Certificate, authorities: readonly X509Certificate[]): X509Certificate[] {
  const chain = [certificate];
  for (let last = certificate; chain.length < MAX_LENGTH;) {
    const issuer = last.issuerCertificate ?? authorities.find((authority) => hasSigned(authority, last));
    if (issuer === undefined || issuer.fingerprint256 === last.fingerprint256) break;
    chain.push(issuer);
    last = issuer;
  }
  return chain;
}

/** The signature is verified because two authorities can have the same name. */
function hasSigned(authority: X509Certificate, certificate: X509Certificate): boolean {
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}
