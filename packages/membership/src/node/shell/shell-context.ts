import type { SwimOptions } from "@rollcall/swim";
import type { ServedClients } from "../../clients/served-clients.js";
import type { ServerLinks } from "../../clients/server-links.js";
import type { Associations } from "../../connections/associations.js";
import type { AssociationsContext } from "../../connections/associations-context.js";
import type { FailureDetector } from "../../failure/failure-detector.js";
import type { FormationObstacle } from "../../leadership/formation.js";
import type { BoundedLogger, Reminders } from "../../logging/logger.js";
import type { UniqueNode } from "../../members/node.js";
import type { MembershipSettings, Metadata } from "../../settings/membership-settings.js";
import type { SharedSettings, SharedValues } from "../../settings/shared-settings.js";
import type { Waits } from "../../waits.js";
import type { ClusterCore, ClusterCoreContext } from "../cluster-core.js";
import type { DowningMessenger } from "../downing-messenger.js";
import type { Leaving } from "../leaving.js";
import type { NodeGuard } from "../owner-guard.js";
import type { RecordKeeper, RecordKeeperContext } from "../record-keeper.js";

/** The first byte of the frames of a {@link FramePort}. */
export const PORT_FRAME = 3;

/**
 * Exchanges frames that begin with {@link PORT_FRAME} with the same component of other nodes, such as the actors. A
 * port without `running` observes the connections itself.
 */
export interface FramePort extends Partial<ConnectionObserver> {
  receive(from: UniqueNode, frame: Uint8Array): void;
  /** Undefined until the component is first used. */
  readonly running?: ConnectionObserver | undefined;
}

/** Learns about the connections to other nodes. */
export interface ConnectionObserver {
  connected(nodeId: string): void;
  /** Called when the connection to a node is lost or replaced. */
  connectionLost(nodeId: string): void;
  /** Whether the present connection to a node has been given all frames for it. */
  isSent(nodeId: string): boolean;
  /** Called when a leaving node has sent its leave message. */
  left(nodeId: string): void;
  /** Called when the session between a client and a server has ended. Another one may follow. */
  sessionEnded?(nodeId: string): void;
}

/**
 * The status of a node as seen from here. `unknown`: as far as this node knows, it is not and never was a member. A
 * connected client has the standing of a member.
 */
export type NodeStanding = "member" | "unknown" | "gone";

/** What a node needs to keep the cluster record. */
export interface RecordPart {
  /** The options from which the times of the sides follow while leases decide. Nodes without the record use the same. */
  readonly leaseDetector: SwimOptions;
  keeper(context: RecordKeeperContext): RecordKeeper;
}

export interface ClusterShellContext
  extends Pick<
      ClusterCoreContext,
      | "downingLease"
      | "formationLease"
      | "listed"
      | "note"
      | "onChange"
      | "process"
      | "random"
      | "self"
      | "survivorsLease"
    >,
    Pick<AssociationsContext, "authentication" | "clock" | "listedAt" | "logger" | "transport"> {
  /** Called when the cluster has removed this node. */
  readonly onExpelled: (reason: string, isAtOnce?: boolean) => void;
  /** Whether singletons or entities run on this node. */
  readonly ownsInstances?: () => boolean;
  /** Further settings that have to be the same on all nodes. */
  readonly sharedValues?: SharedValues;
  readonly settings: MembershipSettings & { readonly node: { readonly metadata: Metadata } };
  readonly port: FramePort;
  readonly record?: RecordPart | undefined;
  readonly onSucceeded?: RecordKeeperContext["onSucceeded"];
  readonly client?: ClusterCoreContext["client"];
  readonly formationObstacle?: () => FormationObstacle | undefined;
}

/** The parts of a shell, to which frames and events of connections are passed. */
export interface ShellParts {
  readonly context: ClusterShellContext;
  readonly shell: {
    standing(nodeId: string): NodeStanding;
    isMember(nodeId: string): boolean;
    readonly toNode: (id: string, host: string, port: number) => UniqueNode;
    readonly onWakeUp: ((lateMs: number) => void) | undefined;
    undecodable: number;
    replacedId: string | undefined;
  };
  readonly core: ClusterCore;
  readonly associations: Associations;
  readonly detector: FailureDetector;
  readonly waits: Waits;
  readonly leaving: Leaving;
  readonly guard: NodeGuard;
  readonly sharedSettings: SharedSettings;
  readonly peerLog: BoundedLogger;
  readonly reminders: Reminders;
  readonly clients: ServedClients;
  readonly servers: ServerLinks | undefined;
  readonly messenger: DowningMessenger;
  readonly keeper: RecordKeeper | undefined;
  readonly observer: Partial<ConnectionObserver> | undefined;
  isClient(nodeId: string): boolean;
}
