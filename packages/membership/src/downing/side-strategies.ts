import { requireArgument } from "../cluster-error.js";
import type { DowningStrategy } from "../settings/downing-strategy.js";
import { readOptions, type SideOptions } from "./downing-options.js";
import { decideBySides, type SideRule } from "./side-decision.js";

export interface KeepMajorityOptions extends SideOptions {
  /**
   * Which side survives if exactly half of the members are unreachable: the half with the lowest address, or
   * `nobody`. Default `lowest-address`. In a cluster of two, the node with the lower address then always survives the
   * loss of the other one, and the other one never does. `nobody` stops both.
   */
  readonly tieBreak?: "lowest-address" | "nobody";
}

/**
 * The side with more than half of the members survives. If no side has that many, none survives. Members that are up
 * or leaving count. For clusters whose size changes.
 *
 * @throws ClusterError `INVALID_SETTING`
 */
export function keepMajority(options: KeepMajorityOptions = {}): DowningStrategy {
  const { tieBreak, ...timing } = readOptions("keepMajority", options);
  const isKnown = tieBreak === "lowest-address" || tieBreak === "nobody";
  requireArgument("keepMajority", "tieBreak", tieBreak, isKnown, '"lowest-address" or "nobody"');
  const byAddress = tieBreak === "lowest-address";
  return strategy("keep-majority", timing, {
    options: { tieBreak },
    survives: ({ here, there, lowestIsHere }) => here > there || (here === there && byAddress && lowestIsHere),
    facts({ here, there, lowest, lowestIsHere }) {
      const count = `This side has ${here} of ${here + there} members, `;
      if (here !== there) return `${count}${here > there ? "a majority" : "a minority"}`;
      if (!byAddress) return `${count}exactly half`;
      return `${count}exactly half, ${lowestIsHere ? "with" : "without"} the lowest address, ${lowest?.node.address}`;
    },
  });
}

export interface StaticQuorumOptions extends SideOptions {
  /**
   * How many members a side needs at least, from 1: more than half of the planned number of nodes. With more than `2
   * * size - 1` members, two sides could reach `size`, so a majority is required instead.
   */
  readonly size: number;
}

/**
 * A side with at least `size` members survives. Members that are up or leaving count. For clusters of a fixed size.
 * Unlike `keepMajority`, it never continues below `size` members, even if they are lost one by one.
 *
 * @throws ClusterError `INVALID_SETTING`
 */
export function staticQuorum(options: StaticQuorumOptions): DowningStrategy {
  const { size, ...timing } = readOptions("staticQuorum", options, "size");
  const isCount = Number.isInteger(size) && size >= 1;
  requireArgument("staticQuorum", "size", size, isCount, "a whole number, 1 or more");
  const needed = (members: number) => Math.max(size, Math.floor(members / 2) + 1);
  return strategy(`static-quorum(${size})`, timing, {
    survives: ({ here, there }) => here >= needed(here + there),
    facts({ here, there }) {
      const members = here + there;
      const quorum = needed(members);
      const count = `This side has ${here} of ${members} members, ${here >= quorum ? "a quorum" : "no quorum"}`;
      if (quorum === size) return `${count} of ${size}`;
      return `${count}: two sides of ${members} members could both have ${size}, so ${quorum} are needed`;
    },
  });
}

export interface KeepOldestOptions extends SideOptions {
  /**
   * Whether the oldest member goes down if it is cut off from all others and these are at least two. Default true.
   * With false, the whole cluster goes down when its oldest member crashes.
   */
  readonly downIfAlone?: boolean;
}

/**
 * The side with the oldest member survives: the one with the lowest `Member.upNumber`. For work that stays on the
 * oldest member and is expensive to move. A small side may survive a large one.
 *
 * @throws ClusterError `INVALID_SETTING`
 */
export function keepOldest(options: KeepOldestOptions = {}): DowningStrategy {
  const { downIfAlone, ...timing } = readOptions("keepOldest", options);
  requireArgument("keepOldest", "downIfAlone", downIfAlone, typeof downIfAlone === "boolean", "true or false");
  /** In a cluster of two, both nodes are alone, so that does not decide. */
  const isAlone = (its: number, others: number) => downIfAlone && its === 1 && others >= 2;
  return strategy("keep-oldest", timing, {
    options: { downIfAlone },
    survives: ({ here, there, oldestIsHere }) => (oldestIsHere ? !isAlone(here, there) : isAlone(there, here)),
    facts({ here, there, oldest, oldestIsHere }) {
      const [its, others] = oldestIsHere ? [here, there] : [there, here];
      const where = oldestIsHere ? "here" : "on the other side";
      return `The oldest member, ${oldest?.node.address}, is ${where}${isAlone(its, others) ? ", but alone" : ""}`;
    },
  });
}

export interface DownAllOptions {
  /** How long a member has to be unreachable, in milliseconds, before all members go down. Default 5,000. */
  readonly stableMs?: number;
}

/**
 * Downs all members if any member is unreachable to another one. The nodes do not have to agree on which members are
 * reachable. For small clusters on unreliable networks, where a supervisor restarts the nodes.
 *
 * @throws ClusterError `INVALID_SETTING`
 */
export function downAll(options: DownAllOptions = {}): DowningStrategy {
  const { stableMs } = readOptions("downAll", options);
  return strategy(
    "down-all",
    { stableMs, marginMs: 0 },
    {
      survives: () => false,
      facts: ({ there }) => `Unreachable members: ${there}`,
      loserDowns: "all-members",
    },
  );
}

function strategy(name: string, timing: Required<SideOptions>, rule: SideRule): DowningStrategy {
  const keepsOneSide = rule.loserDowns !== "all-members";
  return Object.freeze({
    name,
    options: { ...timing, ...rule.options },
    keepsOneSide,
    resolvesBrokenLinks: true,
    decide: (view) => decideBySides(view, rule, timing),
  } satisfies DowningStrategy);
}
