import { isLiving, type Member } from "../members/member.js";
import type { Membership } from "../members/membership.js";
import type { DowningDecision, DowningView } from "../settings/downing-strategy.js";
import type { SideOptions } from "./downing-options.js";
import { ALL_REACHABLE, DOWN_ALREADY, dueMembers, whole } from "./timeout-downing.js";

/**
 * The counted members on the two sides of a partition, as one node sees them: `here` are the reachable ones, `there`
 * the unreachable ones. Members that are up or leaving count. If there are none, joining ones count.
 */
export interface Tally {
  /** How long this tally or a later one has been in effect, in milliseconds. */
  readonly forMs: number;
  readonly here: number;
  readonly there: number;
  /** Unreachable members that are joining as far as this node knows, but may have become up on the other side. */
  readonly doubtful: number;
  /** The counted member with the lowest address. */
  readonly lowest: Member | undefined;
  readonly lowestIsHere: boolean;
  /** The counted member with the lowest `upNumber`. */
  readonly oldest: Member | undefined;
  readonly oldestIsHere: boolean;
}

/** Decides between the sides of a partition. Called only while a counted member is unreachable. */
export interface SideRule {
  /** Whether this node's side survives. In a clean partition, this may be true for at most one side. */
  survives(tally: Tally): boolean;
  /** The reason, without a full stop: "This side has 2 of 5 members, a minority". */
  facts(tally: Tally): string;
  /** The members that a node downs when its side loses. Default `itself`. */
  readonly loserDowns?: "itself" | "all-members";
  readonly options?: Readonly<Record<string, string | boolean>>;
}

/** If members come and go, a side acts as if nothing had changed this long after the first was lost. Milliseconds. */
const RESTLESS_MS = 10_000;
/** The share of `marginMs` by which a leader that has taken over acts later. */
const SUCCESSOR_SHARE = 0.2;

/** For how long the view counts as stable, in milliseconds. @param stableForMs how long it has been so */
export function restOf({ unreachable }: DowningView, stableForMs: number): number {
  return Math.max(stableForMs, Math.max(...unreachable.map(({ forMs }) => forMs)) - RESTLESS_MS);
}

/**
 * Decides by the side of the partition on which this node is. A node on the losing side downs itself. On the
 * surviving side, the leader downs the unreachable members. A member thus goes down by its own decision or that of
 * the leader, never by that of a third node.
 *
 * The two sides wait differently. A loss is certain once it has lasted, because more unreachable members only make it
 * worse. A win is not: a side that is being cut off looks like the larger one until most of the others are detected
 * as unreachable. So the winning side waits until there are no more changes, and for longer, in order to act last.
 *
 * If only joining members are unreachable, they are downed after the surviving side's delay. Joining members delay
 * nothing, and down no other member while they reach a member that is up. The leader waits a second for the agreement
 * of a new node, and an instance starts without the confirmation of a joining member that does not respond.
 */
export function decideBySides(view: DowningView, rule: SideRule, timing: Required<SideOptions>): DowningDecision {
  if (!isLiving(view.self)) return DOWN_ALREADY;
  if (view.unreachable.length === 0) return ALL_REACHABLE;
  const past = tallies(view);
  const now = past.at(-1) as Tally;
  return survives(rule, now)
    ? decideAsWinner(view, rule, timing, past, now)
    : decideAsLoser(view, rule, timing.stableMs, past, now);
}

/**
 * Whether a side survives, whether or not the doubtful members count.
 *
 * The leader may have made nodes up just before the partition, and one side may not know. In rare cases, this caution
 * ends both sides.
 */
function survives(rule: SideRule, tally: Tally): boolean {
  const { there, doubtful } = tally;
  const goesOn = (atMost: number) => atMost === 0 || rule.survives({ ...tally, there: atMost });
  return goesOn(there) && goesOn(there + doubtful);
}

function decideAsLoser(
  view: DowningView,
  rule: SideRule,
  stableMs: number,
  past: readonly Tally[],
  now: Tally,
): DowningDecision {
  const downsAll = rule.loserDowns === "all-members";
  const consequence = downsAll ? "all members go" : "this node goes";
  const isInDoubt = now.there === 0 || rule.survives(now);
  const doubt = isInDoubt ? `, but ${now.doubtful} joining on the other side may have become up there` : "";
  const facts = `${rule.facts(now)}${doubt}`;
  const lastSurviving = past.findLastIndex((tally) => survives(rule, tally));
  const lostForMs = past[lastSurviving + 1]?.forMs ?? 0;
  if (lostForMs < stableMs) {
    const because = `${facts}; when that has lasted ${stableMs} ms, ${consequence} down.`;
    return { down: [], reconsiderInMs: whole(stableMs - lostForMs), holdJoining: true, because };
  }
  const down = downsAll ? [...view.membership].filter(isLiving).map(({ node }) => node) : [view.self.node];
  return { down, holdJoining: true, because: `${facts}; that has lasted ${stableMs} ms, so ${consequence} down.` };
}

function decideAsWinner(
  view: DowningView,
  rule: SideRule,
  { stableMs, marginMs }: Required<SideOptions>,
  past: readonly Tally[],
  now: Tally,
): DowningDecision {
  const holdJoining = now.there + now.doubtful > 0;
  const facts = now.there > 0 ? rule.facts(now) : "Only members that do not count yet are unreachable";
  if (!view.isLeader) {
    const leader = view.leader?.node.address;
    const decider = leader === undefined ? "there is no leader to down" : `it is for the leader, ${leader}, to down`;
    return { down: [], holdJoining, because: `${facts}; ${decider} the unreachable.` };
  }
  // Two leaders may not reach each other while a third node reaches both. The one with the lower address acts
  // first, and the other one learns of it. Otherwise they would down each other.
  const waitMs = stableMs + marginMs + (now.lowestIsHere ? 0 : Math.round(SUCCESSOR_SHARE * marginMs));
  const lastLostForMs = past.find(({ there }) => there === now.there)?.forMs ?? 0;
  const restMs = restOf(view, Math.min(view.stableForMs, lastLostForMs));
  if (restMs < waitMs) {
    const because = `${facts}; the unreachable go down when nothing has changed for ${waitMs} ms.`;
    return { down: [], reconsiderInMs: whole(waitMs - restMs), holdJoining, because };
  }
  const because = `${facts}; nothing has changed for ${waitMs} ms, so the unreachable go down.`;
  return { ...dueMembers(view.unreachable, waitMs), holdJoining, because };
}

/**
 * The tally after each unreachable member, in the order in which they became unreachable. The last one is the
 * current one. Members that are reachable again are left out.
 */
export function tallies({ membership, unreachable }: DowningView): Tally[] {
  const electorate = electorateOf(membership);
  const counting = new Set(electorate.map(({ node }) => node.id));
  // A membership is sorted by address. After two clusters have merged, several members can be equally old; then the one
  // with the lowest address counts as the oldest.
  const [lowest] = electorate;
  const [oldest] = electorate.toSorted((a, b) => a.upNumber - b.upNumber);
  const leaders = mayHaveLed(membership, electorate);
  let there = 0;
  let doubtful = 0;
  let lowestIsHere = true;
  let oldestIsHere = true;
  // Only a leader makes members up, and only after this node has told it that it knows them. So a member can be up on
  // the other side only if this node knew it while it still reached a leader that is there now.
  const leadersThere = unreachable.filter(({ member }) => leaders.has(member.node.id));
  const ledFromHereForMs = Math.min(...leadersThere.map(({ forMs }) => forMs));
  let ledFromHere = true;
  return unreachable
    .toSorted((a, b) => b.forMs - a.forMs)
    .map(({ member, forMs, knownForMs = Infinity }) => {
      const { id } = member.node;
      if (counting.has(id)) {
        there++;
        if (id === lowest?.node.id) lowestIsHere = false;
        if (id === oldest?.node.id) oldestIsHere = false;
      } else if (member.status === "joining" && knownForMs >= ledFromHereForMs) doubtful++;
      if (leaders.has(id)) ledFromHere = false;
      const here = electorate.length - there;
      return { forMs, here, there, doubtful: ledFromHere ? 0 : doubtful, lowest, lowestIsHere, oldest, oldestIsHere };
    });
}

function electorateOf(membership: Membership): Member[] {
  const members = [...membership];
  const full = members.filter(({ status, upNumber }) => status === "up" || (status === "leaving" && upNumber > 0));
  return full.length > 0 ? full : members.filter(({ status }) => status === "joining");
}

/**
 * The ids of the members that may have led before the partition: the lowest one that is up and those below it that
 * are leaving now. If no member is up, all members.
 */
function mayHaveLed(membership: Membership, electorate: readonly Member[]): Set<string> {
  const lowestUp = electorate.findIndex(({ status }) => status === "up");
  const leaders = lowestUp < 0 ? [...membership] : electorate.slice(0, lowestUp + 1);
  return new Set(leaders.map(({ node }) => node.id));
}
