import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { connect } from "node:tls";
import { type Clock, type Endpoint, formatEndpoint } from "@rollcall/core";
import { isClusterError } from "../../cluster-error.js";
import { limitWait } from "../../waits.js";
import type { TcpTransport } from "../tcp-transport.js";
import type { TlsSettings } from "../tls-settings.js";
import { chainOf } from "./certificate.js";
import { type Credentials, ownChain } from "./tls-credentials.js";
import { nameAt } from "./tls-identity.js";

/** A peer that works with the credentials in use, and would not work with the new ones. */
export interface Objection {
  readonly address: string;
  /** `certificate`: the peer refuses the new certificate. `ca`: the new CAs do not vouch for the peer. */
  readonly to: "certificate" | "ca";
}

interface PeerChecksContext {
  readonly clock: Clock;
  readonly handshakeTimeoutMs: number;
  readonly settings: TlsSettings;
  readonly tcp: TcpTransport;
  readonly signal: AbortSignal;
}

/** Which half of the credentials works with a peer. */
type Outcome = Readonly<Record<Objection["to"], boolean>>;

const NO_HANDSHAKE: Outcome = { certificate: false, ca: false };
const PEERS_AT_ONCE = 8;

/**
 * Tries new credentials in a TLS handshake with each peer. Open connections cannot tell the result: they show neither
 * the CAs of a peer nor the certificate that it has now. An objection to the certificate precedes one to the CAs.
 *
 * After an objection, the node keeps its previous certificate or CAs, names the peer in `reloadError`, and tries again
 * whenever it reads its files. A change of the CA still needs three rounds: this check misses nodes that start later or
 * do not respond, and the CAs that clients trust. With `mutual: false`, a dialled peer checks no certificate.
 */
export async function findObjection(
  peers: readonly Endpoint[],
  current: Credentials,
  next: Credentials,
  context: PeerChecksContext,
): Promise<Objection | undefined> {
  // An ordinary renewal is tried only if it is going to close working connections.
  if (context.settings.renewWithinMs === undefined && !changesTrust(current, next)) return undefined;
  const objectionsOf = async (peer: Endpoint): Promise<Objection[]> => {
    const after = await tryWith(peer, next, context);
    if (after.certificate && after.ca) return [];
    // A peer that fails either way must not keep this node from renewing its certificate.
    const before = await tryWith(peer, current, context);
    const broken = (["certificate", "ca"] as const).filter((half) => before[half] && !after[half]);
    return broken.map((to) => ({ address: formatEndpoint(peer), to }));
  };
  let first: Objection | undefined;
  for (let at = 0; at < peers.length; at += PEERS_AT_ONCE) {
    const objections = (await Promise.all(peers.slice(at, at + PEERS_AT_ONCE).map(objectionsOf))).flat();
    const refusal = objections.find(({ to }) => to === "certificate");
    if (refusal !== undefined) return refusal;
    first ??= objections[0];
  }
  return first;
}

/** A client cannot be dialled, so only the certificate of its connection tells whether it needs a CA. */
export function objectionOfClients(
  clients: ReadonlyMap<{ readonly remote: string }, X509Certificate>,
  current: Credentials,
  next: Credentials,
): Objection | undefined {
  const trusts = ({ authorities }: Credentials, certificate: X509Certificate) =>
    chainOf(certificate, authorities).some((link) => authorities.some(({ raw }) => raw.equals(link.raw)));
  const [connection] = [...clients].find(([, shown]) => trusts(current, shown) && !trusts(next, shown)) ?? [];
  return connection && { address: `the client at ${connection.remote}`, to: "ca" };
}

/** Whether a CA is dropped, or other CAs vouch for the certificate. */
function changesTrust(current: Credentials, next: Credentials): boolean {
  const ids = (certificates: readonly X509Certificate[]) => certificates.map(({ fingerprint256 }) => fingerprint256);
  const issuers = (each: Credentials) =>
    [each.certificate.issuer, ...ids(each.intermediates), ...ids(ownChain(each).slice(1))].join();
  const kept = new Set(ids(next.authorities));
  return issuers(current) !== issuers(next) || ids(current.authorities).some((id) => !kept.has(id));
}

/** Closes right after the TLS handshake. A node sends nothing before an offer, unless it refuses the certificate. */
async function tryWith(peer: Endpoint, credentials: Credentials, context: PeerChecksContext): Promise<Outcome> {
  const { clock, handshakeTimeoutMs, settings, signal, tcp } = context;
  try {
    const name = nameAt(peer, settings.serverName);
    const socket = connect({
      socket: await tcp.open(peer, handshakeTimeoutMs, signal),
      secureContext: credentials.context,
      servername: name === false || isIP(name) !== 0 ? "" : name,
      rejectUnauthorized: false,
      // The name of the peer does not depend on the files of this node.
      checkServerIdentity: () => undefined,
    });
    const outcome = { ...NO_HANDSHAKE };
    const giveUp = () => socket.destroy();
    const release = limitWait(clock, handshakeTimeoutMs, giveUp, signal, giveUp);
    socket.on("error", giveUp).once("secureConnect", () => {
      outcome.ca = socket.authorized;
      socket.on("data", giveUp).once("end", () => {
        outcome.certificate = true;
      });
      socket.end();
    });
    await new Promise((resolve) => socket.once("close", resolve));
    release();
    return outcome;
  } catch (error) {
    if (isClusterError(error)) return NO_HANDSHAKE;
    throw error;
  }
}
