import type { RecordMessage } from "../downing/downing-codec.js";
import type { UniqueNode } from "../members/node.js";
import { counts } from "../sides/missing-members.js";
import {
  type ClusterRecord,
  formatRecord,
  isAccused,
  isListed,
  parseRecord,
  type RecordedMember,
} from "./cluster-record.js";
import { OwnSide, type Role } from "./own-side.js";
import { RecordClient } from "./record-client.js";
import type { Emit, RecordInput, RecordOutput, RecordView, RegistryResponse } from "./record-io.js";
import type { RecordTimes } from "./record-times.js";
import { RecordWriter } from "./record-writer.js";
import { AccusationClock } from "./rules/accusation-clock.js";
import { Confirmation } from "./rules/confirmation.js";
import { describeDispute } from "./rules/dispute.js";
import type { OwnCredentials } from "./rules/lockout.js";

/** How often a node decides again while anything is open, in milliseconds. */
const TICK_MS = { speaker: 25, other: 100 };
/** The time between two reads in milliseconds: of a node that may be taken for ended, and in small and large clusters. */
const READ_MS = { alert: 100, least: 250, perMember: 10, most: 1_000 };
/** How long a node follows the record after it has lost a connection, or was asked for its entry. In milliseconds. */
const ALERT_MS = 1_500;

export interface RecordMachineOptions {
  /** The entry of this node. */
  readonly own: RecordedMember;
  readonly key: string;
  readonly times: RecordTimes;
  readonly view: RecordView;
  readonly credentials: OwnCredentials;
}

/**
 * Says who may act in a cluster with a backend: which nodes are members, which side of a partition stays, and until when
 * this node may run its instances. docs/reference/cluster-record.md has the rules in prose.
 *
 * The machine has no I/O, no clock and no randomness. Only {@link step} changes it. The caller performs the outputs in
 * their order, and gives the input `tick` at {@link nextAt}.
 */
export class RecordMachine {
  /** When the machine needs the input `tick`. */
  nextAt = Infinity;
  readonly #own: RecordedMember;
  readonly #view: RecordView;
  readonly #side: OwnSide;
  readonly #client: RecordClient;
  readonly #accusations: AccusationClock;
  readonly #confirmation: Confirmation;
  readonly #writer: RecordWriter;
  readonly #outputs: RecordOutput[] = [];
  readonly #emit: Emit = (output) => void this.#outputs.push(output);
  /** Whether the record has listed a member of this cluster since leases last decided. */
  #isOurs = false;
  /** The id of the record that has last listed this node. */
  #listedIn: string | undefined;
  /** The node follows the record until a read that was sent after this time has succeeded. */
  #doubtedAt = -Infinity;
  #leaseState = "unused";

  constructor(options: RecordMachineOptions) {
    const { key, own, times, view } = options;
    const emit = this.#emit;
    const side = new OwnSide(own.id, view.table, view.missing);
    const where = { lease: view.formation.lease.name, key };
    const client = new RecordClient({ emit, where, restoresRecord: () => side.isUp(own.id) });
    const accusations = new AccusationClock(times, client.health);
    const confirmation = new Confirmation({ side, times, emit });
    this.#own = own;
    this.#view = view;
    this.#side = side;
    this.#client = client;
    this.#accusations = accusations;
    this.#confirmation = confirmation;
    this.#writer = new RecordWriter({ ...options, emit, side, client, accusations, confirmation });
  }

  /** @throws Error if a member has sent the record of a later release */
  step(input: RecordInput, now: number): RecordOutput[] {
    this.#isOurs ||= this.#listsKnownMember;
    this.#handle(input, now);
    return this.#outputs.splice(0);
  }

  /** The latest revision that this node has seen. */
  get record(): ClusterRecord | undefined {
    return this.#client.record;
  }

  /** Why the last request for the record has failed. */
  get problem(): string | undefined {
    return this.#client.problem;
  }

  // `Arbiter` describes the following queries.

  get decides(): boolean {
    if (this.#isOurs || this.#listsKnownMember) return true;
    const { selfId, table } = this.#side;
    if (this.#side.isUp(selfId)) return false;
    // Leases decide only for a running cluster. A node whose members have all gone has to found or inherit the record.
    return this.#client.readAt === -Infinity || table.lastUpNumber === 0 || ![...table.members()].some(counts);
  }

  /** As of the last input `confirm`. */
  get confirmedUntil(): number {
    return this.#confirmation.until;
  }

  isConfirmed(now: number): boolean {
    return this.#confirmation.isValid(now);
  }

  get isInherited(): boolean {
    // Nodes that do not keep the record may have formed a cluster since. They hold the lease under another name.
    return this.#role === "heir" && this.#view.formation.refusedAs !== this.record?.owner;
  }

  obstacle(now: number): string | undefined {
    return this.#writer.lockout.obstacle(this.record, now);
  }

  predecessors(now: number): string[] {
    return this.#writer.succession.tried(now);
  }

  get unmet(): readonly UniqueNode[] {
    return this.#writer.enrolment.unmet;
  }

  get because(): string {
    return describeDispute(this.#side, this.record, this.problem);
  }

  admits(nodeId: string): boolean {
    if (!this.decides) return true;
    return isListed(this.record, nodeId) && !isAccused(this.record, this.#own.id) && this.#role !== "outsider";
  }

  get #role(): Role {
    return this.#side.roleIn(this.record);
  }

  get #listsKnownMember(): boolean {
    return this.record?.members.some(({ id }) => this.#view.table.get(id) !== undefined) === true;
  }

  #handle(input: RecordInput, now: number): void {
    const { enrolment, holder, lockout, succession } = this.#writer;
    switch (input.kind) {
      case "tick":
        this.nextAt = Infinity;
        this.#review(now);
        break;
      case "viewChanged":
        this.#viewChanged(now);
        break;
      case "confirm":
        this.#confirmation.review(this.decides, now);
        break;
      case "message":
        this.#receive(input.from, input.message, now);
        this.#wakeBy(now);
        break;
      case "dialled":
        if (succession.dialled(input.nodeId, input.presence)) this.#wakeBy(now);
        break;
      case "connectionLost":
        // The members may take this node for ended, for example if its proxy has closed all connections.
        if (this.#view.table.get(input.nodeId)?.status === "up") this.#followFor(ALERT_MS, now);
        break;
      case "replaced":
        // Without the registry, the new process cannot find the cluster by itself.
        if (this.problem !== undefined)
          this.#emit({ kind: "dial", to: { host: input.node.host, port: input.node.port } });
        break;
      case "memberDown":
        enrolment.forget(input.nodeId);
        break;
      case "listed":
        lockout.listed(input.nodeIds, now);
        this.#watchOutsiders(now);
        break;
      case "standIn":
        holder.standIn(now);
        this.#followFor(0, now);
        break;
      default:
        this.#respond(input, now);
        this.#wakeBy(now);
    }
  }

  #wakeBy(at: number): void {
    this.nextAt = Math.min(this.nextAt, at);
  }

  #followFor(ms: number, now: number): void {
    this.#doubtedAt = Math.max(this.#doubtedAt, now + ms);
    this.#wakeBy(now);
  }

  #watchOutsiders(now: number): void {
    if (this.#view.leaderId !== this.#own.id || this.#role !== "member") return;
    this.#wakeBy(Math.max(now + TICK_MS.other, this.#writer.lockout.dueAt(this.record)));
  }

  #viewChanged(now: number): void {
    const { formation, table } = this.#view;
    const { state } = formation.standing;
    // The registry may have been restored, or another cluster may have formed.
    const isTrouble = this.#leaseState === "held" || state === "failed" || state === "refused";
    if (state !== this.#leaseState && isTrouble) this.#followFor(0, now);
    this.#leaseState = state;
    // A review passes over all members, so a large cluster gathers its changes.
    this.#wakeBy(now + table.size / 10);
  }

  #receive(from: UniqueNode, message: RecordMessage, now: number): void {
    const { dispute, enrolment } = this.#writer;
    const reply = (message: RecordMessage) => this.#emit({ kind: "send", to: from, message });
    switch (message.kind) {
      case "enrol":
        enrolment.askedBy(from);
        if (!this.decides) this.#followFor(ALERT_MS, now);
        break;
      case "entry":
        enrolment.introduced(from.id, message.places);
        break;
      case "accused":
        dispute.noteOwnAccusation(now);
        this.#followFor(0, now);
        break;
      case "behind":
        if (this.record && this.record.revision > message.revision)
          reply({ kind: "record", text: formatRecord(this.record) });
        break;
      case "doubt":
        if (!this.#side.isGone(from.id)) reply({ kind: "vouch", since: message.since });
        break;
      case "vouch":
        this.#confirmation.vouched(from.id, message.since, now);
        break;
      default: {
        const record = parseRecord(message.text);
        if (record === undefined) break;
        if (message.kind === "write") this.#writer.writeFor(from, record, now);
        else if (this.#client.learn(record, now)) this.#apply(undefined, now);
      }
    }
  }

  #respond(response: RegistryResponse, now: number): void {
    const { foundAt, written } = this.#client.respond(response, now);
    if (foundAt !== undefined) this.#apply(foundAt, now);
    if (written !== undefined) this.#writer.written(written);
  }

  /**
   * Draws the consequences of a record that this node has read, written or received.
   *
   * @param foundAt the registry has held the record at this time or later. Undefined if a member has sent it
   */
  #apply(foundAt: number | undefined, now: number): void {
    const { record } = this;
    const { id: selfId } = this.#own;
    const { peers, table } = this.#view;
    if (this.#side.isGone(selfId)) return;
    if (record?.arbiter !== "record") this.#isOurs = false;
    if (record !== undefined) {
      if (this.#isRemovedBy(record)) {
        const reason = "the other members could not reach this node, and have removed it from the cluster record";
        this.#emit({ kind: "expel", reason });
        return;
      }
      if (isListed(record, selfId)) this.#listedIn = record.id;
      else if (record.id !== this.#listedIn || record.arbiter === "leases") this.#listedIn = undefined;
      for (const id of this.#accusations.note(record, now)) {
        const to = table.get(id)?.node;
        if (id === selfId) this.#writer.dispute.noteOwnAccusation(now);
        else if (to !== undefined && peers.isOpen(id)) this.#emit({ kind: "send", to, message: { kind: "accused" } });
      }
    }
    this.#confirmation.note(record, this.decides, foundAt, now);
    const nodeIds = record?.tombstones.filter((id) => table.get(id) !== undefined && !this.#side.isGone(id)) ?? [];
    if (nodeIds.length > 0) this.#emit({ kind: "down", nodeIds });
  }

  #isRemovedBy(record: ClusterRecord): boolean {
    const { id: selfId } = this.#own;
    if (record.tombstones.includes(selfId)) return true;
    if (this.#listedIn === undefined) return false;
    // The tombstone has been dropped since.
    if (record.id === this.#listedIn) return this.#isOurs && !isListed(record, selfId) && this.#role === "outsider";
    // Another cluster has formed while this node was suspended, and may run its instances.
    return this.#confirmation.needsWitnesses;
  }

  /** Decides what to write, whom to ask, and when to read the record next. */
  #review(now: number): void {
    const { missing, peers, table } = this.#view;
    const { id: selfId } = this.#own;
    const { readAt, record } = this.#client;
    if (this.#side.isGone(selfId)) {
      this.#emit({ kind: "wantLease", isWanted: false });
      return;
    }
    const role = this.decides ? this.#role : undefined;
    this.#emit({ kind: "leaseAs", owner: role === undefined || role === "outsider" ? undefined : record?.owner });
    const isBusy = (readAt === -Infinity && record === undefined) || this.#writer.act(role, record, now);
    if (this.#writer.enrolment.introduce()) this.#wakeBy(now + TICK_MS.speaker);
    this.#confirmation.askWitnesses(record, now);

    if (missing.size > 0 || this.#confirmation.needsWitnesses) this.#doubtedAt = Math.max(this.#doubtedAt, now);
    const isSettled = role === undefined ? this.#side.isUp(selfId) : role === "member" && !record?.accusation;
    const follows = !isSettled || readAt === -Infinity || readAt < this.#doubtedAt;
    const isAlert = now < this.#doubtedAt && 2 * peers.open < table.living;
    const usualMs = Math.min(READ_MS.most, Math.max(READ_MS.least, READ_MS.perMember * table.size));
    if (follows) this.#client.follow(isAlert ? READ_MS.alert : usualMs, now);
    const isSpeaker = record?.accusation?.by === selfId && this.problem === undefined;
    if (follows || isBusy || now <= this.#doubtedAt) this.#wakeBy(now + TICK_MS[isSpeaker ? "speaker" : "other"]);
    else this.#client.rest();
    this.#watchOutsiders(now);
  }
}
