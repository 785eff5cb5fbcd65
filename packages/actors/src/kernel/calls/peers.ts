import type { Timer } from "@rollcall/core";
import { queueMicrotask } from "@rollcall/core/internal";
import type { UniqueNode } from "@rollcall/membership/internal";
import type { TerminationReason } from "../definition/distributed-actor.js";
import type { ActorId, CallOptions, Calls, Keeper } from "../definition/reference.js";
import { type ActorError, notBegun } from "../errors/actor-error.js";
import type { CallContext } from "../interception/call-context.js";
import { type CallTally, tallied } from "../interception/call-tally.js";
import type { Interception } from "../interception/interception.js";
import { epochAfter } from "../wire/records.js";
import { type CallDetails, nodeDown, nodeDownBefore, nodeLeft, selfDown } from "./call-errors.js";
import type { TerminationListener } from "./delivery.js";
import { PeerChannel, type PeerChannelContext } from "./peer-channel.js";
import type { PendingCall } from "./pending-calls.js";

/** A node that leaves sends to a client only while that acknowledges data this often, in milliseconds. */
const CLIENT_PATIENCE_MS = 250;

/** The channels to other nodes. */
export class Peers implements Calls {
  readonly interception: Interception;
  readonly time: Calls["time"];
  readonly #context: PeerChannelContext;
  readonly #channels = new Map<string, PeerChannel>();
  /** The nodes that have left gracefully, for as long as the membership has their tombstones. */
  readonly #departed = new Set<string>();
  #isFinished = false;
  /** Follows the epochs of all closed channels, because a node ignores frames that seem older than those it has read. */
  #firstEpoch = 0;
  /** The error of further calls, once this node has stopped. */
  #stopped: ((call: CallDetails) => ActorError) | undefined;

  constructor(interception: Interception, context: PeerChannelContext) {
    this.interception = interception;
    this.time = context;
    this.#context = context;
  }

  get callsInFlight(): number {
    let calls = 0;
    for (const { pending } of this.#channels.values()) calls += pending.size;
    return calls;
  }

  /** The channel to a node. Undefined if the node has left, or this node has stopped. */
  to(peer: UniqueNode): PeerChannel | undefined {
    const known = this.#channels.get(peer.id);
    if (known !== undefined) return known;
    const { clock, hasLeft, settings, standing } = this.#context;
    const stands = standing(peer.id);
    if (stands === "gone" || hasLeft(peer.id) || this.#stopped !== undefined) return undefined;
    const channel = new PeerChannel(peer, this.#context, this.#firstEpoch);
    this.#channels.set(peer.id, channel);
    if (stands === "unknown") {
      // Either a reference to the node arrived before gossip about it, or the node left so long ago that its
      // tombstone has expired.
      channel.confirmation = clock.schedule(settings.callTimeoutMs, () => {
        if (standing(peer.id) !== "member" && !this.#context.isConnected(peer.id)) this.lose(peer.id);
      });
    }
    return channel;
  }

  /** Called by the node for each frame of another node. */
  readonly receive = (from: UniqueNode, frame: Uint8Array): void => this.to(from)?.receive(frame);

  find(nodeId: string): PeerChannel | undefined {
    return this.#channels.get(nodeId);
  }

  call(
    to: ActorId,
    method: string,
    args: readonly unknown[],
    options: CallOptions | undefined,
    context: CallContext | undefined,
    tally?: CallTally,
    keeper?: Keeper,
  ): Promise<unknown> {
    const isDown = this.#context.guard().isDown;
    const channel = isDown ? undefined : this.to(to.node);
    if (channel !== undefined) return channel.call(to, method, args, options, context, tally, keeper);
    const refusal =
      (isDown ? selfDown : this.#stopped) ?? (this.#context.hasLeft(to.node.id) ? nodeLeft : nodeDownBefore);
    const error = this.#context.totals.refused(notBegun(refusal({ to, method })));
    return tallied(Promise.reject(error), tally, to.name, options);
  }

  /** Calls `listener` once when the actor terminates. @returns a function that ends the watch */
  watch({ name, node }: ActorId, listener: TerminationListener): () => void {
    const channel = this.to(node);
    if (channel !== undefined) return channel.watches.watch(name, listener);
    queueMicrotask(() => {
      const reason = this.#whyGone(node.id);
      if (this.#stopped === undefined && reason !== undefined) listener(reason);
    });
    return () => {};
  }

  /** Resolves when everything written has been passed to the connections. */
  async sent(): Promise<void> {
    await Promise.all([...this.#channels.values()].map((channel) => this.#sent(channel)));
  }

  /** The node is down: calls in flight fail, and watches on its actors fire. */
  lose(nodeId: string): void {
    const channel = this.#channels.get(nodeId);
    const reason = (call: PendingCall) => (channel?.isUnwritten(call.number) ? nodeDownBefore(call) : nodeDown(call));
    this.#close(nodeId, reason, this.#isOutside() ? undefined : "node-down");
    if (channel !== undefined) this.#context.actors.dropGivenUp();
  }

  /** The node has answered all calls that it handled, and handles no more. The remaining calls were not handled. */
  left(nodeId: string): void {
    for (const id of this.#departed) if (this.#context.standing(id) === "unknown") this.#departed.delete(id);
    this.#departed.add(nodeId);
    // The last answers of the node may have been received but not read.
    this.#channels.get(nodeId)?.inbox.onceRead(() => this.#close(nodeId, nodeLeft, "stopped"));
  }

  /** This node leaves, and has sent its last response. */
  finish(): void {
    this.#isFinished = true;
  }

  /** Sends what was written, and closes all channels. Watches do not fire, because it is this node that stops. */
  stop(reason: (call: CallDetails) => ActorError): void {
    this.#stopped = reason;
    for (const { outgoing } of this.#channels.values()) outgoing.flush();
    for (const [id, channel] of [...this.#channels]) {
      this.#close(id, (call) => (channel.isUnwritten(call.number) ? notBegun(reason(call)) : reason(call)), undefined);
    }
  }

  /** Whether this node has left. It then gets no leave messages, so it cannot tell the leave of a peer from a crash. */
  #isOutside(): boolean {
    return this.#isFinished && this.#context.standing(this.#context.self.id) !== "member";
  }

  #whyGone(nodeId: string): TerminationReason | undefined {
    if (this.#context.hasLeft(nodeId) || this.#departed.has(nodeId)) return "stopped";
    return this.#isOutside() ? undefined : "node-down";
  }

  #sent(channel: PeerChannel): Promise<void> {
    const { client, clock, received } = this.#context;
    const { id } = channel.peer;
    return new Promise((resolve) => {
      let timer: Timer | undefined;
      const watch = (before = received(id)) => {
        timer = clock.schedule(CLIENT_PATIENCE_MS, () => (received(id) === before ? resolve() : watch()));
      };
      if (client(id) !== undefined) watch();
      channel.onceSent(() => {
        timer?.cancel();
        resolve();
      });
    });
  }

  #close(nodeId: string, reason: (call: PendingCall) => ActorError, termination: TerminationReason | undefined): void {
    const channel = this.#channels.get(nodeId);
    if (channel === undefined) return;
    channel.close(reason, termination);
    this.#channels.delete(nodeId);
    this.#firstEpoch = epochAfter(this.#firstEpoch, channel.outgoing.epoch);
  }
}
