import type { Clock } from "@rollcall/core";
import { DeadlineTimer } from "@rollcall/core/internal";
import type { Logger } from "../logging/logger.js";
import type { Member } from "../members/member.js";
import { Membership } from "../members/membership.js";
import type { DowningStrategy } from "../settings/downing-strategy.js";
import { FOR_GOOD_MS, guardedDowning } from "./downing-watch.js";

/** A cluster passes through small sizes while it starts or stops, so a size has to last this long, in milliseconds. */
const LASTS_MS = 5_000;
const ADVICE = "start more nodes, or use a backend or leaseMajority(), which also work with two nodes";

/** Warns if the strategy cannot survive the loss of one node at the present size of the cluster. */
export class FatalLossWatch {
  /** Undefined if the strategy is not asked. */
  readonly #strategy: DowningStrategy | undefined;
  readonly #members: () => Membership;
  readonly #clock: Clock;
  readonly #timer: DeadlineTimer;
  #hasWarned = false;

  constructor(
    strategy: DowningStrategy,
    members: () => Membership,
    { clock, logger }: { clock: Clock; logger: Logger },
  ) {
    // A lease can keep a side of any size. A program's own strategy expects imagined views only if it keeps one side.
    const counts = strategy.lease === undefined && (strategy.keepsOneSide === true || strategy.name === "down-all");
    this.#strategy = counts ? guardedDowning(strategy, logger) : undefined;
    this.#members = members;
    this.#clock = clock;
    this.#timer = new DeadlineTimer(clock, () => {
      const risk = this.explain();
      if (risk !== undefined && !this.#hasWarned) {
        logger.warn({ risk, advice: ADVICE }, "the downing strategy cannot survive the loss of one node");
      }
      this.#hasWarned = risk !== undefined;
    });
  }

  /** Must be called when a member becomes up, or ceases to be up. */
  sizeChanged(): void {
    if (this.#strategy !== undefined) this.#timer.ringAt(this.#clock.now() + LASTS_MS);
  }

  /** A sentence that names a member whose crash would end the cluster. Undefined if there is none. */
  explain(): string | undefined {
    if (this.#strategy === undefined) return undefined;
    const up = this.#members().withStatus("up");
    const lost = fatalLoss(this.#strategy, up)?.node.address;
    return lost && `With ${up.length} members, ${this.#strategy.name} downs the whole cluster if ${lost} crashes.`;
  }

  stop(): void {
    this.#timer.stop();
  }
}

/**
 * Finds a member whose crash would make the strategy down all other members, by asking the strategy about that crash.
 * Strategies tell members apart only by address and age, so three members stand for all.
 *
 * @param up the members that are up, in the order of their addresses
 */
function fatalLoss(strategy: DowningStrategy, up: readonly Member[]): Member | undefined {
  if (up.length < 2) return undefined;
  const oldest = up.reduce((a, b) => (b.upNumber < a.upNumber ? b : a));
  return [up[0], oldest, up.at(-1)].find((lost) => lost !== undefined && isFatal(strategy, up, lost));
}

function isFatal(strategy: DowningStrategy, up: readonly Member[], lost: Member): boolean {
  const member: Member = { ...lost, reachability: "unreachable" };
  const others = up.filter((each) => each !== lost).map((each): Member => ({ ...each, reachability: "reachable" }));
  const leader = others[0] as Member;
  const { down } = strategy.decide({
    self: leader,
    membership: new Membership([...others, member]),
    leader,
    isLeader: true,
    unreachable: [{ member, forMs: FOR_GOOD_MS }],
    stableForMs: FOR_GOOD_MS,
  });
  return down.some(({ id }) => id === leader.node.id);
}
