import { DeadlineTimer } from "@rollcall/core/internal";
import {
  type Evidence,
  readSwimMessage,
  SWIM_MESSAGE_KIND,
  Swim,
  type SwimDirective,
  type SwimExplanation,
  type SwimMessage,
  type SwimOptions,
  swimPauseMs,
} from "@rollcall/swim";
import type { Reachability } from "../members/member.js";
import { StartDelay, type StartDelayContext } from "./start-delay.js";

/** Most pings are answered within this time, in milliseconds. */
const ANSWERED_MS = 3;

/** The least time between two reports of the missing members, in milliseconds. Each costs a pass over all members. */
const REPORT_EVERY_MS = 50;

export interface FailureDetectorContext extends StartDelayContext {
  readonly selfId: string;
  readonly options: SwimOptions;
  /** Sends a message that is useless later. Without a connection, opens one, for which at most one message waits. */
  readonly send: (nodeId: string, message: SwimMessage) => void;
  /** Dials at once instead of after the backoff. */
  readonly redial: (nodeId: string) => void;
  /** Opens a new connection to a member that does not answer, because only the old connection may be broken. */
  readonly renew: (nodeId: string) => void;
  /** How many bytes the connection to a member has received; undefined if that is unknown. */
  readonly received: (nodeId: string) => number | undefined;
  /** See `SwimContext.isConnected`. */
  readonly isConnected?: (nodeId: string) => boolean;
  /** See `SwimContext.isOverloaded`. */
  readonly isOverloaded?: () => boolean;
  /** Reports when a member becomes unreachable or reachable again. Suspicions are not reported. */
  readonly onReachability: (nodeId: string, reachability: Reachability) => void;
  /**
   * Reports all members that are suspected, unreachable or absent from a roll call, soon after they have changed.
   *
   * @param pausedAt if these members have not responded since this process stood still: since when
   */
  readonly onMissing?: (nodeIds: readonly string[], pausedAt: number | undefined) => void;
  /**
   * Follows `onMissing`. These members were absent, and have themselves answered a recent ping. No member does that for
   * a node that it has downed.
   */
  readonly onVouched?: (nodeIds: readonly string[]) => void;
}

/**
 * Runs the `Swim` state machine with a clock. The state machine is created when it is first needed.
 *
 * - Any data from a member shows that it is alive. Probes are sent before other waiting data, so a large transfer does
 *   not delay them.
 * - Firewalls and NAT gateways forget idle connections, and then drop their packets. TCP keep-alive begins after 20 s,
 *   which prevents most of this. If nothing arrives within a second after a call, the node probes the member. Without a
 *   response, it opens another connection and sends again what was lost.
 * - Nodes keep dialling an unreachable member, with pauses of up to 3 s, even if a connection seems to exist. So
 *   members are reachable within 5 s after a network failure ends. TCP alone would need up to two minutes.
 */
export class FailureDetector {
  readonly #context: FailureDetectorContext;
  #runningSwim: Swim | undefined;
  /** What the state machine has to be told once it exists. */
  readonly #early: ((swim: Swim, now: number) => void)[] = [];
  /** The members whose address has refused the latest connection, or has answered as another process. */
  readonly #ended = new Set<string>();
  readonly #startDelay: StartDelay;
  readonly #timer: DeadlineTimer;
  /** Whether a ping was sent since the timer was set. */
  #pinged = false;
  readonly #report: DeadlineTimer;
  #reported = { changes: 0, absent: 0, at: -Infinity, pausedAt: undefined as number | undefined };
  /** The members for the next `onVouched`. */
  readonly #vouched = new Set<string>();
  #stopped = false;

  constructor(context: FailureDetectorContext) {
    this.#context = context;
    this.#startDelay = new StartDelay(context, () => this.#make());
    this.#timer = new DeadlineTimer(context.clock, (now) => {
      this.#swim().wake(now);
      this.#arm();
    });
    this.#report = new DeadlineTimer(context.clock, (now) => this.#reportMissing(now));
  }

  /** Whether this process has stood still, and the members have not been reported as missing for that yet. */
  get hasPaused(): boolean {
    const dueAt = this.#runningSwim?.nextAt ?? this.#startDelay.dueAt;
    return !this.#stopped && this.#context.clock.now() - dueAt > swimPauseMs(this.#context.options);
  }

  watch(nodeId: string, watched: boolean): void {
    if (this.#stopped) return;
    if (!watched) this.#ended.delete(nodeId);
    this.#tell((swim, now) => (watched ? swim.add(nodeId, now) : swim.remove(nodeId, now)));
    if (this.#runningSwim === undefined && this.hasPaused) this.#make();
    if (this.#runningSwim === undefined && watched) this.#startDelay.noteChange();
  }

  /** @throws Error if the value is not a detector message */
  receive(from: string, value: unknown): void {
    const message = readSwimMessage(value);
    if (message === undefined) throw new Error("not a message of the failure detector");
    if (this.#stopped || (this.#runningSwim === undefined && !this.hasPaused && this.#answerEarly(from, message)))
      return;
    this.#tell((swim, now) => {
      const [absent, provenUntil] = [swim.absent, swim.provenUntil(from)];
      swim.receive(from, message, now);
      if (swim.absent < absent && swim.provenUntil(from) > provenUntil) this.#vouched.add(from);
    }, true);
  }

  evidence(nodeId: string, evidence: Evidence): void {
    // The state machine ignores evidence about non-members, too.
    if (this.#stopped || (this.#runningSwim === undefined && this.#early.length === 0)) return;
    const isEarly = this.#runningSwim === undefined && evidence === "connection-lost";
    const isEnd = (evidence === "refused" || evidence === "replaced") && !this.#ended.has(nodeId);
    if (isEnd) this.#ended.add(nodeId);
    this.#tell((swim, now) => swim.evidence(nodeId, evidence, now), evidence !== "connected" && !isEarly);
    if (evidence === "connected" || this.#runningSwim?.reachability(nodeId) === undefined) this.#ended.delete(nodeId);
    else if (isEnd) this.#report.ringBy(this.#reported.at + REPORT_EVERY_MS);
    // If the process has ended, its address refuses this connection, which is evidence.
    if (isEarly) this.#context.redial(nodeId);
  }

  /** Probes a member whose answer is overdue, to find out whether the connection still works. */
  check(nodeId: string): void {
    if (this.#stopped || this.#runningSwim === undefined) return;
    this.#runningSwim.check(nodeId, this.#context.clock.now());
    this.#arm();
  }

  /** See `Swim.callRoll`. */
  callRoll(needsAck: boolean): void {
    if (!this.#stopped) this.#tell((swim, now) => swim.callRoll(now, needsAck), true);
  }

  /** Whether a member is suspect or unreachable. */
  doubts(nodeId: string): boolean {
    return (this.#runningSwim?.reachability(nodeId) ?? "reachable") !== "reachable";
  }

  /** Whether connections show that the process of a member has ended. A firewall that rejects them looks the same. */
  hasEnded(nodeId: string): boolean {
    return this.#ended.has(nodeId);
  }

  stop(): void {
    this.#stopped = true;
    this.#startDelay.cancel();
    this.#timer.stop();
    this.#report.stop();
  }

  explain(): SwimExplanation {
    // Describe a state machine without effects, so that a health check does not start the probes early.
    return (this.#runningSwim ?? this.#preview()).explain();
  }

  /** Answers pings before probing starts. @returns whether the message needs no state machine */
  #answerEarly(from: string, message: SwimMessage): boolean {
    const [kind, sequence] = message;
    // A suspected node has to refute that.
    if (kind === SWIM_MESSAGE_KIND.ping && message[4] === 0) {
      this.#context.send(from, [SWIM_MESSAGE_KIND.ack, sequence, 0, []]);
      return true;
    }
    return kind === SWIM_MESSAGE_KIND.gossip;
  }

  /** @param isUrgent whether the state machine is created for this if it does not exist */
  #tell(what: (swim: Swim, now: number) => void, isUrgent = false): void {
    const swim = isUrgent ? this.#swim() : this.#runningSwim;
    if (swim === undefined) {
      this.#early.push(what);
      return;
    }
    what(swim, this.#context.clock.now());
    this.#arm();
  }

  #swim(): Swim {
    return this.#runningSwim ?? this.#make();
  }

  #preview(): Swim {
    const { clock, options, selfId } = this.#context;
    const now = clock.now();
    const swim = new Swim({ selfId, options, now, random: () => 0.5, perform: () => {} });
    for (const tell of this.#early) tell(swim, now);
    return swim;
  }

  #make(): Swim {
    this.#startDelay.cancel();
    const { selfId, options, clock, isConnected, isOverloaded, ownsNothing, random, received } = this.#context;
    // Members are added with the current time. With an earlier one, the machine would see overdue timers and
    // assume a stall.
    const now = clock.now();
    const { hasPaused } = this;
    const perform = (what: SwimDirective) => this.#perform(what);
    const swim = new Swim({ selfId, options, random, received, isConnected, isOverloaded, ownsNothing, now, perform });
    this.#runningSwim = swim;
    for (const tell of this.#early.splice(0)) tell(swim, now);
    if (hasPaused) swim.paused(this.#startDelay.dueAt, now);
    this.#arm();
    return swim;
  }

  #perform(directive: SwimDirective): void {
    switch (directive.kind) {
      case "send": {
        const { to, message } = directive;
        if (message[0] === SWIM_MESSAGE_KIND.ping) this.#pinged = true;
        // The existing connection to an unreachable member may be broken, so each probe tries a new one.
        if (this.#swim().reachability(to) === "unreachable") this.#context.renew(to);
        this.#context.send(to, message);
        break;
      }
      case "redial":
        this.#context.redial(directive.id);
        break;
      case "renew":
        this.#context.renew(directive.id);
        break;
      case "reachability": {
        // Suspicions stay inside the detector. Only a change to or from unreachable is reported.
        const { id, from, to, because } = directive;
        // Keep the connection on hearsay. All members hear a suspicion, and their handshakes would bury a busy node.
        if (to !== "reachable" && because !== "told") this.#context.renew(id);
        if (to === "unreachable") this.#context.onReachability(id, "unreachable");
        else if (from === "unreachable") this.#context.onReachability(id, "reachable");
        break;
      }
    }
  }

  #arm(): void {
    const { nextAt } = this.#swim();
    const soon = this.#context.clock.now() + ANSWERED_MS;
    // Most pings are answered before this time. Scheduling the time-out after that keeps it out of the busy moment of
    // the ping, and a cancelled timer would run cold code.
    if (this.#pinged) this.#timer.ringBy(Math.min(nextAt, soon));
    // Do not postpone a timer that fires soon. It is set again when it fires.
    else if (nextAt < this.#timer.at || this.#timer.at > soon) this.#timer.ringAt(nextAt);
    this.#pinged = false;
    const { absent, changes, pausedAt } = this.#swim();
    // A busy process may block again before any timer runs, so the end of a roll call does not wait for one.
    const isAnswered = absent === 0 && this.#reported.absent > 0;
    if (pausedAt !== this.#reported.pausedAt || isAnswered) this.#reportMissing(soon - ANSWERED_MS);
    else if (changes !== this.#reported.changes) this.#report.ringBy(this.#reported.at + REPORT_EVERY_MS);
  }

  #reportMissing(now: number): void {
    const { absent, changes, pausedAt } = this.#swim();
    const vouched = [...this.#vouched];
    this.#vouched.clear();
    const hasPaused = pausedAt !== this.#reported.pausedAt;
    this.#reported = { changes, absent, at: now, pausedAt };
    const missing = this.#swim().missing();
    // An excuse postpones the report, but not the absence. The times for which the node may go on count from that.
    const excusedAt = Math.min(...missing.map((id) => this.#swim().excusedAt(id) ?? Infinity));
    const since = Math.min(excusedAt, (hasPaused ? pausedAt : undefined) ?? Infinity);
    this.#context.onMissing?.(missing, since === Infinity ? undefined : since);
    if (vouched.length > 0) this.#context.onVouched?.(vouched);
  }
}
