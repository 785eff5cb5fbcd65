import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { decodeText } from "@rollcall/core/internal";
import { ClusterError, type ClusterErrorCode } from "../../cluster-error.js";

export interface Piece {
  /** The name for messages: the setting, and the file if there is one. */
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** @throws ClusterError `TLS_MATERIAL_INVALID`, which ends with `otherwise` if there is none */
export function readCertificates(piece: Piece, otherwise: string): X509Certificate[] {
  const blocks = readPem(piece.bytes);
  const found = blocks.filter(({ label }) => /^(X509 |TRUSTED )?CERTIFICATE$/.test(label));
  if (found.length === 0) unusable(piece, otherwise, blocks);
  return found.map(({ text }) => {
    try {
      return new X509Certificate(text);
    } catch (cause) {
      return unusable(piece, "is not a certificate that can be read", [], cause);
    }
  });
}

/** @throws ClusterError `TLS_MATERIAL_INVALID` or `TLS_PASSPHRASE_WRONG` */
export function readKeys(piece: Piece, passphrase: string | undefined): KeyObject[] {
  const blocks = readPem(piece.bytes);
  const found = blocks.filter(({ label }) => label.endsWith("PRIVATE KEY"));
  if (found.length === 0) unusable(piece, "is not a private key", blocks);
  return found.map(({ text }) => {
    try {
      return createPrivateKey({ key: text, ...(passphrase === undefined ? {} : { passphrase }) });
    } catch (cause) {
      if (!/ENCRYPTED/.test(text)) return unusable(piece, "is not a private key that can be read", [], cause);
      const given = "settings.tls.passphrase";
      const hint = /[/\\]/.test(passphrase ?? "") ? ". If it is the path of a file that has it, give { file }" : "";
      const why = passphrase === undefined ? `there is no ${given}` : `${given} does not fit${hint}`;
      return fail("TLS_PASSPHRASE_WRONG", `${piece.name} is encrypted, and ${why}`, cause);
    }
  });
}

function unusable({ name, bytes }: Piece, why: string, blocks: readonly PemBlock[], cause?: unknown): never {
  const advice = bytes.length === 0 ? "It is empty" : adviceOn(blocks[0]?.label);
  return fail("TLS_MATERIAL_INVALID", `${name} ${why}. ${advice}`, cause);
}

function adviceOn(label: string | undefined): string {
  if (label === "PKCS12") {
    const command = "openssl pkcs12 -in FILE -nodes -out node.pem";
    return `It is a PKCS#12 file: \`${command}\` takes certificates and key out of it`;
  }
  if (label === "PKCS7") return "It is a PKCS#7 file: `openssl pkcs7 -print_certs` takes the certificates out of it";
  if (label !== undefined) return `It has a ${label} in it`;
  return "It has to be whole, and in PEM or DER";
}

export function fail(code: ClusterErrorCode, message: string, cause?: unknown): never {
  throw new ClusterError(code, `${message}.`, { cause });
}

export interface PemBlock {
  /** The type in the BEGIN line, such as `CERTIFICATE`. */
  readonly label: string;
  readonly text: string;
}

const BLOCK = /-----BEGIN ([^-\r\n]+)-----(.*?)-----END \1-----/gs;
/** The headers of an old encrypted key, which describe its encryption. */
const HEADER = /^[ \t]*([\w-]+: *\S.*?)\s*$/gm;
const COLUMNS = /.{1,64}/g;

/**
 * Converts input to PEM blocks that OpenSSL accepts. The input may be DER or PEM. PEM may have other line breaks,
 * spaces, a byte order mark or text between the blocks. Like values of environment variables, it may have `\n` or
 * spaces instead of line breaks.
 */
export function readPem(contents: Uint8Array): PemBlock[] {
  if (contents[0] === SEQUENCE) {
    const label = labelOfDer(contents);
    return [block(label, [], Buffer.from(contents).toString("base64"))];
  }
  const text = decodeText(contents).replace(/\\[rn]/g, "\n");
  return [...text.matchAll(BLOCK)].map(([, label = "", body = ""]) => {
    const headers = [...body.matchAll(HEADER)].map(([, header = ""]) => header);
    return block(label, headers, body.replace(HEADER, "").replace(/\s+/g, ""));
  });
}

/** Whether PEM has a part of a block, which {@link readPem} skips. */
export function hasBrokenBlock(contents: Uint8Array): boolean {
  if (contents[0] === SEQUENCE) return false;
  const rest = decodeText(contents).replace(BLOCK, (_, _label, body: string) => body);
  return /-----(BEGIN|END)|(^|\n)-{1,5}(B|BE|BEG|BEGI)?$/.test(rest);
}

function block(label: string, headers: readonly string[], base64: string): PemBlock {
  const head = headers.length === 0 ? [] : [...headers, ""];
  const lines = [`-----BEGIN ${label}-----`, ...head, ...(base64.match(COLUMNS) ?? []), `-----END ${label}-----`, ""];
  return { label, text: lines.join("\n") };
}

const SEQUENCE = 0x30;

/** The type of a DER structure by its first bytes, in hexadecimal digits. */
const STRUCTURES: readonly (readonly [begins: RegExp, label: string])[] = [
  [/^020103/, "PKCS12"],
  [/^0609/, "PKCS7"],
  [/^0201..30/, "PRIVATE KEY"],
  [/^0201..04/, "EC PRIVATE KEY"],
  [/^0201..02/, "RSA PRIVATE KEY"],
  [/^30[0-7].06/, "ENCRYPTED PRIVATE KEY"],
];

function labelOfDer(contents: Uint8Array): string {
  const [, length = 0] = contents;
  const start = 2 + (length > 0x80 ? length - 0x80 : 0);
  const begins = Buffer.from(contents.subarray(start, start + 8)).toString("hex");
  return STRUCTURES.find(([pattern]) => pattern.test(begins))?.[1] ?? "CERTIFICATE";
}
