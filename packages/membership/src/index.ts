/**
 * The membership of a cluster: connections, gossip, leadership, failure detection and downing. Programs use
 * `@rollcall/cluster`; this package is for libraries that build on the membership itself.
 *
 * @packageDocumentation
 */

import { KeptLease } from "./lease/kept-lease.js";

export {
  CLUSTER_ERROR_CODES,
  ClusterError,
  type ClusterErrorCode,
  isClusterError,
  requireArgument,
} from "./cluster-error.js";
export type { UnansweredAddress } from "./connections/advertised-addresses.js";
export type { AssociationCounters } from "./connections/associations-context.js";
export {
  encodeHandshake,
  isMetadata,
  MAX_METADATA_BYTES,
  REJECTION_CODES,
  type RejectionCode,
} from "./connections/handshake/handshake-message.js";
export { type Authentication, noAuthentication } from "./connections/handshake/handshake-session.js";
export { reject } from "./connections/handshake/offer-checks.js";
export { lacks, type ProtocolFeature, supports } from "./connections/handshake/protocol-features.js";
export { formatVersion, PROTOCOL_VERSION, type ProtocolVersion } from "./connections/handshake/protocol-version.js";
export type { Refusal, RefusalExplanation } from "./connections/refusals.js";
export * from "./downing/index.js";
export { PeerCycle, Trickle } from "./gossip/trickle.js";
export type { LeadershipOptions } from "./leadership/leadership.js";
export { guardedAcquire, guardedRelease } from "./lease/guarded-calls.js";
export { type DecidingLease, KeptLease, type LeaseStanding, type LeaseState } from "./lease/kept-lease.js";
export { guardedLogger, type Logger, quietLogger, Reminders } from "./logging/logger.js";
export { combine, type Digest, digestKey, EMPTY_DIGEST, hashText, sameDigest } from "./members/digest.js";
export {
  type ClusterChange,
  isLiving,
  type LeadershipChange,
  MEMBER_STATUSES,
  type Member,
  type MemberStatus,
  type MembershipChange,
  type Reachability,
  type ReachabilityChange,
  statusRank,
} from "./members/member.js";
export { isAttribute, isProgramVersion, MAX_ROLES, type MemberAttributes } from "./members/member-attributes.js";
export { Membership } from "./members/membership.js";
export { compareNodes, isSystemName, isUniqueNode, Node, UniqueNode } from "./members/node.js";
export { ClusterShell, type FramePort, type NodeStanding, PORT_FRAME } from "./node/cluster-shell.js";
export { NODE_SITUATIONS, type NodeSituation, nodeSituation } from "./node/node-situation.js";
export type { OwnerGuard, OwnerGuardExplanation } from "./node/owner-guard.js";
export { Queue } from "./queue.js";
export { checkSecret, readSecrets, type Secret } from "./secrets.js";
export type {
  AdmissionAnswer,
  AdmissionCandidate,
  AdmissionHook,
  MembershipSettings,
  Metadata,
} from "./settings/membership-settings.js";
export type { SettingDifference } from "./settings/shared-settings.js";
export { isLoopback, refuseExposure } from "./transport/addresses.js";
export { FramePool, receivedFrames } from "./transport/frame-pool.js";
export { NameResolver } from "./transport/name-resolver.js";
export { TcpTransport } from "./transport/tcp-transport.js";
export type {
  CertificateExplanation,
  PeerCheck,
  TlsExplanation,
  TlsFailureExplanation,
  TlsMaterial,
  TlsSettings,
} from "./transport/tls-settings.js";
export type { Connection, ConnectionHandler, Listener, Transport } from "./transport/transport.js";
export { TurnScheduler, type Work } from "./turn-scheduler.js";
export { limitWait, type WaitOptions, Waits } from "./waits.js";

// Only some nodes need these modules. They are loaded on demand because each costs start-up time and memory.
export const loadTls = () => import("./transport/tls/tls-transport.js");
export const loadSecretAuthentication = () => import("./connections/handshake/secret-session.js");

/** @deprecated Import {@link KeptLease} directly. */
export const loadKeptLease = async () => ({ KeptLease });
