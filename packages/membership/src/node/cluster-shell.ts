import { type Endpoint, sleep } from "@rollcall/core";
import type { Joiner, JoinOutcome, MembershipView } from "@rollcall/join/scheduler";
import { SWIM_MESSAGE_KIND, type SwimMessage, type SwimOptions } from "@rollcall/swim";
import { ServedClients } from "../clients/served-clients.js";
import { ServerLinks } from "../clients/server-links.js";
import { PACKET_SIZE_HINT } from "../cluster-error.js";
import { Associations } from "../connections/associations.js";
import type { AssociationsContext } from "../connections/associations-context.js";
import type { AdmissionView } from "../connections/handshake/offer-checks.js";
import { Refusals } from "../connections/refusals.js";
import { DOWNING_FRAME } from "../downing/downing-codec.js";
import { guardedDowning } from "../downing/downing-watch.js";
import {
  decodeDetectorMessage,
  decodeProbe,
  encodeDetectorMessage,
  encodeProbe,
  isDetectorMessage,
  isProbe,
  isProbeFrame,
} from "../failure/detector-codec.js";
import { FailureDetector } from "../failure/failure-detector.js";
import { LoopWatch } from "../failure/loop-watch.js";
import { patientClock } from "../failure/patient-clock.js";
import { decodeGossip, encodeGossip } from "../gossip/gossip-codec.js";
import type { FormationObstacle } from "../leadership/formation.js";
import { type BoundedLogger, boundedLogger, Reminders } from "../logging/logger.js";
import { type ClusterChange, isLiving } from "../members/member.js";
import { readAttributes } from "../members/member-attributes.js";
import { addressKey, UniqueNode } from "../members/node.js";
import type { MembershipSettings, Metadata } from "../settings/membership-settings.js";
import { SharedSettings, type SharedValues, sharedValues } from "../settings/shared-settings.js";
import type { Connection } from "../transport/transport.js";
import { Waits } from "../waits.js";
import { ClusterCore, type ClusterCoreContext } from "./cluster-core.js";
import { DowningMessenger } from "./downing-messenger.js";
import { LEAVE_FRAME, Leaving } from "./leaving.js";
import { NodeGuard } from "./owner-guard.js";
import type { RecordKeeper, RecordKeeperContext } from "./record-keeper.js";
import { SharedTimer } from "./shared-timer.js";
import { reportingWakeUps } from "./wake-ups.js";

/** The first byte of the frames of a {@link FramePort}. */
export const PORT_FRAME = 3;

/** How long the connection to a removed member stays open for the message about its removal, in milliseconds. */
const CLOSE_REMOVED_AFTER_MS = 1_000;
/** The same for a member that is down. */
const CLOSE_DOWN_AFTER_MS = 4_000;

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
interface ConnectionObserver {
  connected(nodeId: string): void;
  /** Called when the connection to a node is lost or replaced. */
  connectionLost(nodeId: string): void;
  /** Whether the present connection to a node has been given all frames for it. */
  isSent(nodeId: string): boolean;
  /** Called when a leaving node has sent its leave message. */
  left(nodeId: string): void;
  /** @internal Called when the session between a client and a server has ended. Another one may follow. */
  sessionEnded?(nodeId: string): void;
}

/**
 * The status of a node as seen from here. `unknown`: as far as this node knows, it is not and never was a member. A
 * connected client has the standing of a member.
 */
export type NodeStanding = "member" | "unknown" | "gone";

/** What a node needs to keep the cluster record. */
export interface RecordPart {
  /** The options from which the times of the sides follow while leases decide. They have to be those of older nodes. */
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
  /** @internal */
  readonly record?: RecordPart | undefined;
  /** @internal */
  readonly onSucceeded?: RecordKeeperContext["onSucceeded"];
  /** @internal */
  readonly client?: ClusterCoreContext["client"];
  /** @internal */
  readonly formationObstacle?: () => FormationObstacle | undefined;
}

/** Connects the decisions of a node ({@link ClusterCore}) to the network ({@link Associations}). */
export class ClusterShell implements Joiner, MembershipView {
  readonly core: ClusterCore;
  readonly associations: Associations;
  readonly detector: FailureDetector;
  readonly waits: Waits;
  readonly leaving: Leaving;
  readonly guard: NodeGuard;
  readonly sharedSettings: SharedSettings;
  /** For events that other nodes can cause at any rate. */
  readonly peerLog: BoundedLogger;
  readonly refusals: Refusals;
  /** @internal */
  readonly clients: ServedClients;
  /** @internal Defined if this node is a client. */
  readonly servers: ServerLinks | undefined;
  /** The number of invalid frames from members. */
  undecodable = 0;
  /** @internal Called after each timer of the membership. */
  onWakeUp: ((lateMs: number) => void) | undefined;
  /** @internal The id of the latest member from whose address a new process has connected. */
  replacedId: string | undefined;
  readonly #context: ClusterShellContext;
  readonly #loop: LoopWatch;
  readonly #reminders: Reminders;
  readonly #messenger: DowningMessenger;
  readonly #keeper: RecordKeeper | undefined;
  readonly #listeners = new Set<() => void>();
  readonly #stopping = new AbortController();

  constructor(context: ClusterShellContext) {
    const { self, settings, clock, random, logger } = context;
    this.#context = context;
    this.#reminders = new Reminders(clock);
    this.peerLog = boundedLogger(logger, clock, settings.logRate);
    this.waits = new Waits(clock);
    const common = { ...settings, failureDetector: context.record?.leaseDetector ?? settings.failureDetector };
    this.sharedSettings = new SharedSettings({ ...sharedValues(common), ...context.sharedValues }, this.peerLog);
    this.#loop = new LoopWatch(clock, logger);
    const watched = reportingWakeUps(this.#loop.watchedClock(), (lateMs) => this.onWakeUp?.(lateMs));
    const shared = new SharedTimer(watched);
    const isOverloaded = (): boolean => this.core.table.isLarge && this.#loop.lags();
    const patient = patientClock(clock, isOverloaded);
    this.core = new ClusterCore({
      ...common,
      ...context,
      arbiter: () => this.#keeper,
      attributes: readAttributes(settings.node),
      downing: guardedDowning(settings.downing, this.peerLog),
      clock: shared,
      send: (to, message) => {
        const frame = encodeGossip(message);
        for (const peer of to) this.associations.send(peer, frame);
      },
      isConnected: (nodeId) => this.associations.isOpen(nodeId),
      isOverloaded,
      hasBrokenLinks: () => this.#messenger.links.watch?.hasBrokenLinks === true,
      hasEnded: (nodeId) => this.detector.hasEnded(nodeId),
      isGone: (nodeId) => this.detector.hasEnded(nodeId) || this.associations.find(nodeId)?.isGone === true,
      decidesOtherwise: (nodeId) => this.sharedSettings.differs(nodeId, "downing"),
      note: (change) => {
        if (this.servers === undefined) this.guard.note(change);
        context.note(change);
      },
      onChange: (change) => this.#changed(change),
      onSettled: () => {
        this.guard.check();
        this.#keeper?.check();
        this.clients.check();
        if (this.servers === undefined) this.#messenger.check();
        this.waits.check();
      },
    });
    for (const lease of [context.downingLease, context.formationLease, context.survivorsLease]) {
      if (lease !== undefined) lease.onChange = () => this.core.leaseChanged();
    }
    const { table } = this.core;
    const view: AdmissionView = {
      self,
      member: (nodeId) => table.get(nodeId),
      isTombstoned: (nodeId) => table.tombstones.has(nodeId),
      hasRoom: (nodeId) => this.associations.hasRoom(nodeId),
      hasRoomForClient: (nodeId) =>
        this.#isClient(nodeId) || this.clients.size < settings.association.maxAssociations / 2,
      side: () => this.core.rivals.side(clock.now()),
      ownsInstances: () => context.ownsInstances?.() === true,
    };
    this.detector = new FailureDetector({
      selfId: self.id,
      options: settings.failureDetector,
      clock: shared,
      random,
      send: (nodeId, message) => this.#sendTo(nodeId, message),
      redial: (nodeId) => this.associations.redial(nodeId),
      renew: (nodeId) => {
        this.associations.renew(nodeId);
        this.#messenger.links.watch?.noteSilence(nodeId);
      },
      received: (nodeId) => this.associations.find(nodeId)?.connection?.received,
      isOverloaded,
      isFilling: () => table.isFilling,
      ownsNothing: () => this.#observer() === undefined,
      isForming: () => table.lastUpNumber === 0,
      isConnected: (nodeId) => this.associations.isOpen(nodeId),
      onReachability: (nodeId, reachability) => this.core.setReachability(nodeId, reachability),
      onMissing: (nodeIds, pausedAt) => this.core.setMissing(nodeIds, pausedAt),
      onVouched: (nodeIds) => this.#keeper?.note({ kind: "acked", nodeIds }),
    });
    this.refusals = new Refusals({
      clock,
      logger: this.peerLog,
      reminders: this.#reminders,
      onAccused: (by, reason) => this.#messenger.accused(by, reason),
    });
    this.associations = new Associations({
      ...context,
      clock: patient,
      options: settings.association,
      view,
      admission: settings.admission,
      // Omit empty metadata, which would only take up space in the handshake.
      metadata: Object.keys(settings.node.metadata).length === 0 ? undefined : settings.node.metadata,
      logger: this.peerLog,
      isWanted: (nodeId) => this.isMember(nodeId),
      isClient: (nodeId) => this.#isClient(nodeId),
      onClient: (peer) => this.clients.add(peer),
      clientObjection: context.client && ((accept) => this.servers?.objection(accept)),
      onAssociated: (peer, dialled) => this.#associated(peer, dialled),
      onDissociated: (peer) => {
        if (this.servers !== undefined) return this.servers.lost(peer.id);
        if (this.#isClient(peer.id)) return this.clients.drop(peer.id);
        this.core.dissociated(peer.id);
        if (!this.isMember(peer.id)) this.sharedSettings.forget(peer.id);
        this.detector.evidence(peer.id, "connection-lost");
        this.#keeper?.note({ kind: "connectionLost", nodeId: peer.id });
        this.#observer()?.connectionLost?.(peer.id);
        this.leaving.connectionLost(peer.id);
      },
      onReplaced: (peer) => {
        if (this.servers !== undefined) return this.servers.replaced(peer);
        if (this.#isClient(peer.id)) return this.clients.replaced(peer.id);
        this.#observer()?.connectionLost?.(peer.id);
        this.leaving.connectionLost(peer.id);
        this.#warnAboutPacketSize(peer);
      },
      onUnreached: (peer, evidence) => {
        if (this.servers !== undefined) return;
        this.detector.evidence(peer.id, evidence);
        if (evidence === "replaced") this.#keeper?.note({ kind: "replaced", node: peer });
      },
      trustsHangUp: (nodeId) => this.#keeper?.trustsHangUp(nodeId) === true,
      onFrame: (peer, frame) => this.#receive(peer, frame),
      ...(context.client === undefined && {
        sharedSettings: { hash: this.sharedSettings.hash, onOther: (peer) => this.#messenger.tellSettings(peer) },
      }),
      onRefused: (refusal) => this.refusals.note(refusal),
      // Dial all listed addresses. Other members may have the same fault, and then only these addresses lead to them.
      onDoubt: () => context.listed?.tryAll(),
    });
    const { associations, core, waits } = this;
    const isSent = (nodeId: string) => this.#observer()?.isSent?.(nodeId) ?? true;
    const onFarewell = (nodeId: string) => this.#observer()?.left?.(nodeId);
    this.leaving = new Leaving({
      core,
      associations,
      waits,
      clock,
      isSent,
      onFarewell,
      clients: () => this.clients.nodes,
    });
    const { detector, leaving, peerLog, sharedSettings, toNode } = this;
    const parts = { core, associations, detector, clock, logger: peerLog };
    const sessions = { ...parts, onEnded: (nodeId: string) => this.#observer()?.sessionEnded?.(nodeId) };
    const hasLeft = (nodeId: string) => leaving.hasLeft(nodeId);
    this.clients = new ServedClients(sessions);
    this.servers =
      context.client &&
      new ServerLinks({
        ...sessions,
        ...context.client,
        self,
        toNode,
        hasLeft,
      });
    const { downingLease, formationLease, onExpelled } = context;
    this.#keeper = context.record?.keeper({
      ...parts,
      // Let these timers detect a blocked event loop, too. The only node of a cluster has no other timers.
      clock: watched,
      self,
      onExpelled,
      onSucceeded: context.onSucceeded,
      wasRefused: () => this.refusals.hasDenial,
      failureDetector: settings.failureDetector,
    });
    this.#messenger = new DowningMessenger({
      ...parts,
      patientClock: patient,
      keeper: this.#keeper,
      downingLease,
      formationLease,
      settings,
      random,
      toNode,
      sharedSettings,
      reminders: this.#reminders,
      onExpelled,
    });
    const isSilent = (nodeId: string) => this.#messenger.links.watch?.isSilent(nodeId) === true;
    this.guard = new NodeGuard({ ...parts, leaving, isSilent, loop: this.#loop, strategy: settings.downing });
  }

  start(): void {
    this.core.start();
  }

  accept(connection: Connection): void {
    this.associations.acceptor.accept(connection);
  }

  /** @internal Takes this node out of the cluster record after it has left, if no other member will. */
  async leaveRecord(): Promise<void> {
    await this.#keeper?.leave();
  }

  /** Ends all activity at once. Frames already handed over are still sent. */
  stop(): void {
    this.core.stop();
    this.detector.stop();
    this.#keeper?.stop();
    this.#messenger.stop();
    this.guard.stop();
    this.#loop.stop();
    this.#stopping.abort();
    this.clients.stop();
    this.servers?.stop();
    this.associations.stop();
    this.waits.end();
  }

  async join(endpoint: Endpoint, signal: AbortSignal): Promise<JoinOutcome> {
    const result = await this.associations.dial(endpoint, undefined, signal);
    if (result.kind === "rejected") {
      const { code, reason } = result.rejection;
      return code === "SELF" ? { kind: "self" } : { kind: "rejected", code, reason };
    }
    const { peer } = result;
    this.servers?.remember(endpoint);
    if (this.servers !== undefined) return { kind: "joined", nodeId: peer.id };
    // The peer's membership follows the handshake. The join is complete once it has arrived.
    const withinMs = this.#context.settings.association.handshakeTimeoutMs;
    const probe = () => this.core.table.get(peer.id);
    const stalled = () => `${peer} finished the handshake but did not send its membership. ${PACKET_SIZE_HINT}.`;
    await this.waits.until(probe, { withinMs, signal }, stalled);
    return { kind: "joined", nodeId: peer.id };
  }

  memberAt(endpoint: Endpoint): string | undefined {
    return this.core.table.livingAt(endpoint)?.node.id;
  }

  isMember(nodeId: string): boolean {
    return this.standing(nodeId) === "member";
  }

  memberCount(): number {
    return this.core.table.living;
  }

  standing(nodeId: string): NodeStanding {
    const { table } = this.core;
    const member = table.get(nodeId);
    if (member !== undefined) return isLiving(member) ? "member" : "gone";
    if (this.#isClient(nodeId)) return "member";
    if (this.servers?.isFormer(nodeId)) return "gone";
    return table.tombstones.has(nodeId) ? "gone" : "unknown";
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Returns the known node or a new one. All members belong to this system. */
  readonly toNode = (id: string, host: string, port: number): UniqueNode => {
    const known = this.core.table.get(id)?.node;
    if (known?.port === port && (known.host === host || addressKey(known) === addressKey({ host, port }))) return known;
    return UniqueNode.of(this.#context.self.system, host, port, id);
  };

  #observer(): Partial<ConnectionObserver> | undefined {
    const { port } = this.#context;
    return "running" in port ? port.running : port;
  }

  /** Sends a message that is useless later. Without a connection, at most one such frame waits for it. */
  #sendTo(nodeId: string, message: SwimMessage): void {
    const { table } = this.core;
    const probe = isProbe(message) ? encodeProbe(message, table.digest) : undefined;
    // Bypass the send queue. Behind other frames, probes would measure the queue.
    this.associations.sendNow(nodeId, probe ?? encodeDetectorMessage(message), (id) => table.get(id)?.node);
    if (probe !== undefined && message[0] === SWIM_MESSAGE_KIND.ping) this.core.compared(nodeId);
  }

  #isClient(nodeId: string): boolean {
    return this.clients.get(nodeId) !== undefined;
  }

  /** No frame between a client and a server reaches the gossip, the failure detector or the downing. */
  #receiveInSession(peer: UniqueNode, frame: Uint8Array): void {
    try {
      if (!(this.servers ?? this.clients).receive(peer.id, frame)) return;
      if (frame[0] === PORT_FRAME) this.#context.port.receive(peer, frame);
      else if (frame[0] === LEAVE_FRAME && this.servers !== undefined) this.leaving.receive(peer, frame);
    } catch (error) {
      this.undecodable++;
      this.peerLog.warn({ peer: peer.toString(), err: error }, "a peer sent an invalid frame");
    }
  }

  #receive(peer: UniqueNode, frame: Uint8Array): void {
    if (this.servers !== undefined || this.#isClient(peer.id)) {
      this.#receiveInSession(peer, frame);
      return;
    }
    // The most frequent frames come first. The port handles its own invalid frames.
    if (frame[0] === PORT_FRAME) {
      this.#context.port.receive(peer, frame);
      return;
    }
    this.core.missing.heard(peer.id, this.#context.clock.now());
    // Ignore the probes and suspicions of a node that is down. It would take a response as proof that it is on this
    // side, and its suspicions must not spread.
    if ((isProbeFrame(frame) || isDetectorMessage(frame)) && this.standing(peer.id) === "gone") return;
    try {
      if (frame[0] === LEAVE_FRAME) this.leaving.receive(peer, frame);
      else if (frame[0] === DOWNING_FRAME) this.#messenger.receive(peer, frame);
      else if (isProbeFrame(frame)) {
        const { message, digest } = decodeProbe(frame);
        this.detector.receive(peer.id, message);
        if (digest !== undefined) this.core.compare(peer, digest);
      } else if (isDetectorMessage(frame)) this.detector.receive(peer.id, decodeDetectorMessage(frame));
      else this.core.receive(peer, decodeGossip(frame, this.toNode));
    } catch (error) {
      this.undecodable++;
      this.peerLog.warn({ peer: peer.toString(), err: error }, "a member sent an invalid frame");
    }
  }

  #associated(peer: UniqueNode, dialled: boolean): void {
    if (this.servers !== undefined || this.#isClient(peer.id)) {
      this.servers?.associated(peer);
      this.#observer()?.connected?.(peer.id);
      return;
    }
    const { settings } = this.#context;
    const former = this.core.table.livingAt(peer)?.node;
    if (former !== undefined && former.id !== peer.id) {
      this.replacedId = former.id;
      const nodes = { former: former.toString(), peer: peer.toString() };
      this.peerLog.info(nodes, "a new incarnation runs at a member's address; the former one is down");
    }
    this.core.missing.heard(peer.id, this.#context.clock.now());
    this.#messenger.associated(peer);
    this.core.associated(peer, dialled);
    // Close the connection unless the peer becomes a member. The failure detector notices only the crashes of members.
    if (this.core.table.get(peer.id) === undefined) {
      void this.#closeUnlessMember(peer.id, settings.association.handshakeTimeoutMs);
    }
    this.detector.evidence(peer.id, "connected");
    this.#observer()?.connected?.(peer.id);
    this.waits.check();
  }

  #changed(change: ClusterChange): void {
    if (this.servers !== undefined) {
      if (change.kind === "membership" && change.to === "removed") this.leaving.removed(change.member.node.id);
      this.#context.onChange(change);
      return;
    }
    if (change.kind === "membership" && change.member.node.id !== this.#context.self.id) {
      this.detector.watch(change.member.node.id, isLiving(change.member));
    }
    if (change.kind === "membership" && change.to === "removed") {
      void this.#closeUnlessMember(change.member.node.id, CLOSE_REMOVED_AFTER_MS);
      this.leaving.removed(change.member.node.id);
    }
    // Close the connection to a downed member after a delay. Without a leader, the member is never removed, and nothing
    // is sent that would show a broken connection.
    if (change.kind === "membership" && change.to === "down") {
      void this.#closeUnlessMember(change.member.node.id, CLOSE_DOWN_AFTER_MS);
      this.sharedSettings.forget(change.member.node.id);
      this.#keeper?.note({ kind: "memberDown", nodeId: change.member.node.id });
      this.#messenger.links.changed();
    }
    // Dial an unreachable member. Only that shows whether its process has ended, so that no instance has to wait for
    // it.
    if (change.kind === "reachability" && change.member.reachability === "unreachable" && this.guard.keepsOneSide) {
      this.associations.reach(change.member.node);
    }
    this.#context.onChange(change);
    for (const listener of this.#listeners) listener();
  }

  async #closeUnlessMember(nodeId: string, inMs: number): Promise<void> {
    await sleep(this.#context.clock, inMs, this.#stopping.signal);
    if (!this.isMember(nodeId)) this.associations.close(nodeId);
  }

  /**
   * Warns if the connection to a member is replaced repeatedly. A packet that is too large for the path blocks all data
   * behind it, and a new connection works until the next such packet.
   */
  #warnAboutPacketSize(peer: UniqueNode): void {
    const isRepeated = this.#reminders.isRepeated(`replaced ${peer.id}`);
    if (!isRepeated || !this.#reminders.isDue(`silent ${peer.id}`)) return;
    const what = "connections to a member stop carrying data, and new ones work for a while";
    this.peerLog.warn(
      { peer: peer.toString() },
      `${what}. Look for a blocked event loop on either node. ${PACKET_SIZE_HINT}`,
    );
  }
}
