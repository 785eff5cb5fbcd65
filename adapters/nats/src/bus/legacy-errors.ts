import type { NatsStatus } from "./bus.js";

// The package `nats` 2, the predecessor of `@nats-io/transport-node`, tells its errors apart by these codes.
const AUTH_CODES = ["AUTHORIZATION_VIOLATION", "AUTHENTICATION_EXPIRED", "AUTHENTICATION_TIMEOUT", "ACCOUNT_EXPIRED"];
const PROTOCOL_CODE = "NATS_PROTOCOL_ERR";

/** The error of a status of `nats` 2. Such a status has a code and a denied subject, but not the server's message. */
export function legacyErrorOf({ data, permissionContext }: NatsStatus): Error {
  const code = String(data);
  const message = code === PROTOCOL_CODE ? `${code}, usually an exceeded limit that the server's log names` : code;
  const violation = permissionContext && { ...permissionContext, name: "PermissionViolationError" };
  return Object.assign(new Error(message), { code }, violation);
}

export function isLegacyAuthError({ code = "" }: NodeJS.ErrnoException): boolean {
  return AUTH_CODES.includes(code);
}

/** Whether the error may be an exceeded limit. `nats` 2 has one code for all that is not about access. */
export function isLegacyRefusal({ code }: NodeJS.ErrnoException): boolean {
  return code === PROTOCOL_CODE;
}
