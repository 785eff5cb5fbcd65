import { seededRandom } from "@rollcall/testkit";
import { defaultSettings } from "../../../cluster/src/setting-rules.js";
import { Gossip, type GossipOptions } from "../../src/gossip/gossip.js";
import type { GossipMessage } from "../../src/gossip/gossip-codec.js";
import { Convergence } from "../../src/members/convergence.js";
import { sameDigest } from "../../src/members/digest.js";
import type { MemberStatus } from "../../src/members/member.js";
import { MembershipTable } from "../../src/members/membership-table.js";
import type { UniqueNode } from "../../src/members/node.js";
import { electLeader } from "./elect-leader.js";
import { entry, node } from "./nodes.js";

/** A node: its membership and its gossip. */
export interface GossipPeer {
  readonly self: UniqueNode;
  readonly table: MembershipTable;
  readonly gossip: Gossip;
}

export interface Letter {
  readonly from: UniqueNode;
  readonly to: UniqueNode;
  readonly message: GossipMessage;
}

export interface GossipNetworkOptions {
  readonly seed?: number;
  readonly gossip?: Partial<GossipOptions>;
  /** Whether a message is delivered. Default: all are. */
  readonly carries?: (letter: Letter) => boolean;
  /** Default: all nodes are connected. */
  readonly isConnected?: (nodeId: string) => boolean;
}

/** Gossiping nodes. The test controls time and delivery. */
export class GossipNetwork {
  readonly peers: readonly GossipPeer[];
  /** Messages in flight, in the order of sending. */
  readonly mail: Letter[] = [];
  now = 0;
  readonly #options: GossipNetworkOptions;

  /** @param size number of nodes. Each one knows only itself, as joining. */
  constructor(size: number, options: GossipNetworkOptions = {}) {
    this.#options = options;
    const random = seededRandom(options.seed ?? 1);
    const settings = { ...defaultSettings().gossip, ...options.gossip };
    this.peers = Array.from({ length: size }, (_, at) => this.#peer(node(at + 1), settings, random));
  }

  /** Makes every node know all others, as joining. */
  introduceAll(): this {
    for (const { table } of this.peers)
      for (const { self } of this.peers) table.merge(entry(self, "joining"), this.now);
    return this;
  }

  peer(of: UniqueNode): GossipPeer | undefined {
    return this.peers.find(({ self }) => self.id === of.id);
  }

  /** A node changes the status of a member. */
  decide(by: GossipPeer, about: UniqueNode, status: MemberStatus): void {
    const before = by.table.get(about.id);
    if (before === undefined || !by.table.move(about.id, status, this.now)) return;
    by.gossip.publish(by.table.get(about.id) ?? { ...before, status }, this.now);
  }

  /** An association between two nodes opens. */
  associate(a: GossipPeer, b: GossipPeer): void {
    a.gossip.greet(b.self);
    b.gossip.greet(a.self);
  }

  deliver(letter: Letter): void {
    this.peer(letter.to)?.gossip.receive(letter.from, letter.message, this.now);
  }

  /** Delivers all messages in flight and the answers to them, in order. */
  deliverAll(): void {
    for (let letter = this.mail.shift(); letter !== undefined; letter = this.mail.shift()) this.deliver(letter);
  }

  /** Advances the time to the next timer, and delivers the messages that it causes. */
  step(): void {
    this.now = Math.max(this.now, Math.min(...this.peers.map(({ gossip }) => gossip.nextAt)));
    for (const { gossip } of this.peers) gossip.wake(this.now);
    this.deliverAll();
  }

  /**
   * Advances the time until these nodes agree.
   *
   * @throws Error if they do not agree within the time limit
   */
  settle(peers: () => readonly GossipPeer[] = () => this.peers, withinMs = 10_000): void {
    const deadline = this.now + withinMs;
    while (!this.agree(peers())) {
      this.step();
      if (this.now > deadline) throw new Error(`After ${withinMs} ms the nodes still do not agree.`);
    }
  }

  /** Whether all of these nodes hold the same membership. */
  agree(peers: readonly GossipPeer[] = this.peers): boolean {
    const [first] = peers;
    return first === undefined || peers.every(({ table }) => sameDigest(table.digest, first.table.digest));
  }

  #peer(self: UniqueNode, options: GossipOptions, random: () => number): GossipPeer {
    const table = new MembershipTable({ ttlMs: 86_400_000, capacity: 1_000 }, () => {});
    table.merge(entry(self, "joining"), 0);
    const convergence = new Convergence(self.id, table);
    const leadership = { minimumMembers: 1, keepBelowMinimum: true };
    const leader = () => electLeader(table.members(), leadership)?.node;
    const send = (to: readonly UniqueNode[], message: GossipMessage) => {
      for (const each of to) {
        const letter = { from: self, to: each, message };
        if (this.#options.carries?.(letter) ?? true) this.mail.push(letter);
      }
    };
    const { isConnected = () => true } = this.#options;
    const context = { self, table, convergence, options, random, send, isConnected, leader };
    return { self, table, gossip: new Gossip(context, 0) };
  }
}
