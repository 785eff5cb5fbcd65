import type { Random } from "@rollcall/core";
import { shuffled } from "@rollcall/core/internal";
import type { Convergence } from "../members/convergence.js";
import { type Digest, digestKey, sameDigest } from "../members/digest.js";
import { isAvailable, type Member, statusRank } from "../members/member.js";
import { type MembershipEntry, supersedes } from "../members/membership-entry.js";
import type { MembershipTable } from "../members/membership-table.js";
import type { UniqueNode } from "../members/node.js";
import type { MembershipSettings } from "../settings/membership-settings.js";
import type { Rivals } from "../sides/rivals.js";
import type { DigestMessage, GossipMessage, PushMessage } from "./gossip-codec.js";
import { PeerCycle, PushBackoff, RepairBudget, Trickle } from "./trickle.js";

export type GossipOptions = MembershipSettings["gossip"];

export interface GossipContext {
  readonly self: UniqueNode;
  readonly table: MembershipTable;
  readonly convergence: Convergence;
  readonly options: GossipOptions;
  readonly random: Random;
  /** Passes a message to the transport, which encodes it once for all receivers. */
  readonly send: (to: readonly UniqueNode[], message: GossipMessage) => void;
  /** Whether a peer is connected. A message to any other peer costs a handshake. */
  readonly isConnected: (nodeId: string) => boolean;
  /** The leader as this node sees it. Reports go there. */
  readonly leader: () => UniqueNode | undefined;
  /** Tells the news of this side from that of another one. Default: all nodes are on one side. */
  readonly rivals?: Pick<Rivals, "isOtherCluster" | "weigh">;
  /** Whether a push may miss members that others reach. Its receivers then forward it. */
  readonly hasBrokenLinks?: () => boolean;
  /** See `SwimContext.isOverloaded`. */
  readonly isOverloaded?: () => boolean;
}

/** For how many gossip intervals new nodes are collected for one push, at most. */
const BATCH_ROUNDS = 3;
/** The most connections that a node other than the leader opens to push arrivals. */
const FEW_DIALS = 4;
/** If more connections are missing, the failure detector opens them at its own pace. */
const MANY_DIALS = 24;

interface News {
  readonly entry: MembershipEntry;
  /** The peer that sent the entry. It does not need it back. */
  readonly from: string | undefined;
}

/**
 * Keeps the memberships of all nodes equal. Changes are pushed at once (rumour mongering). In each round, a node also
 * compares digests with one peer and repairs differences (anti-entropy; Demers et al., "Epidemic Algorithms for
 * Replicated Database Maintenance", PODC 1987, sections 1.3 and 1.4). At rest a round is one message of constant
 * size. It is skipped while pings carry the digest ({@link Gossip.compared}).
 *
 * This is a state machine: messages and times come in, messages go to `send`. Call {@link wake} at {@link nextAt}.
 */
export class Gossip {
  readonly #context: GossipContext;
  readonly #table: MembershipTable;
  readonly #trickle: Trickle;
  readonly #peers: PeerCycle<string>;
  readonly #news = new Map<string, News>();
  readonly #pace: PushBackoff;
  readonly #repairs: RepairBudget;
  /** Peers that have not answered the greeting yet, with this node's digest at that time. */
  readonly #greeted = new Map<string, { readonly peer: UniqueNode; readonly held: Digest }>();
  /** Peers that connected before this node knew them. Unless they greet with their entries, they lack its attributes. */
  readonly #undescribed = new Set<string>();
  #reported: { readonly to: string; readonly digest: Digest } | undefined;
  /** The node that this one joined through, unless it has greeted others, too. */
  #contactId: string | undefined;
  /**
   * Whether this node joined among many, and its contact point has not pushed them yet. The leader does not know this
   * node then, so a report would cost a connection and a repair for nothing.
   */
  #awaitsBatch = false;
  #seen: Digest;
  #wasFilling = false;
  #rounds = 0;
  #comparedAt = -Infinity;
  /** How often two addresses used the same node id. */
  duplicateIds = 0;

  constructor(context: GossipContext, now: number) {
    this.#context = context;
    this.#table = context.table;
    this.#trickle = new Trickle({ ...context.options, waitsForCalm: true }, context.random, now);
    this.#peers = new PeerCycle(context.random);
    this.#pace = new PushBackoff(context.options.pushSpacingMs);
    this.#repairs = new RepairBudget(context.options.minIntervalMs);
    this.#seen = this.#table.digest;
  }

  get nextAt(): number {
    const hasNews = this.#news.size > 0 || this.#owedReport() !== undefined;
    return hasNews ? Math.min(this.#trickle.nextAt, this.#pace.nextAt) : this.#trickle.nextAt;
  }

  /** Pushes an entry that this node decided and merged into the table. */
  publish(entry: MembershipEntry, now: number): void {
    this.#news.set(entry.node.id, { entry, from: undefined });
    this.#noticeChange(now);
  }

  /**
   * Synchronises with a peer that this node has dialled. The dialled peer waits for this greeting. Changes that
   * arrive before it would otherwise reach neither side by a push.
   */
  greet(peer: UniqueNode): void {
    if (this.#table.get(peer.id) !== undefined) {
      this.#context.send([peer], { kind: "digest", digest: this.#table.digest, answer: "different" });
      return;
    }
    this.#undescribed.delete(peer.id);
    this.#contactId = this.#table.size === 1 && this.#greeted.size === 0 ? peer.id : undefined;
    this.#greeted.set(peer.id, { peer, held: this.#table.digest });
    this.#sendEntries([peer], [...this.#table.members()], true, true);
  }

  /** Tells a connected member this node's attributes and process. It may have learnt of this node from an older one. */
  describe(peer: UniqueNode): void {
    const own = this.#table.get(this.#context.self.id);
    if (own === undefined || (own.attributes ?? own.process) === undefined) return;
    if (this.#table.get(peer.id) === undefined) this.#undescribed.add(peer.id);
    else this.#sendEntries([peer], [own], true);
  }

  forget(nodeId: string): void {
    this.#greeted.delete(nodeId);
    this.#undescribed.delete(nodeId);
  }

  receive(from: UniqueNode, message: GossipMessage, now: number): void {
    switch (message.kind) {
      case "push":
        this.#receivePush(from, message, now);
        break;
      case "digest":
        this.#receiveDigest(from, message, now);
        break;
      case "summary": {
        const mine = this.#table.entriesByHash();
        const wanted = message.hashes.filter((hash) => !mine.delete(digestKey(hash)));
        this.#sendDelta(from, [...mine.values()], wanted);
        break;
      }
      case "delta": {
        this.#merge(from, message.entries, false, now);
        if (message.wanted.length === 0) break;
        const mine = this.#table.entriesByHash();
        const entries = message.wanted.flatMap((hash) => mine.get(digestKey(hash)) ?? []);
        this.#sendDelta(from, entries, []);
        break;
      }
    }
    this.#noticeChange(now, (message.kind === "push" && message.greeting) || from.id === this.#contactId);
  }

  /** Does what is due. An early call is harmless. */
  wake(now: number): void {
    if (this.#pace.isDue(now) && (this.#news.size > 0 || this.#owedReport() !== undefined)) {
      if (this.#news.size > 0) this.#push();
      this.#report();
      this.#pace.advance(now);
    }
    if (now >= this.#trickle.nextAt) {
      this.#awaitsBatch = false;
      this.#round(now);
      this.#trickle.advance(now);
    }
  }

  /** A ping has compared this node's digest with a member's. At rest, that replaces the next round. */
  compared(nodeId: string, now: number): void {
    if (this.#trickle.restless || !this.#isLivingPeer(this.#table.get(nodeId))) return;
    if (this.#unreported() === undefined) this.#trickle.skip(now);
  }

  /** Pushes all pending changes now, regardless of the pause between pushes. */
  flush(): void {
    if (this.#news.size > 0) this.#push();
    const own = this.#table.get(this.#context.self.id);
    const greeted = [...this.#greeted.values()].map(({ peer }) => peer);
    // These peers already consider this node a member, and no other node can tell them its new status.
    if (own !== undefined && greeted.length > 0) this.#sendEntries(greeted, [own], true);
  }

  #sendEntries(
    to: readonly UniqueNode[],
    entries: readonly MembershipEntry[],
    forward: boolean,
    greeting = false,
  ): void {
    if (to.length > 0) this.#context.send(to, { kind: "push", entries, forward, greeting });
  }

  #sendDelta(to: UniqueNode, entries: readonly MembershipEntry[], wanted: readonly Digest[]): void {
    if (entries.length > 0 || wanted.length > 0) this.#context.send([to], { kind: "delta", entries, wanted });
  }

  #receivePush(from: UniqueNode, { entries, forward, greeting }: PushMessage, now: number): void {
    const held = this.#table.digest;
    const wasAlone = this.#table.size === 1;
    // The next handshake with it is refused, and decides which cluster stays.
    if (this.#context.rivals?.isOtherCluster(from.id, entries)) this.#table.tombstones.add(from.id, now);
    // A node that knows no other member has no peer to forward to.
    this.#merge(from, entries, forward && !wasAlone, now);
    this.#awaitsBatch = wasAlone && from.id === this.#contactId && this.#table.isFilling;
    if (greeting && !this.#table.tombstones.has(from.id)) {
      this.#undescribed.delete(from.id);
      const theirs = new Map(entries.map((entry) => [entry.node.id, entry]));
      const lacking = [...this.#table.members()].filter((member) => {
        const entry = theirs.get(member.node.id);
        return entry === undefined || supersedes(member, entry);
      });
      this.#sendEntries([from], lacking, true);
    }
    const greeted = this.#greeted.get(from.id);
    if (greeted === undefined || this.#table.get(from.id) === undefined) return;
    // This is the answer to the greeting. Changes since then were not pushed to this peer.
    this.#greeted.delete(from.id);
    if (!sameDigest(greeted.held, held)) this.greet(from);
  }

  #receiveDigest(from: UniqueNode, message: DigestMessage, now: number): void {
    const { convergence, send } = this.#context;
    const table = this.#table;
    const own = this.#undescribed.delete(from.id) ? table.get(this.#context.self.id) : undefined;
    if (own !== undefined) this.#sendEntries([from], [own], true);
    convergence.note(from.id, message.digest);
    const same = sameDigest(message.digest, table.digest);
    // While nodes join, most reports are out of date when they arrive.
    if (!same && !(table.isFilling && message.answer === "no")) this.#trickle.reset(now);
    if (!same && message.answer !== "no" && this.#repairs.spend(table.size, now)) {
      send([from], { kind: "summary", hashes: [...table.hashes()] });
    }
    if (message.answer === "always") send([from], { kind: "digest", digest: table.digest, answer: "no" });
  }

  #merge(from: UniqueNode, entries: readonly MembershipEntry[], forward: boolean, now: number): void {
    const table = this.#table;
    const removed: MembershipEntry[] = [];
    // The last messages of a removed node may arrive late. New members connect without its help.
    const isGone = table.tombstones.has(from.id);
    // A peer that is down is not believed about members that are down: when a partition heals while each side downs the
    // other, all nodes would otherwise end up down. The handshake decides which side shuts down.
    const isBelieved = !isGone && table.get(from.id)?.status !== "down";
    const { rivals } = this.#context;
    const verdicts = new Map<MembershipEntry, ReturnType<Rivals["weigh"]> | undefined>();
    for (const entry of entries) {
      if (!isEnd(entry) || entry.node.id === from.id) continue;
      verdicts.set(entry, isBelieved ? rivals?.weigh(from.id, entry, now) : "ignore");
    }
    const isRival = [...verdicts.values()].includes("rival");
    if (isRival && table.move(from.id, "down", now)) this.publish(table.get(from.id) as Member, now);
    for (const entry of entries) {
      const { id } = entry.node;
      if (verdicts.get(entry) === "ignore" || (isRival && verdicts.has(entry))) continue;
      if (isGone && table.get(id) === undefined && !table.tombstones.has(id)) continue;
      const result = table.merge(entry, now);
      if (result === "duplicate-id") {
        this.duplicateIds++;
        // The sender does not know of the other process, and both processes have to learn of the conflict.
        this.#news.set(id, { entry: current(entry, table), from: undefined });
      } else if (result === "news" && forward) this.#news.set(id, { entry, from: from.id });
      else if (result === "tombstoned") removed.push({ ...entry, status: "removed" });
    }
    if (removed.length > 0) this.#sendEntries([from], removed, false);
  }

  /**
   * While many nodes join, their contact point pushes them together, and the new nodes wait for that push. One push for
   * each would wake all members n times. Any other change ends the wait.
   *
   * @param isJoin whether the change comes from a new node, or from the contact point
   */
  #noticeChange(now: number, isJoin = false): void {
    if (sameDigest(this.#seen, this.#table.digest)) return;
    this.#seen = this.#table.digest;
    const isNewNode = ({ entry }: News) => entry.status === "joining";
    if (
      (isJoin || this.#table.lastUpNumber === 0) &&
      this.#table.isFilling &&
      [...this.#news.values()].every(isNewNode)
    ) {
      const longestMs = BATCH_ROUNDS * this.#context.options.intervalMs;
      if (this.#news.size > 0) this.#pace.hold(now, longestMs);
      this.#trickle.postpone(now, longestMs);
    } else {
      this.#awaitsBatch = false;
      this.#pace.release();
      // Leave out the fast rounds when the batch is up, too. All of them would go to the few contact points.
      if (this.#wasFilling && !this.#table.isFilling) this.#trickle.postpone(now, this.#context.options.intervalMs);
      else this.#trickle.reset(now);
    }
    this.#wasFilling = this.#table.isFilling;
  }

  #push(): void {
    const { isConnected, options, random, self } = this.#context;
    const peers = this.#livingPeers();
    const direct = peers.length <= options.directPushMembers;
    const news = [...this.#news.values()];
    this.#news.clear();
    for (const { entry } of news) {
      // A downed member is no longer a peer but has to learn of its status.
      if (isEnd(entry) && entry.node.id !== self.id) this.#sendEntries([entry.node], [entry], false);
    }
    // A peer that sent only a part of the news gets that back, so that one frame serves all. A new node waits for its
    // batch even if it is alone in it.
    const needs = ({ id }: UniqueNode) => this.#table.isFilling || news.some(({ from }) => from !== id);
    const entries = news.map(({ entry }) => current(entry, this.#table));
    const relay = this.#relayFor(entries, peers.filter(needs));
    if (relay !== undefined) this.#sendEntries([relay], entries, true);
    const own = relay === undefined ? peers : peers.filter(({ id }) => id !== relay.id && isConnected(id));
    const targets = direct ? own : shuffled(own, random).slice(0, fanout(peers.length));
    this.#sendEntries(targets.filter(needs), entries, !direct || this.#context.hasBrokenLinks?.() === true);
  }

  /**
   * Returns the leader if it should forward arrivals to the peers that this node has no connection with. The leader needs
   * these connections anyway, for the reports. In a new cluster, every node has such news, and all pairs would shake
   * hands at once.
   */
  #relayFor(entries: readonly MembershipEntry[], peers: readonly UniqueNode[]): UniqueNode | undefined {
    const { isConnected, options, self } = this.#context;
    const leader = this.#context.leader();
    if (!this.#table.isLarge) return undefined;
    if (leader?.id === self.id || peers.length > options.directPushMembers) return undefined;
    if (entries.some(({ status }) => statusRank(status) > statusRank("up"))) return undefined;
    return peers.filter(({ id }) => !isConnected(id)).length > FEW_DIALS ? leader : undefined;
  }

  /** The leader, if it does not know this node's digest yet. */
  #owedReport(): UniqueNode | undefined {
    const leader = this.#context.leader();
    if (leader === undefined || leader.id === this.#context.self.id || this.#awaitsBatch) return undefined;
    const isKnown = leader.id === this.#reported?.to && sameDigest(this.#reported.digest, this.#table.digest);
    return isKnown ? undefined : leader;
  }

  #report(): void {
    const leader = this.#owedReport();
    if (leader === undefined) return;
    const { digest } = this.#table;
    this.#reported = { to: leader.id, digest };
    this.#context.send([leader], { kind: "digest", digest, answer: "no" });
  }

  #round(now: number): void {
    const { send } = this.#context;
    const { digest } = this.#table;
    this.#rounds++;
    // The report that the leader awaits may have been lost, so it asks again.
    const missing = this.#unreported();
    if (missing !== undefined) send([missing.node], { kind: "digest", digest, answer: "always" });
    const peer = this.#peerForRound(now);
    if (peer !== undefined) send([peer], { kind: "digest", digest, answer: "different" });
  }

  /** If this node leads: a member whose report is missing. */
  #unreported(): Member | undefined {
    const { convergence, leader, self } = this.#context;
    if (leader()?.id !== self.id) return undefined;
    // In turn, because one of them may never answer.
    const missing = [...convergence.missing()];
    return missing[this.#rounds % missing.length];
  }

  /** Soon after a change, and while many connections are missing, repairs use connected peers. At rest, every member has its turn. */
  #peerForRound(now: number): UniqueNode | undefined {
    const { isConnected, isOverloaded, options, random } = this.#context;
    const peers = this.#livingPeers();
    const connected = peers.filter((node) => isConnected(node.id));
    const isSparse = peers.length - connected.length > MANY_DIALS;
    // Leave out most rounds if they would bury a node. With few connections, the rounds of all members go to the contact
    // points and the leader. Beyond `directPushMembers`, pushes miss some members, so these rounds are needed.
    const isCostly = isOverloaded?.() || (isSparse && peers.length <= options.directPushMembers);
    if (isCostly && now < this.#comparedAt + BATCH_ROUNDS * options.intervalMs) return undefined;
    this.#comparedAt = now;
    if (connected.length > 0 && (this.#trickle.restless || isSparse)) {
      return connected[Math.floor(random() * connected.length)];
    }
    const id = this.#peers.next(
      () => peers.map((node) => node.id),
      (peer) => this.#isLivingPeer(this.#table.get(peer)),
    );
    return id === undefined ? undefined : this.#table.get(id)?.node;
  }

  #livingPeers(): UniqueNode[] {
    return [...this.#context.convergence.awaited()].map(({ node }) => node);
  }

  #isLivingPeer(member: Member | undefined): boolean {
    return member !== undefined && member.node.id !== this.#context.self.id && isAvailable(member);
  }
}

/**
 * The number of random peers to which a node forwards changes. With ln n + c peers, some node in the cluster misses a
 * change with a probability of 1 - e^(-e^-c) (Kermarrec et al., "Probabilistic Reliable Dissemination in Large-Scale
 * Systems", IEEE TPDS 14(3), 2003, section 3); c = 4 leaves 2 % of changes to anti-entropy.
 */
function fanout(peers: number): number {
  return Math.ceil(Math.log(peers)) + 4;
}

/** The current entry of the member, which may be newer than the given one. */
function current(entry: MembershipEntry, table: MembershipTable): MembershipEntry {
  return entry.status === "removed" ? entry : (table.get(entry.node.id) ?? entry);
}

function isEnd({ status }: MembershipEntry): boolean {
  return statusRank(status) >= statusRank("down");
}
