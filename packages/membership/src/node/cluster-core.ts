import type { Clock } from "@rollcall/core";
import { DeadlineTimer, PauseDetector } from "@rollcall/core/internal";
import type { SwimOptions } from "@rollcall/swim";
import { DowningWatch } from "../downing/downing-watch.js";
import { Gossip, type GossipContext } from "../gossip/gossip.js";
import type { ClusterMessage } from "../gossip/gossip-codec.js";
import {
  type FormationContext,
  FormationGuard,
  type FormationHold,
  type FormationObstacle,
} from "../leadership/formation.js";
import { Election, findCandidates, leaderActions } from "../leadership/leadership.js";
import type { DecidingLease } from "../lease/kept-lease.js";
import { Convergence } from "../members/convergence.js";
import { type Digest, sameDigest } from "../members/digest.js";
import type { ClusterChange, Member, MemberStatus, Reachability } from "../members/member.js";
import type { MemberAttributes } from "../members/member-attributes.js";
import type { MemberProcess } from "../members/member-process.js";
import { MembershipTable } from "../members/membership-table.js";
import type { UniqueNode } from "../members/node.js";
import type { MembershipSettings } from "../settings/membership-settings.js";
import type { Arbiter } from "../sides/arbiter.js";
import { MissingMembers } from "../sides/missing-members.js";
import { Rivals } from "../sides/rivals.js";
import { type SideTimes, sideTimes } from "../sides/side-times.js";
import { Suspension } from "../sides/suspension.js";

/** A timer that fires this much too late means that the process has stalled, in milliseconds. */
const STALL_MS = 100;
/** After a stall, timers may run before messages are read. Downing waits this long for them, in milliseconds. */
const LISTEN_MS = 100;
/**
 * How long the leader of a cluster waits for the agreement of a new node, and how long while many are joining, in
 * milliseconds. Then it goes on without that node, which becomes up when it does agree.
 */
const JOINING_MS = 1_000;
const FILLING_MS = 5_000;

export interface ClusterCoreContext
  extends FormationContext,
    Pick<GossipContext, "hasBrokenLinks" | "isConnected" | "random">,
    Pick<MembershipSettings, "downing" | "gossip" | "leadership" | "tombstones"> {
  readonly clock: Clock;
  /** See `SwimContext.isOverloaded`. */
  readonly isOverloaded?: () => boolean;
  readonly failureDetector: SwimOptions;
  /** See `MissingMembers.hasEnded` and `RivalsContext.decidesOtherwise`. Default: no member. */
  readonly hasEnded?: (nodeId: string) => boolean;
  readonly decidesOtherwise?: (nodeId: string) => boolean;
  /** See `UnreachableMember.isGone`. */
  readonly isGone?: (nodeId: string) => boolean;
  /** The cluster record, if this node keeps one. */
  readonly arbiter?: () => Arbiter | undefined;
  /** Set if this node is a client. Its table is a copy then, and it decides nothing. */
  readonly client?: { readonly hasDiscovery: boolean; readonly denial: () => string | undefined } | undefined;
  /** What this node says about itself. */
  readonly attributes?: MemberAttributes | undefined;
  readonly process?: MemberProcess | undefined;
  /** The lease of the downing strategy. */
  readonly downingLease?: DecidingLease | undefined;
  /** Called with every change, in order, while it is being made. It may only record the change. */
  readonly note: (change: ClusterChange) => void;
  /** Called with every change, in the same order, after it has been made. It may cause further changes. */
  readonly onChange: (change: ClusterChange) => void;
  /** Called after each input, even if only the known views of other nodes have changed. */
  readonly onSettled: () => void;
}

/**
 * The decisions of one node about the cluster: it holds the membership, gossips, elects the leader and acts if it
 * leads. It has no access to connections; the caller provides the clock, the random source and `send`.
 */
export class ClusterCore {
  readonly table: MembershipTable;
  readonly convergence: Convergence;
  readonly gossip: Gossip;
  readonly downing: DowningWatch;
  readonly missing: MissingMembers;
  readonly rivals: Rivals;
  readonly suspension: Suspension;
  readonly times: SideTimes;
  readonly selfId: string;
  leader: Member | undefined;
  readonly #arbiter: () => Arbiter | undefined;
  readonly #context: ClusterCoreContext;
  readonly #election: Election;
  readonly #formation: FormationGuard;
  /** The timer for the next deadline. It may fire too early, which costs less than setting it with every message. */
  readonly #timer: DeadlineTimer;
  readonly #pauses = new PauseDetector(STALL_MS);
  readonly #pending: ClusterChange[] = [];
  #settling = false;
  #stalledUntil = -Infinity;
  #stopped = false;
  /** When the members or the listing changed last. */
  #changedAt: number;
  /** When to decide about downing or formation again without a change. */
  #reconsiderAt = Infinity;

  constructor(context: ClusterCoreContext) {
    const { clock, gossip: options, self } = context;
    this.#context = context;
    this.selfId = self.id;
    this.#arbiter = context.arbiter ?? (() => undefined);
    this.#changedAt = clock.now();
    this.table = new MembershipTable(context.tombstones, (change) => {
      this.#election.note(change);
      this.#changed(change);
      this.missing.note(change, clock.now());
    });
    const { table } = this;
    const { decidesOtherwise = () => false, downing: strategy, downingLease: lease, formationLease } = context;
    const missing = new MissingMembers(table, context.hasEnded);
    const times = sideTimes(context.failureDetector);
    this.missing = missing;
    this.times = times;
    this.rivals = new Rivals({ self, table, missing, strategy, decidesOtherwise });
    const wouldLose = (now: number) => this.self !== undefined && this.downing.wouldLose(this.self, now);
    const holdsLease = () => lease?.standing.state === "held";
    this.suspension = new Suspension({ strategy, missing, times, wouldLose, holdsLease, arbiter: this.#arbiter });
    this.#election = new Election(() => table.members(), context.leadership);
    this.convergence = new Convergence(self.id, table);
    const { convergence } = this;
    const isInherited = () => this.arbiter?.isInherited === true;
    const isDisputed = () => this.arbiter?.isDisputed === true;
    const formationObstacle = () => this.obstacle;
    this.#formation = new FormationGuard(
      { ...context, formationObstacle, isInherited, isDisputed },
      table,
      convergence,
    );
    this.downing = new DowningWatch(
      { strategy, table, missing, lease, formationLease, isGone: context.isGone, ...times },
      this.#changedAt,
    );
    const leader = () => this.leader?.node;
    this.gossip = new Gossip({ ...context, options, table, convergence, leader, rivals: this.rivals }, this.#changedAt);
    this.#timer = new DeadlineTimer(clock, (now, dueAt) => {
      this.#discountStall(dueAt);
      this.gossip.wake(now);
      this.#settle();
    });
  }

  get isLeader(): boolean {
    return this.leader?.node.id === this.selfId;
  }

  /** If this node leads: why it may not make members up yet. */
  get formationHold(): FormationHold | undefined {
    const now = this.#context.clock.now();
    return this.#canLead() ? this.#formation.hold(now - this.#changedAt, now) : undefined;
  }

  get arbiter(): Arbiter | undefined {
    return this.#arbiter();
  }

  /** Whether this node leads, and has all that the first members need. */
  get mayForm(): boolean {
    return this.#canLead() && this.formationHold === undefined;
  }

  get obstacle(): FormationObstacle | undefined {
    if (this.table.lastUpNumber > 0) return undefined;
    const because = this.arbiter?.obstacle;
    return because === undefined ? this.#context.formationObstacle?.() : { because, isLasting: true };
  }

  get self(): Member | undefined {
    return this.table.get(this.selfId);
  }

  start(): void {
    const { attributes, clock, process, self } = this.#context;
    const described = { ...(attributes && { attributes }), ...(process && { process }) };
    this.table.merge({ node: self, status: "joining", upNumber: 0, ...described }, clock.now());
    this.#settle();
  }

  /** Sends pending changes and cancels all timers. Later messages are ignored. */
  stop(): void {
    // Flush the gossip. Without a leader, as when all nodes leave at once, this node's last status would never be sent.
    this.gossip.flush();
    this.#stopped = true;
    this.#timer.stop();
  }

  /** If another incarnation at the peer's address is a member, that one is downed. */
  associated(peer: UniqueNode, dialled: boolean): void {
    if (this.#stopped) return;
    const former = this.table.livingAt(peer);
    if (former !== undefined && former.node.id !== peer.id) this.moveTo(former.node.id, "down");
    this.gossip.describe(peer);
    if (dialled) this.gossip.greet(peer);
  }

  dissociated(nodeId: string): void {
    this.gossip.forget(nodeId);
    // Forget the view of a non-member. It may never return, and nothing else would remove its entry.
    if (this.table.get(nodeId) === undefined) this.convergence.forget(nodeId);
  }

  receive(from: UniqueNode, message: ClusterMessage): void {
    if (this.#stopped) return;
    if (message.kind === "ballot" || message.kind === "vote") {
      this.#formation.receive(from, message, this.leader?.node.id);
    } else {
      this.gossip.receive(from, message, this.#context.clock.now());
    }
    this.#settle();
  }

  /** Handles the digest in a peer's ping. If it is unchanged, this costs almost nothing. */
  compare(from: UniqueNode, digest: Digest): void {
    if (!sameDigest(digest, this.table.digest) || !this.convergence.agrees(from.id)) {
      this.receive(from, { kind: "digest", digest, answer: "different" });
    }
    this.compared(from.id);
  }

  /** Notes that a ping has compared this node's digest with that of a member, in either direction. */
  compared(nodeId: string): void {
    const now = this.#context.clock.now();
    const before = this.gossip.nextAt;
    // Leave a distant gossip round alone: another ping will come in time, and moving a timer costs as much as an ack.
    if (before - now > this.#context.gossip.intervalMs) return;
    this.gossip.compared(nodeId, now);
    // Move the timer. At rest, each round is thus postponed before it is due, and the process does not wake up for it.
    if (this.gossip.nextAt > before && !this.#settling) this.#timer.ringAt(this.#nextAt());
  }

  /** @returns false if the member is unknown or its status does not allow the change */
  moveTo(nodeId: string, status: MemberStatus): boolean {
    const moved = this.#move(nodeId, status);
    this.#settle();
    return moved;
  }

  setReachability(nodeId: string, reachability: Reachability): void {
    this.table.setReachability(nodeId, reachability);
    this.#settle();
  }

  /** @param nodeIds all members that the failure detector misses. For `pausedAt`, see {@link MissingMembers.update} */
  setMissing(nodeIds: readonly string[], pausedAt: number | undefined): void {
    this.missing.update(new Set(nodeIds), this.#context.clock.now(), pausedAt);
    if (!this.#stopped) this.#settle();
  }

  /** See {@link Suspension.warn}. */
  warn(forMs: number): void {
    this.suspension.warn(this.#context.clock.now() + forMs);
    if (!this.#stopped) this.#settle();
  }

  /** Restarts the stability period, because more nodes may join soon. */
  listingChanged(): void {
    this.#changedAt = this.#context.clock.now();
    this.#settle();
  }

  /** A registry has answered, or a lease was lost. */
  leaseChanged(): void {
    if (!this.#stopped) this.#settle();
  }

  /** A request for the cluster record has ended. */
  recordChanged(): void {
    this.suspension.reconsider();
    this.leaseChanged();
  }

  /** A client has copied the view of a server into the table. */
  copied(): void {
    if (!this.#stopped) this.#settle();
  }

  /** Downs the members that the cluster record has removed. */
  downAll(nodeIds: readonly string[]): void {
    if (this.#stopped) return;
    for (const id of nodeIds) {
      if (this.missing.get(id) !== undefined) this.table.setReachability(id, "unreachable");
      this.#move(id, "down");
    }
    this.recordChanged();
  }

  /** Lets another member ask for the lease of the strategy. */
  appoint(nodeId: string): void {
    this.downing.standIn = nodeId;
    this.leaseChanged();
  }

  /** Asks the leader for its digest. {@link agreesWithLeader} changes when the answer arrives. */
  askLeader(): void {
    if (this.leader === undefined || this.isLeader) return;
    this.gossip.wake(this.#context.clock.now());
    this.#context.send([this.leader.node], { kind: "digest", digest: this.table.digest, answer: "always" });
  }

  /** Whether the leader is known to hold the same membership. Also true without a leader, or if this node leads. */
  get agreesWithLeader(): boolean {
    return this.leader === undefined || this.isLeader || this.convergence.agrees(this.leader.node.id);
  }

  #move(nodeId: string, status: MemberStatus): boolean {
    const now = this.#context.clock.now();
    const node = this.table.get(nodeId)?.node;
    if (node === undefined || !this.table.move(nodeId, status, now)) return false;
    this.gossip.publish(this.table.get(nodeId) ?? { node, status, upNumber: 0 }, now);
    return true;
  }

  /** Processes the consequences of a change until there are no more, and reports all changes in order. */
  #settle(): void {
    if (this.#settling) return;
    this.#settling = true;
    this.#discountStall();
    try {
      do {
        while (this.#pending.length > 0) {
          this.#elect();
          // Listeners may cause further changes, which can require another election.
          for (const change of this.#pending.splice(0)) this.#announce(change);
        }
        this.#reconsiderAt = Infinity;
        if (this.#context.client !== undefined) break;
        const holdJoining = this.#considerDowning();
        if (this.#canLead()) this.#lead(holdJoining);
        else if (!this.#stopped) this.#keepFormationLease(undefined);
      } while (this.#pending.length > 0);
    } finally {
      this.#settling = false;
    }
    this.#timer.ringBy(this.#nextAt());
    this.#context.onSettled();
  }

  #discountStall(dueAt = this.#timer.at): void {
    const now = this.#context.clock.now();
    const stalledMs = this.#pauses.check(now, dueAt);
    if (stalledMs === 0) return;
    // Part of the time between two stalls has to count. Otherwise a starved node that is cut off would never go down.
    const ranMs = Math.max(0, now - stalledMs - this.#stalledUntil);
    this.#stalledUntil = now;
    this.downing.stalled(stalledMs + Math.min(LISTEN_MS, ranMs / 4));
  }

  #nextAt(): number {
    if (this.#context.client !== undefined) return Infinity;
    return Math.min(this.gossip.nextAt, this.#reconsiderAt);
  }

  #elect(): void {
    const from = this.leader;
    const servers = this.#context.client && [...this.table.members()].filter(({ node }) => node.id !== this.selfId);
    const to = servers === undefined ? this.#election.leader : findCandidates(servers).lowestUp;
    this.leader = to;
    if (to?.node.id !== from?.node.id) this.#changed({ kind: "leadership", from, to });
  }

  /** @returns whether the strategy wants joining members to wait */
  #considerDowning(): boolean {
    const { self } = this;
    if (self === undefined || this.#stopped) return false;
    const now = this.#context.clock.now();
    this.suspension.review(now);
    this.#reconsiderIn(this.suspension.nextAt - now);
    const { arbiter } = this;
    if (arbiter?.decides) {
      this.downing.standBy();
      return false;
    }
    const decision = this.downing.decide(self, this.leader, now, this.suspension.since !== undefined);
    // Down other members only after a read has shown that the record has not taken over from the leases.
    const isValid = arbiter?.isConfirmed(now) !== false || decision.down.some(({ id }) => id === this.selfId);
    if (isValid) for (const node of decision.down) this.#move(node.id, "down");
    this.#reconsiderIn(decision.reconsiderInMs);
    return decision.holdJoining ?? false;
  }

  #canLead(): boolean {
    if (!this.isLeader || this.#stopped) return false;
    const now = this.#context.clock.now();
    const patienceMs = this.table.lastUpNumber === 0 ? Infinity : this.table.isFilling ? FILLING_MS : JOINING_MS;
    for (const { node } of this.convergence.missing()) {
      const leftMs = (this.missing.joiningSince(node.id) ?? Infinity) + patienceMs - now;
      if (leftMs <= 0) continue;
      this.#reconsiderIn(Math.ceil(leftMs));
      return false;
    }
    return true;
  }

  #keepFormationLease(hold: FormationHold | undefined): void {
    if (this.arbiter?.decides && this.table.lastUpNumber > 0) return;
    if (!this.downing.usesFormationLease) this.#formation.keepLease(this.isLeader, hold, this.#context.clock.now());
  }

  #lead(holdJoining: boolean): void {
    const { formationHold } = this;
    this.#reconsiderIn(formationHold?.reconsiderInMs);
    const now = this.#context.clock.now();
    this.#formation.proceed(formationHold, now);
    this.#keepFormationLease(formationHold);
    const { digest, snapshot } = this.table;
    const agrees = ({ node }: Member) => node.id === this.selfId || this.convergence.agrees(node.id, digest);
    for (const { member, to } of leaderActions(snapshot)) {
      if (to === "up" && (holdJoining || formationHold !== undefined || !agrees(member))) continue;
      if (to === "up" && this.arbiter?.admits(member.node.id) === false) continue;
      this.#move(member.node.id, to);
    }
  }

  #reconsiderIn(delayMs = Infinity): void {
    this.#reconsiderAt = Math.min(this.#reconsiderAt, this.#context.clock.now() + delayMs);
  }

  #changed(change: ClusterChange): void {
    this.#context.note(change);
    this.#pending.push(change);
  }

  #announce(change: ClusterChange): void {
    const now = this.#context.clock.now();
    if (change.kind === "membership") {
      this.#changedAt = now;
      if (change.to === "removed") this.convergence.forget(change.member.node.id);
    }
    this.downing.note(change, now);
    this.#context.onChange(change);
  }
}
