import type { Random } from "@rollcall/core";
import { PeerCycle, sameDigest, Trickle } from "@rollcall/membership/internal";
import type { ReceptionistSettings } from "../../kernel/index.js";
import { Directory, isBehind, type LogChange, NOTHING, type PartLimits, type Progress } from "./registration-log.js";
import type { KnownLog, KnownPart, ReplicationMessage } from "./replication-message.js";

export interface ReplicationContext {
  readonly selfId: string;
  readonly options: ReceptionistSettings;
  readonly random: Random;
  readonly members: () => Iterable<string>;
  /** Clients get pushes and may pull. This node never asks a client for a log. */
  readonly clients?: () => Iterable<string>;
  readonly isClient?: (nodeId: string) => boolean;
  readonly isMember: (nodeId: string) => boolean;
  readonly send: (to: string, message: ReplicationMessage) => void;
  readonly onChange: (origin: string, change: LogChange) => void;
}

/** The logs that a peer was asked for, and the time limit for its answer. */
interface Pull {
  readonly wanted: Map<string, Progress>;
  until: number;
}

/** Minimum time between two pushes, in milliseconds, so that changes are sent together. */
export const PUSH_SPACING_MS = 20;
/** Time limit for the answer to a pull, in milliseconds. After it, another peer can be asked. */
const PULL_TIMEOUT_MS = 2_000;
/** Minimum time between two comparisons with nodes that have just connected, in milliseconds. */
const COMPARISON_SPACING_MS = 50;
/** Maximum total length of keys, names and shapes in one message. */
const BATCH_CHARACTERS = 64 * 1024;
const JITTER = 0.2;

/**
 * Replicates the registrations of all nodes to every node.
 *
 * A node pushes its new registrations to all members, as a part of its log. A member that lacks more than one message
 * holds, or earlier entries, pulls them: one request at a time to each peer. The next request is the acknowledgement.
 * So no node receives more than it can process, and none keeps track of what the others have.
 *
 * Pushes make replication fast, and comparisons make it reliable. From time to time, and after each new connection, a
 * node sends a digest of fixed size to another member. If the digests differ, both nodes exchange their progress in
 * each log, and pull what they lack, from any node that has it.
 *
 * An idle node sends one small message per `intervalMs`. The log of a node is deleted when the node leaves.
 */
export class Replication {
  readonly directory = new Directory();
  /** Number of messages of each kind that were sent, and of the registrations in them. */
  readonly sent = { digests: 0, offers: 0, pulls: 0, parts: 0, registrations: 0 };
  readonly #context: ReplicationContext;
  readonly #limits: PartLimits;
  readonly #trickle: Trickle;
  readonly #cycle: PeerCycle<string>;
  readonly #pulls = new Map<string, Pull>();
  /** Progress up to which this node's log was pushed. */
  #pushed: Progress = NOTHING;
  #pushedAt = Number.NEGATIVE_INFINITY;
  #pushAt = Number.POSITIVE_INFINITY;
  #comparedAt = Number.NEGATIVE_INFINITY;
  /** By member: the comparison that shows when this node has caught up with it. */
  readonly #catchUps = new Map<string, { readonly logs: Map<string, Progress>; isAnswered: boolean }>();

  constructor(context: ReplicationContext, now: number) {
    const { options, random } = context;
    this.#context = context;
    this.#limits = { entries: options.batchSize, characters: BATCH_CHARACTERS };
    this.#trickle = new Trickle({ ...options, jitter: JITTER }, random, now);
    this.#cycle = new PeerCycle(random);
  }

  /** Time at which {@link wake} must be called. */
  get nextAt(): number {
    return Math.min(this.#pushAt, this.#trickle.nextAt);
  }

  /** @returns the number to unregister with */
  register(key: string, actor: string, shape: string, now: number): number {
    const { selfId, onChange } = this.#context;
    const registration = this.directory.change(selfId, (log) => log.add(key, actor, shape));
    this.#pushSoon(now);
    onChange(selfId, { added: [registration], removed: [] });
    return registration.number;
  }

  unregister(number: number, now: number): void {
    const { selfId, onChange } = this.#context;
    const registration = this.directory.change(selfId, (log) => log.remove(number));
    if (registration === undefined) return;
    this.#pushSoon(now);
    onChange(selfId, { added: [], removed: [registration] });
  }

  connected(peer: string, now: number): void {
    if (!this.#context.isMember(peer)) return;
    this.#trickle.reset(now);
    // The answer may have been lost with the previous connection.
    this.#pulls.delete(peer);
    if (now < this.#comparedAt + COMPARISON_SPACING_MS) return;
    this.#comparedAt = now;
    this.#sendDigest(peer);
  }

  /** Compares logs with a member. {@link isCatchingUp} shows when this node knows what the member knew. */
  catchUp(peer: string): void {
    // Keep the offer of a comparison in progress, because its answer counts for this one, too.
    this.#catchUps.set(peer, { logs: this.#catchUps.get(peer)?.logs ?? new Map(), isAnswered: false });
    this.#sendDigest(peer);
    // Equal digests get no answer. An empty pull does, after the offer that the digest may cause.
    this.#send(peer, { kind: "pull", logs: [] });
  }

  /** Also forgets the comparisons that are complete. @param withPeer default: with any */
  isCatchingUp(withPeer?: string): boolean {
    const { isMember } = this.#context;
    const isMissing = ([origin, progress]: KnownLog) => isMember(origin) && this.#lacks(origin, progress);
    for (const [peer, { isAnswered, logs }] of this.#catchUps) {
      if (!isMember(peer) || (isAnswered && ![...logs].some(isMissing))) this.#catchUps.delete(peer);
    }
    return withPeer === undefined ? this.#catchUps.size > 0 : this.#catchUps.has(withPeer);
  }

  /** Removes the registrations of a node that has left or is down, and accepts no more of them. */
  gone(nodeId: string): void {
    this.#pulls.delete(nodeId);
    this.#catchUps.delete(nodeId);
    for (const { wanted } of this.#pulls.values()) wanted.delete(nodeId);
    const change = this.directory.drop(nodeId);
    if (change.removed.length > 0) this.#context.onChange(nodeId, change);
  }

  receive(from: string, message: ReplicationMessage, now: number): void {
    if (!this.#context.isMember(from)) return;
    if (this.#context.isClient?.(from) && message.kind !== "digest" && message.kind !== "pull") return;
    switch (message.kind) {
      case "digest":
        if (!sameDigest(message.digest, this.directory.digest)) this.#differs(from, now);
        break;
      case "offer":
        for (const log of message.logs) this.#catchUps.get(from)?.logs.set(...log);
        this.#offered(from, message.logs, message.complete, now);
        break;
      case "pull":
        this.#pulled(from, message.logs);
        break;
      case "parts":
        // Answers with parts belong to earlier requests.
        if (message.answers && message.parts.length === 0) {
          const catchUp = this.#catchUps.get(from);
          if (catchUp !== undefined) catchUp.isAnswered = true;
        }
        this.#applyParts(from, message.parts, message.answers, now);
        break;
    }
  }

  wake(now: number): void {
    if (now >= this.#pushAt) this.#push(now);
    if (now < this.#trickle.nextAt) return;
    const { isMember, members } = this.#context;
    const peer = this.#cycle.next(members, isMember);
    if (peer !== undefined) this.#sendDigest(peer);
    this.#trickle.advance(now);
  }

  #pushSoon(now: number): void {
    this.#pushAt = Math.min(this.#pushAt, Math.max(now, this.#pushedAt + PUSH_SPACING_MS));
  }

  #push(now: number): void {
    this.#pushAt = Number.POSITIVE_INFINITY;
    const { clients, members, selfId } = this.#context;
    const log = this.directory.logs.get(selfId);
    if (log === undefined || !isBehind(this.#pushed, log.progress)) return;
    const part = log.part(this.#pushed, this.#limits);
    // Members that have all earlier entries apply the part, and pull what did not fit.
    for (const peer of [...members(), ...(clients?.() ?? [])])
      this.#send(peer, { kind: "parts", answers: false, parts: [[selfId, part]] });
    this.#pushed = log.progress;
    this.#pushedAt = now;
    this.#trickle.reset(now);
  }

  #sendDigest(peer: string): void {
    this.#send(peer, { kind: "digest", digest: this.directory.digest });
  }

  #differs(peer: string, now: number): void {
    this.#trickle.reset(now);
    this.#send(peer, { kind: "offer", logs: this.#known(), complete: true });
  }

  #offered(from: string, logs: readonly KnownLog[], complete: boolean, now: number): void {
    this.#pullMissing(from, logs, now);
    if (!complete) return;
    const theirs = new Map(logs);
    const lacking = this.#known().filter(([origin, progress]) => isBehind(theirs.get(origin) ?? NOTHING, progress));
    if (lacking.length > 0) this.#send(from, { kind: "offer", logs: lacking, complete: false });
  }

  /** Pulls logs in which the peer is ahead, unless another peer has already been asked for them. */
  #pullMissing(peer: string, logs: readonly KnownLog[], now: number): void {
    const { isMember, selfId } = this.#context;
    const pull = this.#pulls.get(peer) ?? { wanted: new Map<string, Progress>(), until: 0 };
    for (const [origin, progress] of logs) {
      // Logs of nodes that are not members are ignored, whichever node offers them.
      if (origin === selfId || !isMember(origin) || !this.#lacks(origin, progress)) continue;
      const isPulled = [...this.#pulls].some(
        ([other, { until, wanted }]) => other !== peer && now < until && wanted.has(origin),
      );
      if (!isPulled) pull.wanted.set(origin, progress);
    }
    if (pull.wanted.size === 0 || now < pull.until) return;
    this.#pulls.set(peer, pull);
    this.#pull(peer, pull, now);
  }

  #pull(peer: string, pull: Pull, now: number): void {
    pull.until = now + PULL_TIMEOUT_MS;
    const logs = [...pull.wanted.keys()].map((origin): KnownLog => [origin, this.directory.progress(origin)]);
    this.#send(peer, { kind: "pull", logs });
  }

  /** Answers a pull with as much as one message holds. */
  #pulled(from: string, logs: readonly KnownLog[]): void {
    const parts: KnownPart[] = [];
    let room = this.#limits.entries;
    for (const [origin, progress] of logs) {
      if (room <= 0) break;
      const log = this.directory.logs.get(origin);
      if (log === undefined || !isBehind(progress, log.progress)) continue;
      const part = log.part(progress, { ...this.#limits, entries: room });
      // A part without entries also takes space.
      room -= part.registrations.length + part.removals.length + 1;
      parts.push([origin, part]);
    }
    this.#send(from, { kind: "parts", answers: true, parts });
  }

  #applyParts(from: string, parts: readonly KnownPart[], answers: boolean, now: number): void {
    const missing: KnownLog[] = [];
    let isNews = false;
    for (const [origin, part] of parts) {
      const { isMember, onChange, selfId } = this.#context;
      if (origin === selfId || !isMember(origin)) continue;
      const before = this.directory.progress(origin);
      const change = this.directory.change(origin, (log) => log.apply(part));
      isNews ||= before !== this.directory.progress(origin);
      if (change !== undefined && (change.added.length > 0 || change.removed.length > 0)) onChange(origin, change);
      if (this.#lacks(origin, part.known)) missing.push([origin, part.known]);
    }
    if (isNews) this.#trickle.reset(now);
    if (answers) this.#pullNext(from, isNews, now);
    this.#pullMissing(from, missing, now);
  }

  /** The peer has answered, so it can receive the next request. */
  #pullNext(peer: string, isNews: boolean, now: number): void {
    const pull = this.#pulls.get(peer);
    if (pull === undefined) return;
    for (const [origin, progress] of pull.wanted) {
      if (!this.#lacks(origin, progress)) pull.wanted.delete(origin);
    }
    // If the answer had nothing new, the peer no longer has what it offered, or other peers are ahead of it.
    if (pull.wanted.size === 0 || !isNews) this.#pulls.delete(peer);
    else this.#pull(peer, pull, now);
  }

  #known(): KnownLog[] {
    return [...this.directory.logs].map(([origin, { progress }]) => [origin, progress]);
  }

  /** Whether this node lacks anything that a copy with the given progress has. */
  #lacks(origin: string, progress: Progress): boolean {
    return isBehind(this.directory.progress(origin), progress);
  }

  #send(to: string, message: ReplicationMessage): void {
    const { sent } = this;
    if (message.kind === "parts") {
      sent.parts++;
      for (const [, part] of message.parts) sent.registrations += part.registrations.length;
    } else sent[`${message.kind}s`]++;
    this.#context.send(to, message);
  }
}
