import { exponentialBackoff } from "@rollcall/core/adapter";

const upTo = (maxMs: number) => exponentialBackoff({ initialMs: 50, factor: 2, maxMs, jitter: 0 });

/** Requests wait for the next login up to so long, in milliseconds. So new credentials work within a call's timeout. */
export const AWAITED_MS = 1_000;

const UNREACHED = upTo(200);
const REFUSED = upTo(AWAITED_MS);
/** The client has to break off an unsafe handshake, and the server blocks a machine after `max_connect_errors` of them. */
const BROKEN_OFF = upTo(30_000);

/** The pause before the next attempt to connect, in milliseconds. */
export function pauseAfter(error: unknown, failures: number): number {
  const { code, errno, message } = Object(error);
  const isBrokenOff = /^HANDSHAKE_(NO_SSL|SSL.*cert)|allowPublicKeyRetrieval/.test(`${code} ${message}`);
  return (isBrokenOff ? BROKEN_OFF : errno > 0 ? REFUSED : UNREACHED).delayMs(failures, () => 0);
}

export const isWrongPassword = (error: unknown): boolean => Object(error).code === "ER_ACCESS_DENIED_ERROR";
