import type { Endpoint } from "@rollcall/core";
import type { Joiner, JoinOutcome, MembershipView } from "@rollcall/join/scheduler";
import type { ServedClients } from "../../clients/served-clients.js";
import type { ServerLinks } from "../../clients/server-links.js";
import { PACKET_SIZE_HINT } from "../../cluster-error.js";
import type { Associations } from "../../connections/associations.js";
import type { Refusals } from "../../connections/refusals.js";
import type { FailureDetector } from "../../failure/failure-detector.js";
import type { BoundedLogger } from "../../logging/logger.js";
import { isLiving } from "../../members/member.js";
import { addressKey, UniqueNode } from "../../members/node.js";
import type { SharedSettings } from "../../settings/shared-settings.js";
import type { Connection } from "../../transport/transport.js";
import type { Waits } from "../../waits.js";
import type { ClusterCore } from "../cluster-core.js";
import type { Leaving } from "../leaving.js";
import type { NodeGuard } from "../owner-guard.js";
import { ShellAssembly } from "./shell-assembly.js";
import type { ClusterShellContext, NodeStanding } from "./shell-context.js";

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
  readonly clients: ServedClients;
  /** Defined if this node is a client. */
  readonly servers: ServerLinks | undefined;
  /** The number of invalid frames from members. */
  undecodable = 0;
  /** Called after each timer of the membership. */
  onWakeUp: ((lateMs: number) => void) | undefined;
  /** The id of the latest member from whose address a new process has connected. */
  replacedId: string | undefined;
  readonly #parts: ShellAssembly;

  constructor(context: ClusterShellContext) {
    this.#parts = new ShellAssembly(context, this);
    this.core = this.#parts.core;
    this.associations = this.#parts.associations;
    this.detector = this.#parts.detector;
    this.waits = this.#parts.waits;
    this.leaving = this.#parts.leaving;
    this.guard = this.#parts.guard;
    this.sharedSettings = this.#parts.sharedSettings;
    this.peerLog = this.#parts.peerLog;
    this.refusals = this.#parts.refusals;
    this.clients = this.#parts.clients;
    this.servers = this.#parts.servers;
  }

  start(): void {
    this.core.start();
  }

  accept(connection: Connection): void {
    this.associations.acceptor.accept(connection);
  }

  /** Takes this node out of the cluster record after it has left, if no other member will. */
  async leaveRecord(): Promise<void> {
    await this.#parts.keeper?.leave();
  }

  /** Ends all activity at once. Frames already handed over are still sent. */
  stop(): void {
    this.#parts.stop();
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
    const withinMs = this.#parts.context.settings.association.handshakeTimeoutMs;
    const probe = () => this.core.table.get(peer.id);
    const stalled = () => `${peer} finished the handshake but did not send its membership. ${PACKET_SIZE_HINT}.`;
    await this.waits.until(probe, { timeoutMs: withinMs, signal }, stalled);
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
    if (this.#parts.isClient(nodeId)) return "member";
    if (this.servers?.isFormer(nodeId)) return "gone";
    return table.tombstones.has(nodeId) ? "gone" : "unknown";
  }

  onChange(listener: () => void): () => void {
    this.#parts.events.listeners.add(listener);
    return () => this.#parts.events.listeners.delete(listener);
  }

  /** Returns the known node or a new one. All members belong to this system. */
  readonly toNode = (id: string, host: string, port: number): UniqueNode => {
    const known = this.core.table.get(id)?.node;
    if (known?.port === port && (known.host === host || addressKey(known) === addressKey({ host, port }))) return known;
    return UniqueNode.of(this.#parts.context.self.system, host, port, id);
  };
}
