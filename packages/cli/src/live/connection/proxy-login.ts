import { secretText } from "@rollcall/core/internal";
import { UsageError } from "../../command-line/command.js";

export const PROXY_VARIABLE = "ROLLCALL_PROXY_LOGIN";

/** The value of `Authorization` for a proxy in front of the management. @throws UsageError */
export function readProxyLogin(env: Readonly<Record<string, string | undefined>>): string | undefined {
  const login = secretText(env[PROXY_VARIABLE] ?? "");
  if (login === "") return undefined;
  if (/^(Basic|Bearer) [!-~]+$/i.test(login)) return login;
  if (login.includes(":")) return `Basic ${Buffer.from(login).toString("base64")}`;
  throw new UsageError(`${PROXY_VARIABLE} has to be "user:password" or "Bearer <token>"`);
}

/** The headers with the credentials. The token also has a header of its own, because a proxy can need `Authorization`. */
export function loginHeaders(token: string | undefined, proxyLogin: string | undefined): Record<string, string> {
  const authorization = proxyLogin ?? (token && `Bearer ${token}`);
  return { ...(authorization && { authorization }), ...(token && { "x-rollcall-token": token }) };
}
