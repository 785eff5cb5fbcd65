import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import type { Clock } from "@rollcall/core";
import { ClusterError, type ClusterErrorCode, PACKET_SIZE_HINT } from "../../cluster-error.js";
import type { TlsFailureExplanation } from "../tls-settings.js";
import { chainOf, nameOf, oneLine, subjectNames } from "./certificate.js";

export interface CertificateFault {
  readonly code: ClusterErrorCode;
  readonly why: string;
}

/** The side whose certificate or behaviour is meant. */
export type Side = "dials" | "responds";

interface Distrusted {
  /** The side that presented it. */
  readonly whose: Side;
  /** The value of `authorizationError`. */
  readonly code: string;
  readonly certificate: X509Certificate | undefined;
  /** The authorities that this node trusts. */
  readonly authorities: readonly X509Certificate[];
  /** In milliseconds of the wall clock. */
  readonly now: number;
}

/** Explains why a certificate is not accepted, in words that suit both sides. */
export function distrust(about: Distrusted): CertificateFault {
  const { whose, code, certificate } = about;
  const its = `the certificate of the node that ${whose}`;
  if (certificate === undefined) {
    return { code: "TLS_UNTRUSTED", why: `${its} was not shown: set settings.tls there` };
  }
  const isDate = code === "CERT_HAS_EXPIRED" || code === "CERT_NOT_YET_VALID";
  if (isDate) return { code: "TLS_EXPIRED", why: datesFault(its, certificate, about) };
  return { code: "TLS_UNTRUSTED", why: signatureFault(its, certificate, about) };
}

function datesFault(its: string, certificate: X509Certificate, { authorities, code, now }: Distrusted): string {
  const isExpired = code === "CERT_HAS_EXPIRED";
  const isWrong = ({ validFromDate, validToDate }: X509Certificate) =>
    isExpired ? validToDate.getTime() <= now : validFromDate.getTime() > now;
  const authority = isWrong(certificate) ? undefined : chainOf(certificate, authorities).find(isWrong);
  const which = authority === undefined ? its : `the CA ${nameOf(authority)}, which vouches for ${its},`;
  if (!isExpired) return `${which} is not valid yet: set the clocks`;
  const remedy = authority === undefined ? "renew it, or set the clock" : "replace it in settings.tls of every node";
  return `${which} has expired: ${remedy}`;
}

function signatureFault(its: string, certificate: X509Certificate, { authorities, code, whose }: Distrusted): string {
  if (code === "INVALID_PURPOSE") {
    return `${its} is not meant for this: its extended key usage needs both serverAuth and clientAuth`;
  }
  const trust = `settings.tls.ca of the node that ${whose === "dials" ? "responds" : "dials"}`;
  const last = chainOf(certificate, authorities).at(-1) ?? certificate;
  const signer = oneLine(last.issuer);
  if (authorities.some(({ fingerprint256 }) => fingerprint256 === last.fingerprint256)) {
    return `${its} cannot be verified although its CA is known (${code}): give it another certificate`;
  }
  if (authorities.some(({ subject }) => subject === last.issuer)) {
    return `${its} is signed by another ${signer} than the one in ${trust}: let one CA sign for all nodes`;
  }
  // If an authority is known only by name, it may be a root or an intermediate one.
  const remedy =
    last.issuer === last.subject
      ? `add that CA to ${trust}, or give it another certificate`
      : `an intermediate CA belongs behind the certificate in settings.tls.certificate, another one into ${trust}`;
  return `${its} is signed by ${signer}, which the other does not know: ${remedy} (${code})`;
}

export function nameFault(socket: TLSSocket, mismatch: Error): CertificateFault {
  const certificate = socket.getPeerX509Certificate();
  const names = certificate === undefined ? [] : subjectNames(certificate);
  const uri = names.find((name) => name.startsWith("URI:"));
  const remedy =
    uri === undefined || names.some((name) => /^(DNS|IP):/.test(name))
      ? "issue it for the address that others dial, or set settings.tls.serverName"
      : `it names no host: set settings.tls.serverName to false, and settings.tls.verifyPeer to "${uri}"`;
  // The details come last, because there may be many names and the message may be truncated.
  const why = `the certificate of the node that responds is for another name: ${remedy} (${mismatch.message})`;
  return { code: "TLS_NAME_MISMATCH", why };
}

const PLAINTEXT =
  /^ERR_SSL_(WRONG_VERSION_NUMBER|HTTP_REQUEST|HTTPS_PROXY_REQUEST|PACKET_LENGTH_TOO_LONG|BAD_RECORD_TYPE)$/;
const VERSION = /^ERR_SSL_(UNSUPPORTED_PROTOCOL|TLSV1_ALERT_PROTOCOL_VERSION|VERSION_TOO_LOW|UNKNOWN_PROTOCOL)$/;
const REFUSED = /^ERR_SSL_\w{1,40}_ALERT_(\w{0,40}(CERTIFICATE|UNKNOWN_CA|ACCESS_DENIED)\w{0,40})$/;

/** The error for a failed TLS handshake. @param peer the address of the other side */
export function handshakeError(cause: NodeJS.ErrnoException | undefined, peer: string, we: Side): ClusterError {
  const error = (code: ClusterErrorCode, why: string) =>
    new ClusterError(code, `No TLS with ${peer}: ${why}.`, { cause });
  const code = cause?.code ?? "";
  if (PLAINTEXT.test(code)) {
    const remedy =
      'Set settings.tls on every node, with settings.transition = "tls" until all have it; if it is not a node, check which program runs there';
    return error("TLS_PLAINTEXT", `it does not use TLS. ${remedy}`);
  }
  if (VERSION.test(code)) {
    const remedy = "Let both use TLS 1.3, or set settings.tls.minVersion on both";
    return error("TLS_VERSION", `the two nodes have no common version. ${remedy} (${code})`);
  }
  const refused = REFUSED.exec(code)?.[1];
  if (refused !== undefined) {
    return error("TLS_UNTRUSTED", `it does not accept the certificate of the node that ${we} (${refused})`);
  }
  if (cause !== undefined && !isGone(cause)) return error("TLS_FAILED", cause.message);
  const hints = "It may have no settings.tls, too many handshakes under way, or have been stopped";
  return error("TLS_FAILED", `it ended the connection during the TLS handshake. ${hints}`);
}

export function unfinished(peer: string): ClusterError {
  return new ClusterError("TLS_FAILED", `${peer} did not finish the TLS handshake in time. ${PACKET_SIZE_HINT}.`);
}

/** Whether the other side closed the connection without a TLS alert. */
export function isGone(cause: NodeJS.ErrnoException | undefined): boolean {
  return cause === undefined || cause.code === "ECONNRESET" || cause.code === "EPIPE";
}

const CAPACITY = 64;

/** Counts failed TLS handshakes by remote address, for a limited number of addresses. */
export class TlsFailures {
  readonly #clock: Clock;
  /** Ordered by the time of the last failure, oldest first. */
  readonly #byAddress = new Map<string, { count: number; error: ClusterError; at: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  note(address: string | undefined = "?", error: ClusterError): void {
    const count = (this.#byAddress.get(address)?.count ?? 0) + 1;
    this.#byAddress.delete(address);
    this.#byAddress.set(address, { count, error, at: this.#clock.now() });
    const [oldest] = this.#byAddress.keys();
    if (this.#byAddress.size > CAPACITY && oldest !== undefined) this.#byAddress.delete(oldest);
  }

  explain(): TlsFailureExplanation[] {
    const now = this.#clock.now();
    const failures = [...this.#byAddress].map(([address, { count, error, at }]) => {
      return { address, count, code: error.code, message: error.message, agoMs: now - at };
    });
    return failures.reverse();
  }
}
