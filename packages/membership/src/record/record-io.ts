/** All that goes into the `RecordMachine`, and all that comes out of it. */

import type { LeaseStanding } from "../lease/kept-lease.js";
import type { MembershipTable } from "../members/membership-table.js";
import type { UniqueNode } from "../members/node.js";
import type { MissingMembers } from "../sides/missing-members.js";
import type { ClusterRecord } from "./cluster-record.js";
import type { RecordMessage } from "./record-messages.js";

/** What the machine may look at. It changes none of this. */
export interface RecordView {
  readonly table: MembershipTable;
  readonly missing: MissingMembers;
  readonly leaderId: string | undefined;
  /** Whether this node leads, and has all that the first members need, the lease of the formation included. */
  readonly mayForm: boolean;
  /** Whether something keeps this node from even trying to form a cluster. */
  readonly isHeldBack: boolean;
  /** Whether a handshake of this node has failed for a secret, a certificate or an admission hook. */
  readonly wasRefused: boolean;
  /** The time since the epoch. It only numbers the first revision of a cluster. */
  readonly wallTimeMs: number;
  /** The lease of the formation. See `KeptLease`. */
  readonly formation: {
    readonly lease: { readonly name: string; readonly ttlMs: number };
    readonly standing: LeaseStanding;
    readonly heldAs: string | undefined;
    readonly refusedAs: string | undefined;
  };
  readonly peers: {
    /** The number of open connections. */
    readonly open: number;
    isOpen(nodeId: string): boolean;
    /** Whether a member is known to have a protocol without the record. */
    isOlder(nodeId: string): boolean;
  };
  /** Whether the downing strategy may still hold its lease, because it has downed a member a short time ago. */
  hasRecentDowning(now: number): boolean;
}

/**
 * The result of a dial. `replaced`: another process has the address, or the node has said that it is down. `closes` is
 * no proof of an end: besides a proxy, a running node with other settings of TLS closes connections.
 */
export type Presence = "joined" | "rejects" | "refuses" | "closes" | "replaced" | "silent";

/** The registry's response to a request, which has the number that its output gave it. */
export type RegistryResponse = {
  readonly request: number;
} /** Without a version, the key does not exist. With a version and no record, its value is damaged. */ & (
  | { readonly kind: "read"; readonly record: ClusterRecord | undefined; readonly version: string | undefined }
  /** Without a version, another node has changed the record first. */
  | { readonly kind: "written"; readonly version: string | undefined }
  | { readonly kind: "failed"; readonly problem: string; readonly err?: unknown }
);

export type RecordInput =
  | RegistryResponse
  /** The time `nextAt` has come. */
  | { readonly kind: "tick" }
  /** The members, the missing ones or the lease of the formation have changed. */
  | { readonly kind: "viewChanged" }
  /** The node is about to decide whether it may run its instances, by `confirmedUntil`. */
  | { readonly kind: "confirm" }
  | { readonly kind: "message"; readonly from: UniqueNode; readonly message: RecordMessage }
  /** These members were absent, and have themselves answered a recent ping. No member does that for a node that is down. */
  | { readonly kind: "acked"; readonly nodeIds: readonly string[] }
  | { readonly kind: "dialled"; readonly nodeId: string; readonly presence: Presence }
  | { readonly kind: "connectionLost"; readonly nodeId: string }
  /** Another process has the address of a member. */
  | { readonly kind: "replaced"; readonly node: UniqueNode }
  | { readonly kind: "memberDown"; readonly nodeId: string }
  /** This node has left in order, and runs no instance any more. */
  | { readonly kind: "left" }
  /** The leader cannot keep the lease of the formation, and asks this node to take it. */
  | { readonly kind: "standIn" };

export type RecordOutput =
  | { readonly kind: "read"; readonly request: number }
  /** A compare-and-set. Without a version, the key must not exist. */
  | {
      readonly kind: "write";
      readonly request: number;
      readonly record: ClusterRecord;
      readonly version: string | undefined;
    }
  /** Without an open connection, the message is dropped, and a connection is opened for the next one. */
  | { readonly kind: "send"; readonly to: UniqueNode; readonly message: RecordMessage }
  /** Opens a connection to a member, unless one is open or being opened. */
  | { readonly kind: "connect"; readonly to: UniqueNode }
  /** Opens a new connection, which replaces a silent one. With an id, the input `dialled` follows. */
  | { readonly kind: "dial"; readonly to: { readonly host: string; readonly port: number; readonly id?: string } }
  /** Pings all members. With `needsAck`, only a response shows that a member is present. */
  | { readonly kind: "callRoll"; readonly needsAck: boolean }
  | { readonly kind: "down"; readonly nodeIds: readonly string[] }
  /** This node is down. With `isAtOnce`, it has nothing to tell other nodes before it ends. */
  | { readonly kind: "expel"; readonly reason: string; readonly isAtOnce?: boolean }
  /** These three concern the lease of the formation. See `want`, `actAs` and `retake` of `KeptLease`. */
  | { readonly kind: "wantLease"; readonly isWanted: boolean }
  | { readonly kind: "leaseAs"; readonly owner: string | undefined }
  | { readonly kind: "retakeLease" }
  | { readonly kind: "log"; readonly level: "info" | "warn"; readonly details: object; readonly message: string };

export type Emit = (output: RecordOutput) => void;
