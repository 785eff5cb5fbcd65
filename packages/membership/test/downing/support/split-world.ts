import { defaultSettings } from "../../../../cluster/src/setting-rules.js";
import type { DowningDecision, DowningStrategy, DowningView } from "../../../src/downing/index.js";
import { leaderActions } from "../../../src/leadership/leadership.js";
import type { LeaseState } from "../../../src/lease/kept-lease.js";
import { isLiving, type Member, type MemberStatus, statusRank } from "../../../src/members/member.js";
import { Membership } from "../../../src/members/membership.js";
import { electLeader } from "../../support/elect-leader.js";
import { member, node } from "../../support/nodes.js";

/** Time after which the registry answers, and after which the lease of a crashed node is free, in milliseconds. */
const ANSWER_MS = 10;
const TTL_MS = 15_000;

/** A decision of a node that had an effect. */
export interface Deed {
  readonly at: number;
  readonly by: number;
  readonly down: readonly number[];
  readonly because: string;
}

export interface SplitWorldOptions {
  readonly strategy: DowningStrategy;
  /** The members, as all nodes know them. An `up` member without a number is the older, the lower its address is. */
  readonly members: readonly Member[];
  /** Time until a node notices that it does not see another one, in milliseconds. Default 0. */
  readonly noticesAfterMs?: (observer: number, subject: number) => number;
}

/**
 * Nodes that decide by their own view, in simulated time. Numbers are their names. News spreads at once between two
 * nodes of which one sees the other. A node that learns that it is down stops. A leader makes members up when all
 * members that it considers reachable hold the same membership, unless the strategy prevents that.
 *
 * Between events, the simulation calls only the strategies that asked for it. So it finds strategies that forget to
 * ask.
 */
export class SplitWorld {
  now = 0;
  readonly deeds: Deed[] = [];
  readonly #options: SplitWorldOptions;
  readonly #nodes = new Map<number, SplitNode>();
  /** `1 2`: node 1 does not see node 2. */
  readonly #blind = new Set<string>();
  /** The node that has the lease, until when if it has crashed, and whether the registry answers. */
  readonly lease = { owner: undefined as number | undefined, until: Infinity, answers: true };
  readonly #agenda: { readonly at: number; readonly act: () => void }[] = [];

  constructor(options: SplitWorldOptions) {
    this.#options = options;
    const members = options.members.map((each) => ({ ...each, upNumber: each.upNumber || bornAs(each) }));
    for (const each of members) this.#nodes.set(numberOf(each), new SplitNode(numberOf(each), members));
  }

  /** Schedules an action, in milliseconds from the start. */
  at(ms: number, act: () => void): void {
    this.#agenda.push({ at: ms, act });
    this.#agenda.sort((a, b) => a.at - b.at);
  }

  /** From now on a node does not see another one, and notices after its delay. */
  blind(observer: number, subject: number): void {
    this.#blind.add(`${observer} ${subject}`);
    const delayMs = this.#options.noticesAfterMs?.(observer, subject) ?? 0;
    this.at(this.now + delayMs, () => {
      if (!this.#sees(observer, subject)) this.#nodes.get(observer)?.notice(subject, this.now);
    });
  }

  /** A node sees another one again, and notices at once. */
  reveal(observer: number, subject: number): void {
    this.#blind.delete(`${observer} ${subject}`);
    for (const number of [observer, subject]) this.node(number).hasNews = true;
    this.node(observer).notice(subject, undefined, this.now);
  }

  /** Two nodes stop seeing each other. */
  cut(a: number, b: number): void {
    this.blind(a, b);
    this.blind(b, a);
  }

  /** Splits the network into sides that do not see each other. */
  split(sides: readonly (readonly number[])[]): void {
    for (const side of sides)
      for (const other of sides) if (side !== other) for (const a of side) for (const b of other) this.blind(a, b);
  }

  heal(): void {
    for (const pair of [...this.#blind]) {
      const [observer, subject] = pair.split(" ").map(Number) as [number, number];
      this.reveal(observer, subject);
    }
  }

  /** A node crashes. */
  crash(number: number): void {
    this.node(number).running = false;
    if (this.lease.owner === number) this.lease.until = this.now + TTL_MS;
    for (const other of this.#nodes.keys()) {
      this.blind(other, number);
      this.#blind.add(`${number} ${other}`);
    }
  }

  /** A new node joins through a member, and sees the same nodes as that member. */
  join(number: number, through: number): void {
    const contact = this.node(through);
    contact.hold(member(number, "joining"), this.now);
    const newcomer = new SplitNode(number, [...contact.members.values()]);
    this.#nodes.set(number, newcomer);
    for (const other of this.#nodes.keys()) if (!this.#sees(through, other)) this.cut(number, other);
  }

  /** News that one node had not sent when the network split. */
  hold(by: number, of: number, status: MemberStatus, upNumber = 0): void {
    this.node(by).hold(member(of, status, "reachable", upNumber), this.now);
  }

  node(number: number): SplitNode {
    const found = this.#nodes.get(number);
    if (found === undefined) throw new Error(`There is no node ${number}.`);
    return found;
  }

  run(ms: number): this {
    const until = this.now + ms;
    for (;;) {
      while (this.#agenda[0] !== undefined && this.#agenda[0].at <= this.now) this.#agenda.shift()?.act();
      this.#spread();
      while (this.#decide() || this.#promote()) this.#spread();
      const wakeUps = this.#running.map(({ wakeAt }) => wakeAt);
      const next = Math.min(this.#agenda[0]?.at ?? Number.POSITIVE_INFINITY, ...wakeUps);
      if (next > until) break;
      this.now = next;
    }
    this.now = until;
    return this;
  }

  /** The remaining nodes, in groups that exchange news: `1 2 / 3`, or `none`. */
  get survivors(): string {
    const left = new Set(this.#running.map(({ number }) => number).sort((a, b) => a - b));
    const groups: string[] = [];
    for (const first of left) {
      const group = [first];
      left.delete(first);
      for (const at of group) {
        for (const other of [...left]) if (this.#linked(at, other) && left.delete(other)) group.push(other);
      }
      groups.push(group.sort((a, b) => a - b).join(" "));
    }
    return groups.join(" / ") || "none";
  }

  get #running(): SplitNode[] {
    return [...this.#nodes.values()].filter(({ running }) => running);
  }

  #sees(observer: number, subject: number): boolean {
    return !this.#blind.has(`${observer} ${subject}`);
  }

  /** A node that sees another one has had an answer, so the network works in both directions. */
  #linked(a: number, b: number): boolean {
    return this.#sees(a, b) || this.#sees(b, a);
  }

  /** Spreads news until there is none, and stops nodes that are down. */
  #spread(): void {
    for (let a = this.#withNews; a !== undefined; a = this.#withNews) {
      a.hasNews = false;
      for (const b of this.#running) {
        if (a === b || !this.#linked(a.number, b.number)) continue;
        for (const each of a.members.values()) b.hold(each, this.now);
      }
    }
    for (const { self, number } of this.#running) if (!isLiving(self)) this.crash(number);
  }

  get #withNews(): SplitNode | undefined {
    return this.#running.find(({ hasNews }) => hasNews);
  }

  /**
   * Calls the strategies of nodes with changes, or whose time has come. All of them decide before any of them acts.
   */
  #decide(): boolean {
    const due = this.#running.filter((each) => each.changed || each.wakeAt <= this.now);
    const decisions = due.map((each) => each.ask(this.#options.strategy, this.now));
    let acted = false;
    due.forEach((each, index) => {
      const { down, because, needsLease = false } = decisions[index] as DowningDecision;
      this.#want(each, needsLease);
      const numbers = down.map(({ host }) => Number(host.split(".").at(-1)));
      const done = numbers.filter((number) => each.hold(member(number, "down"), this.now));
      if (done.length > 0) this.deeds.push({ at: this.now, by: each.number, down: done, because });
      if (done.length > 0) acted = true;
    });
    return acted;
  }

  #want(node: SplitNode, isWanted: boolean): void {
    const isWantedBefore = node.lease.state !== "unused";
    if (isWanted === isWantedBefore) return;
    node.lease = { state: isWanted ? "asking" : "unused", missedSince: this.now };
    if (isWanted) this.at(this.now + ANSWER_MS, () => this.#answer(node));
    else if (this.lease.owner === node.number) this.lease.owner = undefined;
  }

  /** The registry answers a node, which asks again if it does not get the lease. */
  #answer(node: SplitNode): void {
    const { lease } = this;
    if (!node.running || node.lease.state === "unused") return;
    if (lease.until <= this.now) lease.owner = undefined;
    const isHeld = lease.answers && (lease.owner ?? node.number) === node.number;
    if (isHeld) Object.assign(lease, { owner: node.number, until: Infinity });
    else this.at(this.now + 1_000, () => this.#answer(node));
    const state = isHeld ? "held" : lease.answers ? "refused" : "failed";
    if (state !== node.lease.state) node.changed = true;
    node.lease = { ...node.lease, state };
  }

  /** Leaders make joining members up when all members that they consider reachable hold the same membership. */
  #promote(): boolean {
    for (const each of this.#running) {
      if (each.holdsJoining || ![...each.members.values()].some(({ status }) => status === "joining")) continue;
      const { membership, isLeader } = each.view(this.now);
      if (!isLeader) continue;
      const { digest } = each;
      const reachable = [...membership].filter((of) => isLiving(of) && of.reachability === "reachable");
      if (!reachable.every((of) => this.node(numberOf(of)).digest === digest)) continue;
      const ups = leaderActions(membership).filter(({ to }) => to === "up");
      let last = Math.max(...[...membership].map(({ upNumber }) => upNumber));
      for (const { member: joined } of ups) each.hold({ ...joined, status: "up", upNumber: ++last }, this.now);
      if (ups.length > 0) return true;
    }
    return false;
  }
}

/** A node: its membership, and the nodes that it does not reach. */
export class SplitNode {
  readonly number: number;
  readonly members = new Map<number, Member>();
  readonly #unreachableSince = new Map<number, number>();
  #restsSince = 0;
  running = true;
  /** Whether its strategy must be called. */
  changed = true;
  /** Whether it knows something that others may not. */
  hasNews = true;
  holdsJoining = false;
  lease: { readonly state: LeaseState; readonly missedSince: number } = { state: "unused", missedSince: 0 };
  /** When the last unreachable member went down. */
  #downedAt = -Infinity;
  wakeAt = Number.POSITIVE_INFINITY;
  /** Its last reason. */
  because = "";

  constructor(number: number, members: readonly Member[]) {
    this.number = number;
    for (const each of members) this.members.set(numberOf(each), each);
  }

  get self(): Member {
    return this.members.get(this.number) as Member;
  }

  get digest(): string {
    return [...this.members]
      .map(([number, { status, upNumber }]) => `${number} ${status} ${upNumber}`)
      .sort()
      .join();
  }

  /** @param since when the node was last seen; undefined if it is visible now */
  notice(subject: number, since: number | undefined, now = since ?? 0): void {
    const known = this.#unreachableSince.get(subject);
    if ((known === undefined) === (since === undefined)) return;
    if (since === undefined) this.#unreachableSince.delete(subject);
    else this.#unreachableSince.set(subject, since);
    if (this.members.get(subject)?.status !== "joining") this.#restsSince = now;
    this.changed = true;
  }

  /** Applies news about a member. */
  hold(news: Member, now: number): boolean {
    const known = this.members.get(numberOf(news));
    if (known !== undefined && statusRank(news.status) <= statusRank(known.status)) return false;
    this.members.set(numberOf(news), { ...news, upNumber: known?.upNumber || news.upNumber });
    if (news.status !== "joining") this.#restsSince = now;
    if (news.status === "down" && this.#unreachableSince.has(numberOf(news))) this.#downedAt = now;
    this.changed = true;
    this.hasNews = true;
    return true;
  }

  view(now: number): DowningView {
    const members = [...this.members].map(([number, each]): Member => {
      return { ...each, reachability: this.#unreachableSince.has(number) ? "unreachable" : "reachable" };
    });
    const leader = electLeader(members, defaultSettings().leadership);
    const self = this.self;
    return {
      self,
      membership: new Membership(members),
      leader,
      isLeader: leader?.node.id === self.node.id,
      unreachable: members
        .filter((each) => isLiving(each) && each.reachability === "unreachable")
        .map((each) => ({ member: each, forMs: now - (this.#unreachableSince.get(numberOf(each)) as number) })),
      stableForMs: now - this.#restsSince,
      lease: {
        state: this.lease.state,
        problem: undefined,
        missedForMs: ["unused", "held"].includes(this.lease.state) ? 0 : now - this.lease.missedSince,
        downedForMs: now - this.#downedAt,
      },
    };
  }

  ask(strategy: DowningStrategy, now: number): DowningDecision {
    const decision = strategy.decide(this.view(now));
    if ((decision.reconsiderInMs ?? 1) <= 0) throw new Error(`${strategy.name} asks to be called again without end.`);
    this.changed = false;
    this.holdsJoining = decision.holdJoining === true;
    this.wakeAt = now + (decision.reconsiderInMs ?? Number.POSITIVE_INFINITY);
    this.because = decision.because;
    return decision;
  }
}

/** Members that are up. The lower the address, the older. */
export function ups(...numbers: number[]): Member[] {
  return numbers.map((number) => member(number, "up", "reachable", number));
}

export function numberOf(of: Member): number {
  return Number(of.node.host.split(".").at(-1));
}

function bornAs(each: Member): number {
  return each.status === "up" ? numberOf(each) : 0;
}

/** The address of a node as it appears in reasons. */
export function addressOf(number: number): string {
  return node(number).address;
}
