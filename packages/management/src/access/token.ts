import { createHash, timingSafeEqual } from "node:crypto";
import { isPlaceholder } from "@rollcall/cluster/internal";
import { secretText } from "@rollcall/core/internal";
import type { ManagementRequest } from "../http/exchange.js";

/** The token that clients have to send, or a function that returns it for each request. */
export type Token = string | (() => string | undefined | Promise<string | undefined>);

/** The environment variable with the default token. */
export const TOKEN_VARIABLE = "ROLLCALL_TOKEN";
export const READ_TOKEN_VARIABLE = "ROLLCALL_READ_TOKEN";

/** Carries the token past a proxy that needs `Authorization` for itself. */
export const TOKEN_HEADER = "x-rollcall-token";

/** Whether a text can be a token: a header cannot contain white space, and a shorter text could be guessed. */
export function isToken(text: unknown): text is string {
  return typeof text === "string" && /^\S{16,}$/.test(secretText(text));
}

/**
 * Whether a client has sent this token. The comparison takes the same time for any string of one length.
 *
 * @throws what the function throws that returns the token
 */
export async function hasToken(given: string | undefined, token: Token | undefined): Promise<boolean> {
  if (given === undefined) return false;
  const expected = typeof token === "function" ? await token() : token;
  if (!isToken(expected) || isPlaceholder(secretText(expected))) return false;
  return timingSafeEqual(digest(given), digest(secretText(expected)));
}

/** The token of a request, right or wrong. */
export function tokenOf({ headers }: ManagementRequest): string | undefined {
  return headers[TOKEN_HEADER] || /^Bearer +(\S+) *$/i.exec(headers.authorization ?? "")?.[1];
}

/** Hashes have the same length, which the comparison needs. */
function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
