import { excerpt } from "@rollcall/core/internal";
import type { ManagementRequest } from "../http/exchange.js";

/** Each proxy appends to the list, so its end is kept. In characters. */
const MAX_FORWARDED = 200;

/** The sender of a request, for the log. Only `client` is certain: the others come from headers. */
export function clientOf({ address = "unknown", headers }: ManagementRequest): object {
  const forwardedFor = headers["x-forwarded-for"] ?? headers["x-real-ip"] ?? headers.forwarded;
  const user = basicUserOf(headers.authorization) ?? headers["x-forwarded-user"];
  return {
    client: address,
    ...(forwardedFor && { forwardedFor: forwardedFor.slice(-MAX_FORWARDED) }),
    ...(user && { user: excerpt(user) }),
  };
}

/** A user without a password is a token, and is left out. */
function basicUserOf(authorization = ""): string | undefined {
  const [, login = ""] = /^Basic +(\S+)$/i.exec(authorization) ?? [];
  return /^([^:]+):./.exec(Buffer.from(login, "base64").toString())?.[1];
}
