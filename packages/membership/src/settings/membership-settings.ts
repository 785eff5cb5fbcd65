import type { Lease } from "@rollcall/core/lease";
import type { SwimOptions } from "@rollcall/swim";
import type { UniqueNode } from "../members/node.js";
import type { Connection } from "../transport/transport.js";
import type { DowningStrategy } from "./downing-strategy.js";

/** Settings for connections, membership and failures. Durations are milliseconds. */
export interface MembershipSettings {
  /**
   * Decides whether a node that is not a member yet may join, after its secret and certificate were accepted, whichever
   * side connected. `true` admits the node. A text refuses it and is the reason; any other value refuses it too. Use
   * the same hook on every node: only the first member that a new node contacts calls it, and the others learn of the
   * node by gossip. Default: every node is admitted.
   */
  admission: AdmissionHook | undefined;
  /** Connections to other nodes, and their limits. */
  association: {
    /** Time limit for opening a connection. Raise it for links between continents. Default 500. */
    connectTimeoutMs: number;
    /** Time limit for the handshake on an open connection, and again for the TLS that follows with a secret. Default 2,000. */
    handshakeTimeoutMs: number;
    /** Time limit for `admission`; then the node is refused. Must be below `handshakeTimeoutMs`. Default 1,000. */
    admissionTimeoutMs: number;
    /**
     * Maximum number of incoming connections in a handshake, or past it with a peer that is not a member yet. Further
     * connections are refused. Default 256.
     */
    maxHandshakes: number;
    /** `maxHandshakes` for each remote address. Raise it if all connections come through one proxy. Default 128. */
    maxHandshakesPerAddress: number;
    /**
     * Maximum number of nodes that this node talks to. Further nodes are refused, and frames for them are dropped and
     * counted. Must exceed the number of members. Default 10,000.
     */
    maxAssociations: number;
    /** Size of the largest frame that the node accepts from a member. Default 16 MiB. */
    maxFrameBytes: number;
    /** Maximum size of the data that waits for a slow peer. Further frames are dropped and counted. Default 32 MiB. */
    maxUnsentBytes: number;
    /** Maximum number of frames that wait for a connection. Further ones are dropped and counted. Default 1,000. */
    bufferedFrames: number;
    /** Maximum total size of the frames that wait for a connection to open. Default 4 MiB. */
    bufferedBytes: number;
  };
  /** How changes of the membership spread. */
  gossip: {
    /**
     * Pause between gossip rounds while nothing changes. If the failure detector sends pings at least this often, they
     * carry the content of a round and no rounds are held. Default 1,000.
     */
    intervalMs: number;
    /** Pause right after a change. It doubles up to `intervalMs`. Default 50. */
    minIntervalMs: number;
    /** Random variation of the pauses, as a fraction up and down. Default 0.2. */
    jitter: number;
    /** Up to this number of members, a change is sent to all at once. Beyond it, it spreads by gossip. Default 128. */
    directPushMembers: number;
    /**
     * Longest delay of a change while many occur, so that one message carries several. While more than 20 members are
     * joining, new nodes are pushed when none has come for eight times as long, and at the latest after three times
     * `intervalMs`. Default 20.
     */
    pushSpacingMs: number;
  };
  /** When a cluster has a leader. */
  leadership: {
    /**
     * Below this number of reachable members, no new leader is elected, and so no joining member becomes up.
     * Default 2 (with a backend: 1).
     */
    minimumMembers: number;
    /** Whether a cluster that was up keeps a leader below `minimumMembers`. Default `true`. */
    keepBelowMinimum: boolean;
  };
  /** When the first members of a new cluster become up. */
  formation: {
    /**
     * Number of reachable members that the first members wait for before they become up. A value above half of all
     * nodes that will ever be started prevents two clusters at the first start, even during a network partition.
     * Default 1.
     */
    minimumMembers: number;
    /** Time without changes of members or discovered nodes before the first members become up. Default 0. */
    stableMs: number;
    /**
     * A registry of which only one node gets the lease to form a cluster; the others wait until they can join it. So one
     * cluster comes out, whatever the discovery lists. True: `settings.lease`. Default: the lease of
     * `leaseMajority`, and none with other strategies.
     */
    lease?: Lease | true | undefined;
  };
  /**
   * How failures are detected: one of `SWIM_PRESETS`, or numbers of your own. A backend raises `suspicionMinMs` to 11,000
   * and `suspicionMaxMs` to 15,000, unless you assign this group, or change one of the two or `probeIntervalMs`.
   * Default: `{ ...SWIM_PRESETS.lan }` (with a backend: as described).
   */
  failureDetector: SwimOptions;
  /**
   * Decides about unreachable members. Use the same strategy on every node. Without a backend, the default gives a member
   * that may be stalled 8 s, or 1 s if you lower `failureDetector.suspicionMinMs`. It lets each side of a partition
   * continue, so a node beyond loopback refuses singletons, entities and jobs without a store. Default: `defaultDowning()`.
   */
  downing: DowningStrategy;
  /** Records of removed members. They keep old gossip from adding a removed member again. */
  tombstones: {
    /** Time for which the incarnation of a removed member is refused. Default 86,400,000 (24 hours). */
    ttlMs: number;
    /** Maximum number of tombstones. The oldest is dropped first. Default 10,000. */
    capacity: number;
  };
  /** Rate limit for log lines that other nodes or failing actors cause, so that they cannot fill the disk. */
  logRate: {
    /**
     * Maximum number of lines with the same message within `perMs`. Further lines are counted, and the next line
     * reports their number. Default 100.
     */
    lines: number;
    /** Length of the period for `lines`. Default 10,000. */
    perMs: number;
  };
}

/** Data that a node sends to the admission hooks of other nodes, such as a zone, a version or a token. */
export type Metadata = Readonly<Record<string, string>>;

/** A node that is not a member yet, and that this node may connect to or accept. */
export interface AdmissionCandidate {
  /** The node as it identifies itself. A secret proves that it belongs to the system, but not which node it is. */
  readonly node: UniqueNode;
  /** The node's `settings.node.metadata`. */
  readonly metadata: Metadata;
  /** The remote end of the connection as this machine sees it: `address:port`. */
  readonly remote: string;
  /** The trusted certificate of the node; undefined if none was requested. */
  readonly certificate: Connection["peerCertificate"];
  readonly dialledBy: "us" | "them";
}

/**
 * Decides whether a node may join: `true`, or the reason for refusing it. Both nodes show the reason in `explain()`.
 * Any other value, an error or a time-out refuses the node, too.
 *
 * @param signal aborts when the answer is no longer needed
 */
export type AdmissionHook = (
  candidate: AdmissionCandidate,
  options: { readonly signal: AbortSignal },
) => AdmissionAnswer | Promise<AdmissionAnswer>;

/** `true` admits the node. A text refuses it and is the reason; `false` refuses it without one. */
export type AdmissionAnswer = boolean | string;
