import { createHash, timingSafeEqual } from "node:crypto";
import { secretText } from "@rollcall/core";

/** The token that clients have to send, or a function that returns it for each request. */
export type Token = string | (() => string | undefined | Promise<string | undefined>);

/** The environment variable with the default token. */
export const TOKEN_VARIABLE = "ROLLCALL_TOKEN";

/** Whether a text can be a token: a header cannot contain white space, and a shorter text could be guessed. */
export function isToken(text: unknown): text is string {
  return typeof text === "string" && /^\S{16,}$/.test(secretText(text));
}

/**
 * Whether an `Authorization` header has the token. The comparison takes the same time for any header of one length.
 *
 * @throws what the function throws that returns the token
 */
export async function hasToken(header: string | undefined, token: Token | undefined): Promise<boolean> {
  const given = bearerOf(header);
  if (given === undefined) return false;
  const expected = typeof token === "function" ? await token() : token;
  return isToken(expected) && timingSafeEqual(digest(given), digest(secretText(expected)));
}

/** The token in an `Authorization` header, right or wrong. */
export function bearerOf(header: string | undefined): string | undefined {
  return /^Bearer +(\S+) *$/i.exec(header ?? "")?.[1];
}

/** Hashes have the same length, which the comparison needs. */
function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
