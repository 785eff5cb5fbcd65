import { duplexPair } from "node:stream";
import { connect, createServer, type TLSSocket } from "node:tls";
import type { Clock } from "@rollcall/core";
import { describeThrown } from "@rollcall/core/internal";
import type { UniqueNode } from "../../members/node.js";
import type { TlsSettings } from "../tls-settings.js";
import { nameOf, oneLine } from "./certificate.js";
import { type Credentials, type Material, ownChain, useCredentials } from "./tls-credentials.js";
import type { CertificateFault, Side } from "./tls-errors.js";
import { contradiction, nameAt, nameMismatch } from "./tls-identity.js";
import { hasBrokenBlock } from "./tls-material.js";

/** A reason for which a peer with the settings of this node would refuse its files. */
export interface Flaw extends CertificateFault {
  /** The check that has failed. Flaws of different files are compared by it. */
  readonly check: string;
}

/** In which roles peers verify the certificate of this node. */
type VerifiedSides = Readonly<Record<Side, boolean>>;

/** The handshake has no I/O. The limit is for runtimes whose TLS works only on sockets. */
export const HANDSHAKE_MS = 2_000;

/** Bundles of which only a part can be read. */
export function bundleFlaws({ ca, certificate }: Material): Flaw[] {
  return [...ca, certificate]
    .filter(({ bytes }) => hasBrokenBlock(bytes))
    .map(({ name }) => {
      const why = `${name} is truncated or damaged: a PEM block lacks its BEGIN or END line. Copy the file again`;
      return { check: name, code: "TLS_MATERIAL_INVALID", why };
    });
}

/** Applies `serverName` and `verifyPeer` to this node's own certificate. */
export function nameFlaws({ certificate }: Credentials, settings: TlsSettings, self: UniqueNode): Flaw[] {
  const flaws: Flaw[] = [];
  const add = (check: string, why: string) => flaws.push({ check, code: "TLS_NAME_MISMATCH", why });
  try {
    const name = nameAt(self, settings.serverName);
    if (nameMismatch(name, certificate.toLegacyObject()) !== undefined) {
      const remedy = "issue it for that name, or set settings.tls.serverName";
      add("serverName", `settings.tls.certificate is not for ${name}, which dialling nodes expect: ${remedy}`);
    }
  } catch (error) {
    add("serverName", `the name in settings.tls.certificate cannot be checked (${describeThrown(error)})`);
  }
  const refusal = contradiction(settings.verifyPeer, certificate, self);
  if (refusal !== undefined) add("verifyPeer", `this node's own certificate ${refusal}`);
  return flaws;
}

/**
 * Verifies the certificate against the CAs of the same credentials. A real handshake decides, so that all rules of
 * OpenSSL apply: signatures, dates, key usages, path lengths and name constraints.
 *
 * @param now in milliseconds of the wall clock
 */
export async function chainFlaws(
  credentials: Credentials,
  verified: VerifiedSides,
  clock: Clock,
  now: number,
): Promise<Flaw[]> {
  const failure = await shakeOwnHands(credentials, verified, clock).catch(describeThrown);
  if (failure === undefined) return [];
  const chain = ownChain(credentials);
  const trusted = new Set(credentials.authorities.map(({ fingerprint256 }) => fingerprint256));
  if (!chain.some(({ fingerprint256 }) => trusted.has(fingerprint256))) {
    const what = `settings.tls has no certificate of ${oneLine(chain.at(-1)?.issuer)}, which has signed this node's`;
    const advice = "if it is an intermediate CA, put its certificate behind the node's in settings.tls.certificate";
    return [{ check: "issuer", code: "TLS_UNTRUSTED", why: `${what}: ${advice}; a root belongs into settings.tls.ca` }];
  }
  // After a timeout, only the checks that need no handshake count.
  if (failure === "ETIMEDOUT" || failure === "CERT_HAS_EXPIRED" || failure === "CERT_NOT_YET_VALID") {
    return chain
      .filter(({ validFromDate, validToDate }) => now < validFromDate.getTime() || validToDate.getTime() <= now)
      .map((each) => {
        const dates = `from ${each.validFromDate.toISOString()} to ${each.validToDate.toISOString()}`;
        const why = `the CA ${nameOf(each)} is valid only ${dates}: replace it, or set this machine's clock`;
        return { check: each.fingerprint256, code: "TLS_EXPIRED", why };
      });
  }
  const advice = "check the key usages and constraints of the certificate and its CAs";
  const why = `settings.tls.certificate fails in a TLS handshake (${failure}): ${advice}`;
  return [{ check: failure, code: "TLS_UNTRUSTED", why }];
}

/** The code with which a handshake in memory fails if both sides have these credentials. */
async function shakeOwnHands(
  credentials: Credentials,
  verified: VerifiedSides,
  clock: Clock,
): Promise<string | undefined> {
  const [near, far] = duplexPair();
  let finish = (_failure: string | undefined) => {};
  const finished = new Promise<string | undefined>((resolve) => {
    finish = resolve;
  });
  const failed = ({ code, message }: NodeJS.ErrnoException) => finish(code ?? message);
  let sides = 0;
  const secured = (socket: TLSSocket, verifies: boolean) => {
    if (verifies && !socket.authorized) finish(String(socket.authorizationError));
    else if (++sides === 2) finish(undefined);
  };
  const limit = clock.schedule(HANDSHAKE_MS, () => finish("ETIMEDOUT"));
  try {
    const server = createServer({ ...credentials.options, requestCert: verified.dials, rejectUnauthorized: false });
    useCredentials(server, credentials);
    server.on("secureConnection", (socket) => secured(socket.on("error", failed), verified.dials));
    server.on("tlsClientError", failed).emit("connection", far);
    const client = connect({
      socket: near,
      secureContext: credentials.context,
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    });
    client.on("error", failed).on("secureConnect", () => secured(client, verified.responds));
    return await finished;
  } finally {
    limit.cancel();
    near.destroy();
    far.destroy();
  }
}
