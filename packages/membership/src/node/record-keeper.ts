import { Alarm, type Clock } from "@rollcall/core";
import type { VersionedValues } from "@rollcall/core/lease";
import type { SwimOptions } from "@rollcall/swim";
import type { Associations } from "../connections/associations.js";
import type { RecordMessage } from "../downing/downing-codec.js";
import type { FailureDetector } from "../failure/failure-detector.js";
import type { KeptLease } from "../lease/kept-lease.js";
import type { Logger } from "../logging/logger.js";
import type { UniqueNode } from "../members/node.js";
import { AccusationClock } from "../record/accusation-clock.js";
import {
  type ClusterRecord,
  formatRecord,
  isAccused,
  isListed,
  parseRecord,
  type RecordedMember,
} from "../record/cluster-record.js";
import { Confirmation } from "../record/confirmation.js";
import { describeDispute } from "../record/dispute.js";
import type { OwnCredentials } from "../record/lockout.js";
import { OwnSide, type Role } from "../record/own-side.js";
import { RecordClient } from "../record/record-client.js";
import { RecordPeers } from "../record/record-peers.js";
import { type RecordTimes, recordTimes } from "../record/record-times.js";
import type { Arbiter, RecordExplanation } from "../sides/arbiter.js";
import { counts } from "../sides/missing-members.js";
import type { ClusterCore } from "./cluster-core.js";
import { RecordWriter } from "./record-writer.js";

/** How often a node decides again while anything is open, in milliseconds. */
const TICK_MS = { speaker: 25, other: 100 };
/** The time between two reads in milliseconds: of a node that may be taken for ended, and in small and large clusters. */
const READ_MS = { alert: 100, least: 250, perMember: 10, most: 1_000 };
/** How long a node follows the record after it has lost a connection, or was asked for its entry. In milliseconds. */
const ALERT_MS = 1_500;

export interface RecordOptions {
  readonly values: VersionedValues;
  readonly key: string;
  readonly formation: KeptLease;
  /** See `RecordedMember.places`. */
  readonly places: readonly string[];
  /** The least time for which a silent member stays, in milliseconds. */
  readonly leastPatienceMs: number;
  /** How long the strategy keeps its lease after a downing, in milliseconds. */
  readonly holdMs: number;
  readonly credentials: OwnCredentials;
}

export interface RecordKeeperContext {
  readonly self: UniqueNode;
  readonly core: ClusterCore;
  readonly associations: Associations;
  readonly detector: FailureDetector;
  readonly failureDetector: SwimOptions;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onExpelled: (reason: string) => void;
  /** See `Lockout`. */
  readonly wasRefused: () => boolean;
}

/** Follows the cluster record while this node has a reason to, and draws the consequences. At rest it has no timer. */
export class RecordKeeper implements Arbiter {
  readonly times: RecordTimes;
  readonly #context: RecordKeeperContext & RecordOptions;
  readonly #own: RecordedMember;
  readonly #side: OwnSide;
  readonly #client: RecordClient;
  readonly #peers: RecordPeers;
  readonly #accusations: AccusationClock;
  readonly #confirmation: Confirmation;
  readonly #writer: RecordWriter;
  readonly #alarm: Alarm;
  /** Whether the record has listed a member of this cluster since leases last decided. */
  #isOurs = false;
  /** The id of the record that has last listed this node. */
  #listedIn: string | undefined;
  /** The node follows the record until a read that was sent after this time has succeeded. */
  #doubtedAt = -Infinity;
  /** The members that wait for the entry of this node. */
  readonly #enrolledBy = new Map<string, UniqueNode>();
  #askedWitnessesAt = -Infinity;
  #turn = 0;
  #checked = { version: -1, lease: "unused" };

  constructor(context: RecordKeeperContext & RecordOptions) {
    const { associations, clock, core, formation, places, self } = context;
    const own = { id: self.id, host: self.host, port: self.port, places };
    const times = recordTimes(context.failureDetector, context.leastPatienceMs);
    const side = new OwnSide(self.id, core.table, core.missing);
    const peers = new RecordPeers(associations, clock);
    this.#context = context;
    this.times = times;
    this.#own = own;
    this.#side = side;
    this.#peers = peers;
    this.#client = new RecordClient({
      ...context,
      lease: formation.lease,
      insists: () => side.isUp(self.id),
      onRecord: (record, sentAt) => this.#obey(record, sentAt),
      onSettled: () => this.#changed(),
    });
    const accusations = new AccusationClock(times, this.#client.health);
    this.#accusations = accusations;
    this.#confirmation = new Confirmation(side, times);
    const parts = { own, times, side, peers, accusations, client: this.#client, confirmation: this.#confirmation };
    this.#writer = new RecordWriter({ ...context, ...parts, onChange: () => this.#changed() });
    this.#alarm = new Alarm(clock, (now) => this.#review(now));
  }

  get decides(): boolean {
    const { selfId, table } = this.#side;
    const { readAt, record } = this.#client;
    this.#isOurs ||= record?.members.some(({ id }) => table.get(id) !== undefined) === true;
    // Leases decide only for a running cluster. A node whose members have all gone has to found or inherit the record.
    const isOpen = () => readAt === -Infinity || table.lastUpNumber === 0 || ![...table.members()].some(counts);
    return this.#isOurs || (!this.#side.isUp(selfId) && isOpen());
  }

  get isInherited(): boolean {
    // Nodes that do not keep the record may have formed a cluster since. They hold the lease under another name.
    return this.#role() === "heir" && this.#context.formation.refusedAs !== this.#client.record?.owner;
  }

  get isDisputed(): boolean {
    return this.#client.record?.accusation !== undefined;
  }

  get obstacle(): string | undefined {
    return this.#writer.lockout.obstacle(this.#client.record, this.#context.clock.now());
  }

  isLockedOut(nodeId: string): boolean {
    return this.#client.record?.lockedOut?.includes(nodeId) === true;
  }

  listed(nodeIds: readonly string[]): void {
    this.#writer.lockout.listed(nodeIds, this.#context.clock.now());
    this.#watchOutsiders();
  }

  get predecessors(): readonly string[] {
    return this.#writer.succession.tried(this.#context.clock.now());
  }

  get unmet(): readonly UniqueNode[] {
    const { missing, selfId, table } = this.#side;
    // While a large cluster forms, all its connections would be opened at once.
    if (this.#side.isUp(selfId) || table.isFilling) return [];
    const isMet = (id: string) =>
      missing.lastContact(id) > -Infinity || missing.hasEnded(id) || this.#context.associations.isOpen(id);
    return [...table.members()].flatMap(({ node, status }) => (status === "up" && !isMet(node.id) ? node : []));
  }

  get because(): string {
    return describeDispute(this.#side, this.#client.record, this.#client.problem);
  }

  doubtsAt(now: number): number {
    // Nodes without the record vouch for no member.
    if (!this.decides) this.#confirmation.witnesses.clear();
    return this.#confirmation.doubtsAt(now);
  }

  isConfirmed(now: number): boolean {
    return this.#confirmation.isValid(now);
  }

  admits(nodeId: string): boolean {
    const { record } = this.#client;
    if (!this.decides) return true;
    return isListed(record, nodeId) && !isAccused(record, this.#own.id) && this.#role() !== "outsider";
  }

  explain(): RecordExplanation {
    const { problem } = this.#client;
    return { arbiter: this.decides ? "record" : "leases", ...(problem !== undefined && { problem }) };
  }

  /** Must be called after each input of the core. */
  check(): void {
    const { clock, core, formation } = this.#context;
    const { version } = core.missing;
    const lease = formation.standing.state;
    if (version === this.#checked.version && lease === this.#checked.lease && core.table.lastUpNumber > 0) return;
    // The registry may have been restored, or another cluster may have formed.
    const isTrouble = this.#checked.lease === "held" || lease === "failed" || lease === "refused";
    if (lease !== this.#checked.lease && isTrouble) this.#stayAlert(0);
    this.#checked = { version, lease };
    // A review passes over all members, so a large cluster gathers its changes.
    this.#alarm.ringBy(clock.now() + core.table.size / 10);
  }

  /** The members may take this node for ended, for example if its proxy has closed all connections. */
  connectionLost(nodeId: string): void {
    if (this.#side.table.get(nodeId)?.status === "up") this.#stayAlert(ALERT_MS);
  }

  /** A member that runs can object. But one that has fallen silent before may be behind a partition. */
  trustsHangUp(nodeId: string): boolean {
    const { clock, core } = this.#context;
    const missingForMs = clock.now() - (core.missing.get(nodeId)?.since ?? Infinity);
    return this.decides && (core.missing.hasEnded(nodeId) || missingForMs < this.times.rollCallMs);
  }

  /** Another process has the address of a member. Without the registry, it cannot find the cluster by itself. */
  replaced({ host, port }: UniqueNode): void {
    if (this.#client.problem !== undefined) void this.#peers.dial({ host, port });
  }

  forget(nodeId: string): void {
    this.#enrolledBy.delete(nodeId);
    this.#writer.enrolment.forget(nodeId);
  }

  /** The leader cannot keep the lease of the formation. */
  standIn(): void {
    this.#writer.holder.standIn(this.#context.clock.now());
    this.#stayAlert(0);
  }

  /** @throws Error if a later release has sent a record */
  receive(from: UniqueNode, message: RecordMessage): void {
    if (message.kind === "entry") this.#writer.enrolment.introduced(from.id, message.places);
    else if (message.kind === "enrol") {
      this.#enrolledBy.set(from.id, from);
      if (!this.decides) this.#stayAlert(ALERT_MS);
    } else if (message.kind === "accused") {
      this.#writer.dispute.checkOwnVoice(this.#context.clock.now());
      this.#stayAlert(0);
    } else if (message.kind === "behind") {
      const { record } = this.#client;
      if (record && record.revision > message.revision)
        this.#peers.tell(from, { kind: "record", text: formatRecord(record) });
    } else if (message.kind === "doubt") {
      if (!this.#side.isGone(from.id)) this.#peers.tell(from, { kind: "vouch", since: message.since });
    } else if (message.kind === "vouch") {
      // The member now waits for this node before it grants a slot, but not for ever.
      const isFresh = this.#context.clock.now() - message.since < this.times.graceMs;
      if (isFresh) this.#confirmation.witnesses.delete(from.id);
    } else {
      const record = parseRecord(message.text);
      if (record !== undefined && message.kind === "write") this.#writer.writeFor(from, record);
      else if (record !== undefined) this.#client.learn(record);
    }
    this.#changed();
  }

  stop(): void {
    this.#alarm.stop();
    this.#client.stop();
  }

  #role(): Role {
    return this.#side.roleIn(this.#client.record);
  }

  #watchOutsiders(): void {
    const { clock, core } = this.#context;
    if (!core.isLeader || this.#role() !== "member") return;
    this.#alarm.ringBy(Math.max(clock.now() + TICK_MS.other, this.#writer.lockout.dueAt(this.#client.record)));
  }

  #stayAlert(forMs: number): void {
    const now = this.#context.clock.now();
    this.#doubtedAt = Math.max(this.#doubtedAt, now + forMs);
    this.#alarm.ringBy(now);
  }

  #changed(): void {
    this.#context.core.recordChanged();
    this.#alarm.ringBy(this.#context.clock.now());
  }

  /** Draws the consequences of a record that this node has read, written or received. */
  #obey(record: ClusterRecord | undefined, sentAt: number | undefined): void {
    const { associations, clock, core, onExpelled, self } = this.#context;
    if (this.#side.isGone(self.id)) return;
    if (record?.arbiter !== "record") this.#isOurs = false;
    if (record !== undefined) {
      const isDropped =
        record.id === this.#listedIn && this.#isOurs && !isListed(record, self.id) && this.#role() === "outsider";
      // Another cluster has formed while this node was suspended, and may run its instances.
      const isSuperseded = record.id !== (this.#listedIn ?? record.id) && this.#confirmation.witnesses.size > 0;
      if (isDropped || isSuperseded || record.tombstones.includes(self.id)) {
        onExpelled("the other members could not reach this node, and have removed it from the cluster record");
        return;
      }
      if (isListed(record, self.id)) {
        this.#listedIn = record.id;
        for (const id of record.tombstones) this.#confirmation.witnesses.delete(id);
      } else if (record.id !== this.#listedIn || record.arbiter === "leases") this.#listedIn = undefined;
      for (const id of this.#accusations.note(record, clock.now())) {
        const node = core.table.get(id)?.node;
        if (id === self.id) this.#writer.dispute.checkOwnVoice(clock.now());
        else if (node !== undefined && associations.isOpen(id)) this.#peers.tell(node, { kind: "accused" });
      }
    }
    if (sentAt !== undefined) this.#confirmation.note(this.decides ? record : undefined, sentAt, clock.now());
    core.downAll(record?.tombstones ?? []);
  }

  #review(now: number): void {
    const { associations, core, formation, self } = this.#context;
    const { missing, table } = core;
    const { readAt, record } = this.#client;
    if (this.#side.isGone(self.id)) {
      formation.want(false);
      this.stop();
      return;
    }
    const role = this.decides ? this.#role() : undefined;
    formation.actAs(role === undefined || role === "outsider" ? undefined : record?.owner);
    const isBusy = (readAt === -Infinity && record === undefined) || this.#writer.act(role, record, now);

    this.#introduce(now);
    this.#askWitnesses(now);
    if (missing.size + this.#confirmation.witnesses.size > 0) this.#doubtedAt = Math.max(this.#doubtedAt, now);
    const isSettled = role === undefined ? this.#side.isUp(self.id) : role === "member" && !record?.accusation;
    const follows = !isSettled || readAt === -Infinity || readAt < this.#doubtedAt;
    const isAlert = now < this.#doubtedAt && 2 * associations.open < table.living;
    const usualMs = Math.min(READ_MS.most, Math.max(READ_MS.least, READ_MS.perMember * table.size));
    if (follows) this.#client.follow(isAlert ? READ_MS.alert : usualMs);
    const isSpeaker = record?.accusation?.by === self.id && this.#client.problem === undefined;
    if (follows || isBusy || now <= this.#doubtedAt) this.#alarm.ringBy(now + TICK_MS[isSpeaker ? "speaker" : "other"]);
    else this.#client.rest();
    this.#watchOutsiders();
  }

  /** A node with a broken link stays out. Otherwise it would fail calls again after each restart. */
  #introduce(now: number): void {
    const { associations } = this.#context;
    if (this.#enrolledBy.size === 0) return;
    const { unmet } = this;
    for (const node of unmet) if (associations.find(node.id) === undefined) associations.reach(node);
    if (unmet.length > 0) {
      this.#alarm.ringBy(now + TICK_MS.speaker);
      return;
    }
    for (const node of this.#enrolledBy.values()) this.#peers.tell(node, { kind: "entry", places: this.#own.places });
    this.#enrolledBy.clear();
  }

  /** For a witness that is gone, the members are asked in turn for a record that has removed it. */
  #askWitnesses(now: number): void {
    const { witnesses } = this.#confirmation;
    if (witnesses.size === 0 || now < this.#askedWitnessesAt + READ_MS.least) return;
    this.#askedWitnessesAt = now;
    const others = this.#side.present.flatMap(({ node }) => (node.id === this.#own.id ? [] : node));
    for (const node of others) if (witnesses.has(node.id)) this.#peers.tell(node, { kind: "doubt", since: now });
    const next = others[this.#turn++ % others.length];
    if (next !== undefined && [...witnesses.keys()].some((id) => this.#side.isGone(id))) {
      this.#peers.tell(next, { kind: "behind", revision: this.#client.record?.revision ?? 0 });
    }
  }
}
