import { isLiving } from "../../../src/members/member.js";
import type { Presence } from "../../../src/record/record-io.js";
import type { Agenda } from "./agenda.js";
import type { ModelNode, NodeNetwork } from "./model-node.js";

/** All in milliseconds. The last three are the values that a backend gives the failure detector. */
const HOP_MS = 1;
const RECONNECT_MS = 200;
const DIAL_TIMEOUT_MS = 2_000;
const ROLL_CALL_MS = 500;
const REFUSAL_MS = 200;
const SUSPICION_MS = 11_000;

/**
 * The links between the nodes, and what connections, discovery, gossip and the failure detector make of them. A cut drops
 * all packets in both directions. No node passes probes on, so a single cut link makes its ends miss each other.
 */
export class ModelNetwork implements NodeNetwork {
  readonly nodes: ModelNode[] = [];
  readonly #agenda: Agenda;
  /** When each link was cut, by the names of its ends. */
  readonly #cutAt = new Map<string, number>();

  constructor(agenda: Agenda) {
    this.#agenda = agenda;
  }

  cut(one: string, other: string): void {
    if (this.#cutAt.has(one + other)) return;
    const { now } = this.#agenda;
    this.#cutAt.set(one + other, now).set(other + one, now);
    for (const [from, to] of this.#pairs()) {
      if (![one + other, other + one].includes(from.options.name + to.options.name)) continue;
      from.after(from.noticeMs, () => this.#cutAt.get(one + other) === now && this.#miss(from, to));
    }
  }

  /** @param link the names of its ends. Default: all links */
  heal(link?: readonly [string, string]): void {
    if (link === undefined) this.#cutAt.clear();
    else for (const ends of [link, link.toReversed()]) this.#cutAt.delete(ends.join(""));
    this.reconnect();
  }

  /** Each node dials its members, and the nodes that the registry lists. */
  reconnect(delayMs = RECONNECT_MS): void {
    for (const from of this.nodes) {
      from.after(delayMs, () => {
        const hasListing = from.registryLink === "up";
        for (const to of this.nodes) {
          const isKnown = from.table.get(to.self.id) !== undefined;
          if (to !== from && (hasListing || isKnown) && this.#isLinked(from, to)) this.#meet(from, to);
        }
        from.hasTriedListed ||= hasListing;
      });
    }
  }

  send(from: ModelNode, toId: string, deliver: (to: ModelNode) => void): void {
    const to = this.nodes.find(({ self }) => self.id === toId);
    if (to === undefined) return;
    if (!from.open.has(toId)) from.after(HOP_MS, () => this.#isLinked(from, to) && this.#meet(from, to));
    else to.after(HOP_MS, () => this.#isLinked(from, to) && deliver(to));
  }

  dial(from: ModelNode, { host, id, port }: Parameters<NodeNetwork["dial"]>[1]): void {
    const there = this.nodes.filter(({ self }) => self.host === host && self.port === port);
    const to = there.at(-1);
    if (to === undefined || to === from) return;
    const report = (presence: Presence) => id !== undefined && from.step({ kind: "dialled", nodeId: id, presence });
    from.after(2 * HOP_MS, () => {
      if (!this.#isLinked(from, to)) from.after(DIAL_TIMEOUT_MS, () => report("silent"));
      else if ((id ?? to.self.id) !== to.self.id) report("replaced");
      else report(this.#meet(from, to));
    });
  }

  callRoll(from: ModelNode): void {
    const silent = this.nodes.filter((to) => !this.#isLinked(from, to));
    from.after(ROLL_CALL_MS, () => {
      for (const to of silent) if (!this.#isLinked(from, to)) this.#miss(from, to);
    });
  }

  gossip(from: ModelNode): void {
    for (const id of from.open) this.send(from, id, (to) => this.#merge(from, to));
  }

  listen(node: ModelNode): void {
    for (const other of this.nodes) {
      const { id } = other.self;
      if (node.open.has(id) && this.#isLinked(node, other)) node.missing.heard(id, this.#agenda.now);
    }
  }

  ended(node: ModelNode): void {
    for (const peer of this.nodes) {
      if (peer === node || !this.#isLinked(peer, node)) continue;
      peer.after(HOP_MS, () => this.#close(peer, node));
      peer.after(REFUSAL_MS, () => this.#isLinked(peer, node) && this.#meet(peer, node));
    }
  }

  #isLinked(one: ModelNode, other: ModelNode): boolean {
    return this.#cutAt.size === 0 || !this.#cutAt.has(one.options.name + other.options.name);
  }

  #pairs(): (readonly [ModelNode, ModelNode])[] {
    return this.nodes.flatMap((from) => this.nodes.map((to) => [from, to] as const));
  }

  /** A connection and its handshake. */
  #meet(from: ModelNode, to: ModelNode): Presence {
    const { id } = to.self;
    if (to.hasEnded) {
      from.awaited.delete(id);
      from.refusing.add(id);
      this.#close(from, to);
      this.#miss(from, to);
      from.table.setReachability(id, "unreachable");
      return "refuses";
    }
    if (from.options.isRefused || to.options.isRefused) {
      from.wasRefused ||= from.options.isRefused;
      return "rejects";
    }
    if (from.isDown || to.isDown) return "replaced";
    const removed = [from, to].find((node) => (node === from ? to : from).knowsAsGone(node.self.id));
    if (removed !== undefined) {
      removed.after(0, () => removed.goDown());
      return "rejects";
    }
    if (from.open.has(id) && to.open.has(from.self.id)) return "joined";
    for (const [one, other] of [[from, to] as const, [to, from] as const]) {
      const former = one.table.livingAt(other.self)?.node.id ?? other.self.id;
      one.open.add(other.self.id);
      if (former !== other.self.id) {
        one.refusing.add(former);
        one.table.move(former, "down", this.#agenda.now);
      }
      one.after(HOP_MS, () => {
        this.#merge(other, one);
        this.#setMissing(one, other, false);
      });
    }
    return "joined";
  }

  #merge(from: ModelNode, to: ModelNode): void {
    const { now } = this.#agenda;
    if (to.knowsAsGone(from.self.id)) return;
    for (const other of this.nodes) {
      const { id } = other.self;
      const isNew = to.table.get(id) === undefined && !to.knowsAsGone(id);
      const entry = from.table.tombstones.has(id)
        ? { node: other.self, status: "removed" as const, upNumber: 0 }
        : from.table.get(id);
      if (entry === undefined) continue;
      to.table.merge({ node: entry.node, status: entry.status, upNumber: entry.upNumber }, now);
      if (!isNew) continue;
      to.after(HOP_MS, () => this.#isLinked(to, other) && this.#meet(to, other));
      to.after(to.noticeMs, () => this.#isLinked(to, other) || this.#miss(to, other));
    }
    to.missing.heard(from.self.id, now);
  }

  #miss(node: ModelNode, other: ModelNode): void {
    const { id } = other.self;
    const member = node.table.get(id);
    this.#close(node, other);
    if (member === undefined || !isLiving(member) || node.missing.get(id) !== undefined) return;
    this.#setMissing(node, other, true);
    const absence = node.missing.get(id);
    node.after(SUSPICION_MS, () => node.missing.get(id) === absence && node.table.setReachability(id, "unreachable"));
  }

  #setMissing(node: ModelNode, { self }: ModelNode, isMissing: boolean): void {
    if (isMissing === (node.missing.get(self.id) !== undefined)) return;
    const ids = new Set(Array.from(node.missing, ([member]) => member.node.id));
    if (isMissing) ids.add(self.id);
    else ids.delete(self.id);
    node.tell({ kind: "member", nodeId: self.id, state: isMissing ? "misses" : "hears" });
    if (!isMissing) node.table.setReachability(self.id, "reachable");
    node.missing.update(ids, this.#agenda.now);
  }

  #close(node: ModelNode, { self }: ModelNode): void {
    if (node.open.delete(self.id)) node.step({ kind: "connectionLost", nodeId: self.id });
  }
}
