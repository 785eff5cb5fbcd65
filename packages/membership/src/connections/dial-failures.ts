/** What the error of a dial shows about the peer. */
import { isClusterError } from "../cluster-error.js";

const HANG_UP_MS = 500;

/** The errors of dials whose peer has closed the connection without a response. */
export const HUNG_UP = new WeakSet<Error>();

/**
 * The errors of dials whose offer the peer has accepted. The peer was alive a moment ago, and may only have stalled, so
 * they prove nothing. If it was killed, the next attempt shows that.
 */
export const AFTER_ACCEPT = new WeakSet<Error>();

/** Whether the peer has accepted an offer, and the TLS handshake that follows with a secret has failed or timed out. */
export function isEncryptionFailure(failure: unknown): boolean {
  return isClusterError(failure) && /^TLS_|_TIMED_OUT$/.test(failure.code) && AFTER_ACCEPT.has(failure);
}

/**
 * Whether a failed attempt to replace a closed connection shows that the peer is not stalled. The operating system of a
 * stalled process still accepts connections, so the handshake times out. If a killed process was behind a proxy, or its
 * container has taken its address along, the attempt fails in another way, although nothing refuses it.
 */
export function rulesOutStall(failure: unknown): boolean {
  return isClusterError(failure) && failure.code !== "HANDSHAKE_TIMED_OUT" && !AFTER_ACCEPT.has(failure);
}

/** Whether the process or its machine cannot open another socket. The message has the code of each address that was tried. */
export function lacksDescriptors(failure: unknown): boolean {
  return isClusterError(failure) && /\bE[MN]FILE\b/.test(failure.message);
}

/**
 * Whether the connection was closed at once and without a response, as by a proxy whose process has ended. A proxy that
 * waits for a silent machine closes it later.
 */
export function isHangUp(error: unknown, afterMs: number): boolean {
  const isReset = ((error as Error).cause as NodeJS.ErrnoException | undefined)?.code === "ECONNRESET";
  return afterMs < HANG_UP_MS && !AFTER_ACCEPT.has(error as Error) && (isReset || HUNG_UP.has(error as Error));
}

/** Whether the connection was refused, which means that no process listens at the address. */
export function isRefusal(error: unknown): boolean {
  return ((error as Error).cause as NodeJS.ErrnoException | undefined)?.code === "ECONNREFUSED";
}
