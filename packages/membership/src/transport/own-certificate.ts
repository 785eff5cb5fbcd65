/**
 * The certificate that a node with a secret shows. `node:crypto` creates keys and signatures, but no certificates, so
 * this file writes the DER around them. It parses nothing, and a mistake in it can only fail a start or a handshake.
 */

export interface OwnCertificate {
  /** The private key and the certificate, as PEM. */
  readonly key: string;
  readonly cert: string;
  /** The certificate as DER. */
  readonly raw: Buffer;
}

const [INTEGER, BITS, OID, UTF8, UTC_TIME, TIME, SEQUENCE, SET, VERSION] = [2, 3, 6, 12, 23, 24, 48, 49, 160];

/** A self-signed certificate (RFC 5280) that only carries a new key. It names no node, and no clock can invalidate it. */
export function createCertificate(): OwnCertificate {
  const crypto = process.getBuiltinModule("node:crypto");
  const { privateKey, publicKey } = crypto.generateKeyPairSync("ec", { namedCurve: "P-256" });
  const ecdsaWithSha256 = der(SEQUENCE, der(OID, Buffer.from("2a8648ce3d040302", "hex")));
  const commonName = der(SEQUENCE, der(OID, Buffer.from("550403", "hex")), der(UTF8, Buffer.from("rollcall")));
  const name = der(SEQUENCE, der(SET, commonName));
  const signed = der(
    SEQUENCE,
    der(VERSION, der(INTEGER, Buffer.of(2))),
    der(INTEGER, Buffer.of(1)),
    ecdsaWithSha256,
    name,
    der(SEQUENCE, der(UTC_TIME, Buffer.from("700101000000Z")), der(TIME, Buffer.from("99991231235959Z"))),
    name,
    publicKey.export({ type: "spki", format: "der" }),
  );
  const signature = der(BITS, Buffer.of(0), crypto.sign("sha256", signed, privateKey));
  const raw = der(SEQUENCE, signed, ecdsaWithSha256, signature);
  const key = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  return { key, cert: pem(raw), raw };
}

/** One value of less than 64 KiB. */
function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...size), content]);
}

function pem(certificate: Buffer): string {
  const lines = certificate.toString("base64").replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
}
