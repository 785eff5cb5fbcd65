import { encodingOf, fileError, secretText } from "@rollcall/core/internal";
import { invalidSetting } from "./cluster-error.js";

/**
 * One secret, or several accepted ones, of which a node uses the first to prove itself. Each may be in a file.
 *
 * A list has up to eight secrets. A file is read when the node starts.
 *
 * With a backend, `ROLLCALL_SECRET` and the file in `ROLLCALL_SECRET_FILE` can list secrets, separated by commas or
 * lines. An empty variable counts as missing. Spaces and quotes around a secret do not count. If a part is too short
 * for a secret, the whole value is one secret. A placeholder that was not expanded is easy to guess, so the node warns.
 *
 * Without a backend, assign `process.env.ROLLCALL_SECRET`, which is then read in the same way. If the variable is
 * missing, the node refuses to listen beyond loopback.
 */
export type Secret = OneSecret | readonly OneSecret[];

type OneSecret = string | Uint8Array | SecretFile;

const SETTING = "settings.secret";
const MIN_SECRET_BYTES = 16;
const MAX_SECRET_BYTES = 1_024;
/** Sixteen random hexadecimal digits have fewer different ones only once in two million times. */
const MIN_DIFFERENT_BYTES = 5;
const MAX_SECRETS = 8;

/** Files are checked when they are read. @throws ClusterError `INVALID_SETTING`, which shows no part of the secret */
export function checkSecret(secret: unknown): void {
  if (secret === undefined) return;
  const secrets: readonly unknown[] = Array.isArray(secret) ? secret : [secret];
  if (secrets.length === 0 || secrets.length > MAX_SECRETS) {
    fail(SETTING, `lists ${secrets.length} secrets; 1 to ${MAX_SECRETS} can be accepted at once`);
  }
  for (const [at, each] of secrets.entries()) {
    if (!isSecretFile(each)) checkBytes(nameOf(secret, at), each);
  }
}

/** @throws ClusterError `INVALID_SETTING` if a file is unreadable or has an invalid secret */
export async function readSecrets(secret: Secret): Promise<(string | Uint8Array)[]> {
  const secrets = Array.isArray(secret) ? (secret as readonly OneSecret[]) : [secret as OneSecret];
  return Promise.all(
    secrets.map(async (each, at) => {
      if (!isSecretFile(each)) return each;
      const name = nameOf(secret, at);
      const read = await readSecretFile(name, each);
      checkBytes(`What ${name}.file names`, read);
      return read;
    }),
  );
}

function nameOf(secret: unknown, at: number): string {
  return Array.isArray(secret) ? `${SETTING}[${at}]` : SETTING;
}

function checkBytes(name: string, secret: unknown): void {
  const isOne = typeof secret === "string" || secret instanceof Uint8Array;
  if (!isOne) fail(name, "is neither a string nor a Uint8Array, nor { file } with the path of a file that has it");
  const bytes = Buffer.from(secret as Uint8Array);
  if (looksLikePath(bytes.toString())) {
    const message = `${name} is the path of a file, not what is in it. Set it to { file: … } with that path.`;
    throw invalidSetting(SETTING, message);
  }
  if (bytes.length < MIN_SECRET_BYTES) {
    fail(name, `has ${bytes.length} bytes; with fewer than ${MIN_SECRET_BYTES} it could be guessed`);
  }
  if (bytes.length > MAX_SECRET_BYTES) fail(name, `has ${bytes.length} bytes; at most ${MAX_SECRET_BYTES} are taken`);
  if (new Set(bytes).size < MIN_DIFFERENT_BYTES) fail(name, "repeats itself, so that it could be guessed");
}

function fail(name: string, why: string): never {
  const how = "Make one with `openssl rand -base64 32`, and give it to every node";
  throw invalidSetting(SETTING, `${name} ${why}. ${how}.`);
}

/** A file that contains only a secret. A line break at its end and a byte order mark are ignored. */
export interface SecretFile {
  readonly file: string;
}

function isSecretFile(value: unknown): value is SecretFile {
  const { file } = (value ?? {}) as Partial<SecretFile>;
  return typeof file === "string" && file !== "" && Object.keys(value as object).length === 1;
}

/** @throws ClusterError `INVALID_SETTING` */
async function readSecretFile(setting: string, { file }: SecretFile): Promise<string | Uint8Array> {
  try {
    const bytes = await process.getBuiltinModule("node:fs/promises").readFile(file);
    const { isUtf8 } = process.getBuiltinModule("node:buffer");
    if (encodingOf(bytes) === "utf-8" && !isUtf8(bytes)) return bytes;
    // Each character of UTF-16 would count with a zero byte, and the node would have another secret than its peers.
    if (isUtf8(bytes) && bytes.subarray(0, 2).includes(0)) throw new Error("it is not text in UTF-8. Save it as UTF-8");
    return secretText(bytes);
  } catch (error) {
    const cause = fileError(error);
    throw invalidSetting(SETTING, `${setting}.file cannot be read: ${cause.message}.`, { cause });
  }
}

const MAX_PATH = 1_024;
/** A typical part of a path. Random text rarely matches. */
const WORD = /^([A-Z]?[a-z._ -]*|[A-Z._-]+)\d{0,4}(\.[a-z\d]+)?$/;
const PATH = /^(file:\/\/|\.{0,2}|~|[a-z]:)[\\/]/i;

/** Whether a secret looks like the path of a file, which need not exist. */
export function looksLikePath(text: string): boolean {
  if (text.length > MAX_PATH || /[\r\n\0]/.test(text)) return false;
  const isSpelledLikeOne =
    PATH.test(text) &&
    text
      .replace(PATH, "")
      .split(/[\\/]/)
      .every((name) => WORD.test(name));
  return isSpelledLikeOne || process.getBuiltinModule("node:fs").existsSync(text);
}
