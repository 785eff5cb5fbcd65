import { ConnectionEvidence } from "./connections/connection-evidence.js";
import { explainContext, type SwimExplanation } from "./explanation.js";
import { GossipRounds } from "./gossip.js";
import { MessageHandler } from "./message-handler.js";
import { KIND, REACHABILITIES, type Reachability, STATUS, type SwimMessage } from "./messages/message.js";
import { isId } from "./messages/read-message.js";
import type { SwimOptions, SwimOptionsInput } from "./options/options.js";
import { resolveOptions } from "./options/resolve-options.js";
import { SwimError } from "./options/swim-error.js";
import { OutOfTurnProbes } from "./probing/out-of-turn-probes.js";
import { PartitionWatch } from "./probing/partition-watch.js";
import { Probes } from "./probing/probes.js";
import { Rechecks } from "./probing/rechecks.js";
import { Relays } from "./probing/relays.js";
import { ROLL_CALL_ROUND, RollCall } from "./probing/roll-call.js";
import type { Context } from "./state/context.js";
import { createCounters, type SwimCounters } from "./state/counters.js";
import type { SwimDirective } from "./state/directive.js";
import { Dissemination } from "./state/dissemination.js";
import { Exchanges } from "./state/exchanges.js";
import { LocalHealth } from "./state/local-health.js";
import { Member } from "./state/member.js";
import { MemberStates } from "./state/member-states.js";
import { Members } from "./state/members.js";
import { Outbox } from "./state/outbox.js";
import { ProtocolTime } from "./timing/protocol-time.js";
import { TimerQueue } from "./timing/timer-queue.js";

/**
 * What the transport observed about the connection to a member.
 *
 * - `connected`: this incarnation of the member completed a handshake. Report it for each new connection, before any
 *   message that arrives over it.
 * - `connection-lost`: an existing connection closed. The detector has the member dialled again.
 * - `refused`: the member's address refused a connection.
 * - `replaced`: another incarnation answers at the member's address.
 *
 * An attempt that timed out is not evidence.
 */
export type Evidence = "connection-lost" | "connected" | "refused" | "replaced";

export interface SwimContext {
  /** This node's id. It stands for one incarnation of a process and must never be reused. */
  readonly selfId: string;
  /** Default: the preset `lan`. */
  readonly options?: SwimOptionsInput;
  /** Returns numbers from [0, 1). */
  readonly random: () => number;
  /** Milliseconds of a monotonic clock with any origin. All calls take times of the same clock. */
  readonly now: number;
  /**
   * Number of bytes received from a member over its current connection, of any kind. A member that sends data is
   * neither suspected nor declared unreachable, even if its acks are late. Default: unknown, so that only acks count.
   */
  readonly received?: ((id: string) => number | undefined) | undefined;
  /** Whether a message to a member needs no handshake. Default: none does. */
  readonly isConnected?: ((id: string) => boolean) | undefined;
  /** Whether nothing on this node has to stop if the others have given it up. Default: unknown. */
  readonly ownsNothing?: (() => boolean) | undefined;
  /** Whether this node stalls again and again in a large cluster. Default: false. */
  readonly isOverloaded?: (() => boolean) | undefined;
  /**
   * Receives the directives in order, after each call has finished its work. It may call the detector. It must not
   * throw.
   */
  readonly perform: (directive: SwimDirective) => void;
}

/**
 * A failure detector: SWIM (Das, Gupta, Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group
 * Membership Protocol", DSN 2002) with the three parts of Lifeguard (Dadgar, Phillips, Currey, "Lifeguard: Local
 * Health Awareness for More Accurate Failure Detection", DSN-W 2018, arXiv 1707.00788). The README lists the
 * deviations.
 *
 * It is a pure state machine: members, messages, evidence and time go in, directives come out. The caller passes on
 * received messages and calls {@link wake} at {@link nextAt}, which any call may change. There is nothing to dispose.
 * The work per second is bounded for any number of members, except for a roll call, which pings each of them.
 */
export class Swim {
  readonly #context: Context;
  readonly #memberStates: MemberStates;
  readonly #checks: OutOfTurnProbes;
  readonly #probes: Probes;
  readonly #messages: MessageHandler;
  readonly #connectionEvidence: ConnectionEvidence;
  readonly #rechecks: Rechecks;
  readonly #rollCall: RollCall;
  readonly #watch: PartitionWatch;
  /** How long this process has stalled since it last received a message. */
  #unheardStallMs = 0;
  #pausedAt: number | undefined;

  /** @throws SwimError `INVALID_OPTION` or `INVALID_MEMBER` */
  constructor({
    selfId,
    options: input = {},
    random,
    now,
    perform,
    isConnected,
    isOverloaded,
    ownsNothing,
    received = () => undefined,
  }: SwimContext) {
    if (!isId(selfId)) throw invalidMember(selfId);
    const options = resolveOptions(input);
    const { probeTimeoutMs, stallThresholdMs } = options;
    const counters = createCounters();
    this.#context = {
      options,
      random,
      received,
      isConnected,
      isOverloaded,
      ownsNothing,
      time: new ProtocolTime(now, { stallThresholdMs, listenMs: probeTimeoutMs }),
      timerQueue: new TimerQueue(),
      deadlines: new TimerQueue(),
      health: new LocalHealth(options.maxLocalHealth),
      self: new Member(selfId),
      members: new Members(random),
      dissemination: new Dissemination(options, counters),
      exchanges: new Exchanges(),
      counters,
      outbox: new Outbox(perform),
      onDoubt: () => this.#rollCall.doubt(),
    };
    const gossip = new GossipRounds(this.#context);
    this.#memberStates = new MemberStates(this.#context, {
      onUpdate: () => gossip.onUpdate(),
      onSuspicion: (member) => this.#checks.onSuspicion(member),
      onUnreachable: (member) => {
        this.#connectionEvidence.forget(member);
        this.#rollCall.forget(member);
        this.#rechecks.add(member);
        this.#probes.onMembersChanged();
      },
      onReachable: (member) => {
        this.#rechecks.delete(member);
        // The network between two sides may work again.
        this.#rechecks.tryNext();
        this.#rollCall.recall((other) => this.#rechecks.try(other));
        this.#probes.onMembersChanged();
      },
      onRefuted: (member) => this.#rollCall.forget(member),
      // Without the buddy system, a ping does not carry the suspicion.
      onUnaware: (member) => options.buddy && this.#checks.check(member),
    });
    this.#checks = new OutOfTurnProbes(this.#context, this.#memberStates);
    const relays = new Relays(this.#context, this.#memberStates);
    this.#connectionEvidence = new ConnectionEvidence(this.#context, this.#memberStates, this.#checks, relays);
    this.#messages = new MessageHandler(this.#context, this.#memberStates, relays, this.#connectionEvidence);
    this.#rechecks = new Rechecks(this.#context, this.#checks);
    this.#rollCall = new RollCall(this.#context, this.#memberStates);
    this.#watch = new PartitionWatch(this.#context, this.#memberStates, this.#rollCall, () => this.#probes.neighbours);
    this.#probes = new Probes(this.#context, this.#memberStates, () => {
      this.#rechecks.tryNext();
      this.#watch.review();
    });
  }

  /** Time of the next {@link wake}; infinity if there is no member to watch. */
  get nextAt(): number {
    const { deadlines, timerQueue, time } = this.#context;
    return Math.min(time.onClock(timerQueue.nextAt), deadlines.nextAt);
  }

  /** Local health: 0 is healthy, `maxLocalHealth` the worst. */
  get localHealth(): number {
    return this.#context.health.score;
  }

  /** This node's incarnation in the protocol. It rises with each suspicion that the node refutes. */
  get incarnation(): number {
    return this.#context.self.incarnation;
  }

  get counters(): SwimCounters {
    return { ...this.#context.counters };
  }

  /** Rises whenever the result of {@link missing} may have changed. */
  get changes(): number {
    return this.#context.members.changes;
  }

  /** When the last stall began that was longer than {@link pauseMs}. */
  get pausedAt(): number | undefined {
    return this.#pausedAt;
  }

  /**
   * The members that this node may not reach: those that are suspect or unreachable, and those that have not answered
   * a roll call. After a partition, it has nearly all members of the other side within eight probe intervals.
   */
  missing(): string[] {
    const { members } = this.#context;
    const isMissing = (member: Member) => member.status !== STATUS.reachable || members.isAbsent(member);
    return [...members].filter(isMissing).map(({ id }) => id);
  }

  /** Number of members that are absent from a roll call. Unlike {@link missing}, this is no pass over all. */
  get absent(): number {
    return this.#context.members.absent.size;
  }

  /** Rises when the member itself answers a recent ping that this node has sent because it doubts its side. */
  provenUntil(id: string): number {
    const member = this.#context.members.get(id);
    return member === undefined ? Number.NEGATIVE_INFINITY : this.#rollCall.provenUntil(member);
  }

  /** If a member is missing only now because it had answered before a pause: when it was last known present. */
  excusedAt(id: string): number | undefined {
    const member = this.#context.members.get(id);
    return member && this.#rollCall.excusedAt(member);
  }

  /** Reports a pause that this detector could not notice, because it did not exist yet. */
  paused(since: number, now: number): void {
    this.#begin(now);
    this.#wokeUp(since);
    this.#end();
  }

  /** `undefined` if the id is not a member. This node itself is always reachable. */
  reachability(id: string): Reachability | undefined {
    const { members, self } = this.#context;
    const member = id === self.id ? self : members.get(id);
    return member && REACHABILITIES[member.status];
  }

  /**
   * Adds a member, which is reachable at first. Adding it again changes nothing.
   *
   * @throws SwimError `INVALID_MEMBER`
   */
  add(id: string, now: number): void {
    const { members, self } = this.#context;
    if (!isId(id) || id === self.id) throw invalidMember(id);
    if (members.get(id) !== undefined) return;
    this.#begin(now);
    const member = new Member(id);
    members.add(member);
    this.#context.dissemination.resize(members.size + 1);
    this.#probes.onMembersChanged();
    this.#end();
  }

  /** Removes a member. Unknown ids are ignored. */
  remove(id: string, now: number): void {
    const { dissemination, members } = this.#context;
    const member = members.get(id);
    if (member === undefined) return;
    this.#begin(now);
    members.delete(member);
    dissemination.resize(members.size + 1);
    this.#connectionEvidence.forget(member);
    this.#rechecks.delete(member);
    this.#rollCall.forget(member);
    this.#memberStates.forget(member);
    this.#probes.onMembersChanged();
    this.#end();
  }

  /** Handles a message. The sender need not be a member yet. */
  receive(from: string, message: SwimMessage, now: number): void {
    this.#begin(now);
    const sender = this.#context.members.get(from);
    // A message after `connection-lost` may come from the old connection, and proves nothing about a new one.
    if (sender !== undefined) sender.connected ??= true;
    const isUnheard = message[0] === KIND.ping && message[4] === STATUS.unreachable && message[3] < this.incarnation;
    if (isUnheard && sender !== undefined && !this.#memberStates.wasApart(sender)) this.#rollCall.unheard();
    this.#messages.receive(from, sender, message);
    this.#unheardStallMs = 0;
    if (message[0] === KIND.ping && sender !== undefined) {
      this.#probes.pinged(sender, message[6]);
      this.#rollCall.pinged(message[6]);
      this.#watch.pinged();
      if (message[6] === ROLL_CALL_ROUND) this.#watch.alert();
    }
    this.#end();
  }

  /** Handles an observation of the transport. Unknown ids are ignored. */
  evidence(id: string, evidence: Evidence, now: number): void {
    const member = this.#context.members.get(id);
    if (member === undefined) return;
    this.#begin(now);
    if (evidence === "connection-lost") this.#connectionEvidence.connectionLost(member);
    else if (evidence === "connected") {
      this.#connectionEvidence.connected(member);
      this.#rollCall.connected(member);
    } else if (evidence === "refused") this.#connectionEvidence.refused(member);
    else this.#connectionEvidence.replaced(member);
    this.#end();
  }

  /**
   * Probes a member out of turn. Call it when the member owes an answer to another request. If it does not answer the
   * probe either, a `renew` directive replaces its connection. `checksPerInterval` limits these probes.
   */
  check(id: string, now: number): void {
    const member = this.#context.members.get(id);
    if (member === undefined) return;
    this.#begin(now);
    this.#checks.check(member);
    this.#end();
  }

  /**
   * Pings all members. One probe interval later, {@link missing} has those that have not responded.
   *
   * @param needsAck whether other data of a member does not count, because the member may not hear this node
   */
  callRoll(now: number, needsAck = false): void {
    this.#begin(now);
    this.#rollCall.call(needsAck);
    this.#end();
  }

  /** Does all work that is due. Extra calls are harmless. */
  wake(now: number): void {
    this.#begin(now);
    this.#end();
  }

  /** The state as of the last call that took a time. */
  explain(): SwimExplanation {
    return explainContext(this.#context);
  }

  /** Advances protocol time. If the caller is much later than {@link nextAt}, this process has stalled. */
  #begin(now: number): void {
    const { timerQueue, counters, health, options, time } = this.#context;
    const lateMs = now - this.nextAt;
    const stalledMs = time.advance(now, timerQueue.nextAt);
    if (stalledMs > 0) {
      counters.stalls++;
      // As if the probes of that time had failed.
      health.raise(Math.round(stalledMs / options.probeIntervalMs));
    }
    if (lateMs <= options.stallThresholdMs) return;
    // Between stalls that follow each other closely, a node has too few turns for the steps of a roll call.
    this.#unheardStallMs += lateMs + options.probeTimeoutMs;
    if (lateMs > pauseMs(options) || this.#unheardStallMs > 2 * pauseMs(options)) this.#wokeUp(now - lateMs);
    this.#watch.alert();
  }

  #wokeUp(since: number): void {
    this.#unheardStallMs = 0;
    this.#pausedAt = since;
    this.#rollCall.askAnew();
  }

  #end(): void {
    const { deadlines, timerQueue, outbox, time } = this.#context;
    timerQueue.runDue(time.now);
    deadlines.runDue(time.clockNow);
    outbox.empty();
  }
}

/** After a stall that is longer than this, in milliseconds, all members are missing until they have answered. */
export function pauseMs({ probeIntervalMs }: SwimOptions): number {
  return 2 * probeIntervalMs;
}

function invalidMember(id: unknown): SwimError {
  return new SwimError(
    "INVALID_MEMBER",
    `${JSON.stringify(id)} is not a valid member id. Use the id of another node, with 1 to 128 characters.`,
  );
}
