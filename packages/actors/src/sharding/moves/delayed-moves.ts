import { DeadlineTimer } from "@rollcall/core/internal";
import type { OwnerGuard } from "@rollcall/membership/internal";
import type { ActorServices } from "../../kernel/index.js";
import type { OwnershipMachine } from "../grants/ownership-machine.js";
import type { PreVote, PreVoteState } from "./pre-vote.js";
import type { ShardMove } from "./shard-move.js";

/**
 * How often a leaving node checks its delayed moves, in milliseconds. It then reports progress, so that a deliberate
 * wait does not count as a stalled leave.
 */
const PROGRESS_MS = 100;

interface DelayedShard {
  readonly machine: OwnershipMachine;
  readonly move: ShardMove;
  readonly numbers: readonly number[];
  readonly runs: boolean;
}

interface MovingGroup<Shard> {
  readonly services: ActorServices;
  readonly guard: OwnerGuard;
  readonly isLeaving: boolean;
  readonly isCordoned?: boolean;
  readonly type: { readonly single?: unknown; readonly hasSuccessor?: () => boolean };
  reviewShards(shards: readonly Shard[]): void;
}

/**
 * Keeps shards that should move running on this node, for as long as their next owners could not start them. A next
 * owner needs the grants of all members, so while one member is silent, a shard that stopped here would run nowhere.
 *
 * This applies if the downing strategy can wait for a silent member for longer than a call waits
 * (`OwnerGuard.isPatient`), as with a backend or the default strategy. A call that has gone to the next owner meanwhile
 * waits there for about a second, and is then sent to this node. A shard that was already stopping when a member fell
 * silent is not helped: it starts only when that member responds or is down.
 */
export class DelayedMoves<Shard extends DelayedShard> {
  readonly #group: MovingGroup<Shard>;
  readonly #preVote: PreVote;
  /** The shards that run here and should run on another node: those whose moves may have to be delayed. */
  readonly #outgoing = new Set<Shard>();
  readonly #timer: DeadlineTimer;
  #givesUpAt = Infinity;

  constructor(group: MovingGroup<Shard>, preVote: PreVote) {
    this.#group = group;
    this.#preVote = preVote;
    this.#timer = new DeadlineTimer(group.services.node.clock, () => {
      this.review();
      const waiting = [...this.#outgoing].filter(({ move }) => !move.isPending);
      if (waiting.length > 0 && !preVote.wasClearRecently) preVote.ask();
      if (group.isLeaving && waiting.some(({ move }) => move.delay !== undefined)) group.services.progressed();
    });
  }

  /**
   * Whether moves may be delayed at all: this node can still serve its shards, another host could get them after the
   * wait, and the time limit has not passed.
   */
  get mayDelay(): boolean {
    const { guard, services, type } = this.#group;
    const canServe = (guard.work === "running" || guard.work === "holding") && !this.#group.isCordoned;
    const isInTime = services.node.clock.now() < this.#givesUpAt;
    return guard.isPatient && canServe && isInTime && type.hasSuccessor?.() === true;
  }

  /**
   * Whether the next owners could start the shards now, according to a trial claim (`PreVote`). Undefined if moves may
   * not be delayed. Read it once for many shards, because it looks at all members.
   */
  get state(): PreVoteState | undefined {
    return this.mayDelay ? this.#preVote.state : undefined;
  }

  /**
   * Delays the move of a shard while its next owner may be unable to start it, and ends the delay otherwise.
   *
   * @param chosen the node that should run the shard
   * @param state the present value of {@link state}
   */
  decide(shard: Shard, chosen: string | undefined, state: PreVoteState | undefined): void {
    const { services, type } = this.#group;
    const { self } = services.node;
    const { machine, move } = shard;
    if (state === undefined || chosen === self.id || !shard.runs || machine.hasToEnd) {
      this.#outgoing.delete(shard);
      move.delayFor(undefined);
      return;
    }
    this.#outgoing.add(shard);
    this.#checkLater();
    // A singleton, or a shard without a next owner, stops without being claimed, so it waits until a trial claim shows
    // that it could start elsewhere. Any other shard runs until its next owner claims it, and is delayed only if the
    // state is `blocked`. The timer begins a trial if the claim takes long.
    const stopsUnclaimed = type.single !== undefined || chosen === undefined;
    const isDelayed = !move.isPending && (state === "blocked" || (state === "unknown" && stopsUnclaimed));
    if (isDelayed) this.#preVote.ask();
    move.delayFor(isDelayed ? state : undefined);
  }

  copied(copy: Shard, original: Shard): void {
    if (this.#outgoing.has(original)) this.#outgoing.add(copy);
  }

  /**
   * Delays or releases the moves of the shards that should leave this node, according to whether their next owners
   * could start them now.
   */
  review(): void {
    if (this.#outgoing.size === 0) return;
    const { state } = this;
    const hasManyShards = this.#group.type.single === undefined;
    const usual = state === "blocked" ? state : undefined;
    const changing: Shard[] = [];
    for (const shard of this.#outgoing) {
      // Review only the shards whose delay may change. A leaving node runs this loop many times a second, with
      // thousands of shards, and most of them only wait to be claimed.
      if (shard.numbers.length === 0 || (!shard.runs && shard.move.delay === undefined)) this.#outgoing.delete(shard);
      else if (!hasManyShards || state === undefined || shard.move.delay !== usual) changing.push(shard);
    }
    if (changing.length > 0) this.#group.reviewShards(changing);
    if (this.#outgoing.size > 0) this.#checkLater();
  }

  /** Sets the time after which shards move even if their next owners cannot start them yet. */
  giveUpAt(at: number): void {
    this.#givesUpAt = Math.min(this.#givesUpAt, at);
  }

  stop(): void {
    this.#timer.stop();
    this.#outgoing.clear();
  }

  #checkLater(): void {
    const { isLeaving, services } = this.#group;
    this.#timer.ringBy(services.node.clock.now() + (isLeaving ? PROGRESS_MS : services.node.singletons.claimRetryMs));
  }
}
