import { describeValue } from "@rollcall/core/internal";

/** The codes of a {@link ClusterError} and their meanings. The codes are stable; the messages are not. */
export const CLUSTER_ERROR_CODES = Object.freeze({
  INVALID_SETTING: "a setting is invalid; the message names it",
  NO_ADDRESS: "settings.node.host asks for one of the machine's addresses, and there is none or more than one",
  BIND_FAILED: "the node cannot listen on the address and port in its settings",
  CONNECT_FAILED: "no connection could be opened to the address",
  CONNECT_TIMED_OUT: "the address did not respond in time",
  HANDSHAKE_TIMED_OUT: "the peer accepted the connection but did not finish the handshake in time",
  HANDSHAKE_FAILED: "the peer does not speak this protocol, or closed the connection",
  JOIN_REJECTED: "the peer refused the handshake; the message has the rejection code",
  WAIT_TIMED_OUT: "the condition was not met in time; the message describes the last state",
  NODE_GONE: "the awaited status can no longer be reached, because the node is past it",
  FRAME_TOO_LARGE: "a message exceeds the maximum size in the settings",
  INSECURE: "the node would accept connections from other machines without a secret or TLS",
  TLS_FILE_UNREADABLE: "a file that settings.tls names cannot be read; the message names it",
  TLS_MATERIAL_INVALID: "a certificate or key in settings.tls is invalid or unsuitable",
  TLS_PASSPHRASE_WRONG: "the key is encrypted, and settings.tls.passphrase does not decrypt it",
  TLS_KEY_MISMATCH: "the key does not belong to the certificate",
  TLS_EXPIRED: "a certificate has expired or is not valid yet",
  TLS_UNTRUSTED: "one side does not trust the issuer of the other side's certificate, or received no certificate",
  TLS_NAME_MISMATCH: "the peer's certificate is not valid for the name or address that was dialled",
  TLS_PLAINTEXT: "one side uses TLS and the other does not",
  TLS_VERSION: "the two sides support no common version of TLS",
  TLS_FAILED: "the TLS handshake failed for another reason; the message has the details",
  NO_LEASE: "settings.lease is not set",
  SHUT_DOWN: "the system has been shut down, or is shutting down",
} as const);

export type ClusterErrorCode = keyof typeof CLUSTER_ERROR_CODES;

/** For errors about connections that stall: the MTU of a tunnel may be below that of the interfaces. */
export const PACKET_SIZE_HINT =
  "If small packets arrive and large ones are lost, lower the MTU of the network interfaces to that of the path";

const MARK = Symbol.for("@rollcall/cluster.ClusterError");

/** The only error class of a cluster. Recognise it with {@link isClusterError}, not `instanceof`. */
export class ClusterError extends Error {
  override readonly name = "ClusterError";
  readonly code: ClusterErrorCode;

  /** @param message what happened, where, and what to try */
  constructor(code: ClusterErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
    Object.defineProperty(this, MARK, { value: true });
  }
}

/** Whether a value is a `ClusterError`, from any copy of this package. */
export function isClusterError(value: unknown): value is ClusterError {
  return typeof value === "object" && value !== null && (value as Record<symbol, unknown>)[MARK] === true;
}

const SETTINGS = new WeakMap<object, string>();

/** An `INVALID_SETTING` that remembers its setting. @param setting its path, such as `settings.node.host` */
export function invalidSetting(setting: string, message: string, options?: { readonly cause?: unknown }): ClusterError {
  const error = new ClusterError("INVALID_SETTING", message, options);
  SETTINGS.set(error, setting);
  return error;
}

/** The path of the setting, if {@link invalidSetting} has made the error. */
export function settingOf(error: ClusterError): string | undefined {
  return SETTINGS.get(error);
}

/** @throws ClusterError `INVALID_SETTING`, with the method and its argument, unless `holds` */
export function requireArgument(method: string, name: string, value: unknown, holds: boolean, wanted: string): void {
  if (!holds)
    throw new ClusterError("INVALID_SETTING", `${method}: ${name} is ${describeValue(value)}; it has to be ${wanted}.`);
}

/** The error of everything that is requested from a system that has ended, or was pending then. */
export function shutDown(): ClusterError {
  return new ClusterError("SHUT_DOWN", "The system has been shut down.");
}
