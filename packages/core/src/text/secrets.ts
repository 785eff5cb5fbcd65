import { decodeText } from "./encoding.js";

/** File contents, PEM, JWTs, UUIDs and random keys. */
const SECRETS = [
  /[\r\n\0]|-----BEGIN/,
  /eyJ[\w-]{8}/,
  /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/i,
  /(?<![a-z\d+=])(?=[a-z+=]*\d)(?=[\d+=]*[a-z])[a-z\d+=]{16}/i,
];

/**
 * Whether a string looks like a password, token, key or file contents, and must not appear in a message. A short
 * password cannot be recognised. If an option can contain one, show nothing.
 */
export function looksSecret(text: string): boolean {
  const beforeLastAt = text.slice(0, text.lastIndexOf("@") + 1);
  const hasLogin = /:|\/\//.test(beforeLastAt);
  return hasLogin || SECRETS.some((secret) => secret.test(text));
}

/**
 * Removes the line break that editors, `echo` and `kubectl create secret --from-file` add to a secret, with
 * surrounding white space. Without a line break, white space belongs to the secret.
 */
export function secretText(given: string | Uint8Array): string {
  const text = decodeText(given);
  return /^\s*[\r\n]|[\r\n][^\S\r\n]*$/.test(text) ? text.trim() : text;
}

/** Applies {@link secretText} to all strings in an object, such as the certificates, key and passphrase for TLS. */
export function secretTexts<Given extends object>(given: Given): Given {
  const read = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(read);
    return typeof value === "string" || value instanceof Uint8Array ? secretText(value) : value;
  };
  return Object.fromEntries(Object.entries(given).map(([name, value]) => [name, read(value)])) as Given;
}

/**
 * Makes the error of a failed file access safe to show. The path is removed if it can be a secret or the contents of
 * a file. Other errors are returned unchanged.
 *
 * @param given the option's value, if it differs from the path
 */
export function fileError(thrown: unknown, given?: string): Error {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const { code, path = code?.startsWith("ERR_INVALID_ARG") } = error as {
    readonly code?: string;
    readonly path?: unknown;
  };
  // On Windows, the error has the absolute path, whose separators would make each secret look like a path.
  const shown = given ?? (typeof path === "string" ? path.replace(`${process.cwd()}\\`, "") : path);
  if (!path || (typeof shown === "string" && /[/\\]|\.\w{1,10}$/.test(shown) && !looksSecret(shown))) return error;
  const [why = code] = /^\w+: [^,']+/.exec(error.message) ?? [];
  return Object.assign(new Error(`${why} (the path is not shown, as it may be a secret)`), { code });
}

/** Replaces each of the known secrets in a message, such as the output of a program or the response of a server. */
export function hideSecrets(text: string, secrets: readonly string[], replacement = "***"): string {
  // Replacing a part of a secret first would leave its rest.
  const longestFirst = secrets.toSorted((one, other) => other.length - one.length);
  return longestFirst.reduce((rest, secret) => rest.replaceAll(secret, replacement), text);
}
