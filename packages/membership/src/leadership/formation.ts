import type { BallotMessage, ClusterMessage, VoteMessage } from "../gossip/gossip-codec.js";
import type { DecidingLease } from "../lease/kept-lease.js";
import { OFFER } from "../lease/late-acquisition.js";
import type { Convergence } from "../members/convergence.js";
import { isAvailable, isLiving, type Member } from "../members/member.js";
import type { MembershipTable } from "../members/membership-table.js";
import type { UniqueNode } from "../members/node.js";
import type { MembershipSettings } from "../settings/membership-settings.js";
import { ASK_AGAIN_MS, FormationVote } from "./formation-vote.js";

/** How long the leader waits for the first attempt to join each listed node. A blackholed address takes longer. */
const TRY_WITHIN_MS = 1_000;
/** How often the leader checks whether all first attempts have ended. */
const CHECK_AGAIN_MS = 20;
/** The same for a {@link FormationObstacle}. */
const OBSTACLE_MS = 100;

/** A refusal that ends this soon came from a node that started at the same time and led for a moment. Milliseconds. */
const RIVAL_MS = 900;

/** Why no member may become up yet. */
export interface FormationHold {
  readonly code: "MEMBERS" | "STABILITY" | "UNTRIED" | "VOTES" | "LEASE";
  readonly because: string;
  /** When to check again, in milliseconds; absent if only a change can end the hold. */
  readonly reconsiderInMs?: number;
}

/** Why a node must not form a cluster, even if the lease is free. */
export interface FormationObstacle {
  readonly because: string;
  /** Whether it is more than a step of each start. A running cluster may have lost the lease meanwhile. */
  readonly isLasting: boolean;
}

/** The nodes that discovery lists, as the join scheduler knows them. */
export interface ListedNodes {
  /** Whether the first attempt to join any of them has not ended yet. */
  hasUntried(): boolean;
  /** Starts the missing first attempts. */
  tryAll(): void;
  /** Whether a process responds at a listed address, and does not let this node join. */
  hasRefusing?(): boolean;
}

export interface FormationContext {
  readonly self: UniqueNode;
  readonly formation: MembershipSettings["formation"];
  readonly listed: ListedNodes;
  /** Only the node that holds it may form a cluster. */
  readonly formationLease?: DecidingLease | undefined;
  /**
   * Counts as held if the downing strategy's lease was free, which the surviving side of a partition holds. The founder
   * may have been on the other side, and then `formationLease` is free for a moment although a cluster exists.
   */
  readonly survivorsLease?: DecidingLease | undefined;
  /** See `Arbiter.isInherited`. */
  readonly isInherited?: () => boolean;
  /** Whether the cluster record shows that another cluster may be about to ask for the lease. */
  readonly isDisputed?: () => boolean;
  /** Why this node must not even ask for the lease. */
  readonly formationObstacle?: () => FormationObstacle | undefined;
  readonly send: (to: readonly UniqueNode[], message: ClusterMessage) => void;
}

/**
 * Allows the first members to become up once there are enough, the membership is stable and they have voted for it.
 *
 * A minimum of more than half guarantees one cluster: the first leader needs the votes of all reachable members, and
 * two majorities always share a member. A node that restarts meanwhile counts as another node, because it has forgotten
 * its vote. If the first leader is cut off before the others hear of the cluster, they continue that cluster with its
 * numbering, and the downing strategy decides between the sides.
 *
 * `stableMs` guarantees nothing. It makes nodes that start within that time become up together, in the order of their
 * addresses.
 */
export class FormationGuard {
  readonly #context: FormationContext;
  readonly #table: MembershipTable;
  readonly #convergence: Convergence;
  readonly #vote: FormationVote;
  /** When to stop waiting for the listed nodes; infinite until the wait begins. */
  #tryUntil = Infinity;
  /** From when this node counts as having waited for the lease. Then a cluster may exist that lost it a moment ago. */
  #lateAt = Infinity;
  #offersUntil = -Infinity;

  constructor(context: FormationContext, table: MembershipTable, convergence: Convergence) {
    this.#context = context;
    this.#table = table;
    this.#convergence = convergence;
    this.#vote = new FormationVote(context.self.id);
  }

  /** Why the leader may not make members up yet. @param stableForMs see {@link holdFormation} */
  hold(stableForMs: number, now: number): FormationHold | undefined {
    const hold = holdFormation(this.#table.members(), this.#context.formation, stableForMs);
    if (hold !== undefined) return hold;
    const obstacle = this.#context.formationObstacle?.();
    if (obstacle !== undefined) return { code: "LEASE", because: obstacle.because, reconsiderInMs: OBSTACLE_MS };
    if (this.#table.lastUpNumber === 0 && now < this.#tryUntil && this.#context.listed.hasUntried()) {
      // If this node forms a cluster before it has tried an existing one, two clusters exist until they merge.
      const because = "this node has not tried to join all listed nodes yet; one of them may have a cluster already";
      return { code: "UNTRIED", because, reconsiderInMs: CHECK_AGAIN_MS };
    }
    const voters = this.#isVotedOn ? this.#voters : [];
    const missing = voters.length === 0 ? 0 : this.#vote.missing(voters);
    if (missing === 0) return this.#holdForLease(now);
    const because = `${voters.length - missing} of ${voters.length} other members have voted for this node`;
    return { code: "VOTES", because, reconsiderInMs: ASK_AGAIN_MS };
  }

  #holdForLease(now: number): FormationHold | undefined {
    const lease = this.#context.formationLease;
    if (lease === undefined || this.#table.lastUpNumber > 0) return undefined;
    const isHeld = lease.standing.state === "held";
    const { problem, state } = ((isHeld && this.#context.survivorsLease) || lease).standing;
    const offerMs = isHeld && now >= this.#lateAt ? OFFER * lease.lease.ttlMs : this.#offersUntil - now;
    if (offerMs > 0 && !this.#context.isInherited?.()) {
      const because =
        "the lease to form a cluster is free, and this node leaves it to an existing cluster for a moment";
      return { code: "LEASE", because, reconsiderInMs: offerMs };
    }
    if (state === "held") return undefined;
    if (state === "refused") {
      const seconds = Math.ceil(((1 + OFFER) * lease.lease.ttlMs) / 1_000);
      const because = `another node has the lease to form a cluster, and this one waits to join it. If that node has crashed, the wait ends after ${seconds} s or a little more`;
      return { code: "LEASE", because };
    }
    const reason = problem === undefined ? "" : `: ${problem.replace(/\.$/, "")}`;
    return { code: "LEASE", because: `this node asks for the lease to form a cluster${reason}` };
  }

  /**
   * Asks for the lease when nothing else is missing, and keeps it until this node is down. Then no second
   * cluster forms beside the first. After the loss of its owner, the leader takes it over: nodes that wait to join
   * compete with it, so they give the lease back once before they use it.
   *
   * The leader asks ten times in `ttlMs`, and a node that had to wait leaves the lease free for two fifths of `ttlMs`.
   * So a node that reaches no member wins only if the leader has lacked the registry for `ttlMs`, or if the node starts
   * within a few seconds of when the lease became free. Without a backend, a running cluster takes new nodes while the
   * registry is down.
   */
  keepLease(isLeader: boolean, hold: FormationHold | undefined, now: number): void {
    const { formationLease: lease, self, survivorsLease } = this.#context;
    if (lease === undefined) return;
    const { state } = lease.standing;
    const exists = this.#table.lastUpNumber > 0;
    const states = [state, survivorsLease?.standing.state];
    // A cluster whose holder has just left may be about to ask for the lease.
    const mayExist = () => this.#context.isDisputed?.() || (!exists && this.#context.listed.hasRefusing?.());
    const obstacle = this.#context.formationObstacle?.();
    if (states.includes("failed") || obstacle?.isLasting || (this.#offersUntil === -Infinity && mayExist()))
      this.#lateAt = now;
    else if (states.includes("refused")) this.#lateAt = Math.min(this.#lateAt, now + RIVAL_MS);
    if (!exists && this.#context.isInherited?.()) [this.#lateAt, this.#offersUntil] = [Infinity, -Infinity];
    if (state === "held" && (exists || now >= this.#lateAt)) {
      this.#lateAt = Infinity;
      if (!exists) this.#offersUntil = now + OFFER * lease.lease.ttlMs;
    }
    const isOffered = !exists && now < this.#offersUntil;
    const isNeeded = isLeader ? exists || state !== "unused" || hold?.code === "LEASE" : exists && state === "held";
    const member = this.#table.get(self.id);
    const isWanted = isNeeded && !isOffered && !obstacle && member !== undefined && isLiving(member);
    lease.want(isWanted);
    survivorsLease?.want(isWanted && !exists && state === "held");
  }

  /**
   * Works towards ending the hold: starts missing join attempts and requests votes. Once all votes are there, it
   * skips the numbers that another cluster may have assigned.
   */
  proceed(hold: FormationHold | undefined, now: number): void {
    const { listed, send } = this.#context;
    const table = this.#table;
    if (hold?.code === "UNTRIED") {
      this.#tryUntil = Math.min(this.#tryUntil, now + TRY_WITHIN_MS);
      listed.tryAll();
    }
    if (!this.#isVotedOn) return;
    if (hold === undefined) table.skipUpNumbers(this.#vote.numbersGiven(table.size));
    if (hold?.code !== "VOTES") return;
    const { ballot, to } = this.#vote.call(this.#voters, now);
    const nodes = to.flatMap((id) => table.get(id)?.node ?? []);
    if (nodes.length > 0) send(nodes, ballot);
  }

  /** @param leaderId the leader as this node sees it; this node votes only for that one */
  receive(from: UniqueNode, message: BallotMessage | VoteMessage, leaderId: string | undefined): void {
    if (message.kind === "vote") this.#vote.note(from.id, message);
    else if (from.id === leaderId) {
      this.#context.send([from], this.#vote.answer(from.id, message, this.#table.lastUpNumber));
    }
  }

  /** Whether the first members need votes: a majority is required and this node knows of no cluster. */
  get #isVotedOn(): boolean {
    return this.#context.formation.minimumMembers > 1 && this.#table.lastUpNumber === 0;
  }

  get #voters(): string[] {
    return [...this.#convergence.awaited()].map(({ node }) => node.id);
  }
}

/**
 * Checks whether the first members may become up. Once a member is up, the cluster exists and is never held back.
 *
 * @param stableForMs how long the members and the listing have been unchanged, as this node sees them
 */
export function holdFormation(
  members: Iterable<Member>,
  options: MembershipSettings["formation"],
  stableForMs: number,
): FormationHold | undefined {
  let reachable = 0;
  for (const member of members) {
    // A number means that the member is or was up.
    if (member.upNumber > 0) return undefined;
    if (isAvailable(member)) reachable++;
  }
  if (reachable < options.minimumMembers) {
    const because = `${reachable} of ${options.minimumMembers} members needed to form a cluster are reachable`;
    return { code: "MEMBERS", because };
  }
  if (stableForMs >= options.stableMs) return undefined;
  const because = `members and listing have been the same for ${Math.floor(stableForMs)} of ${options.stableMs} ms`;
  return { code: "STABILITY", because, reconsiderInMs: options.stableMs - stableForMs };
}
