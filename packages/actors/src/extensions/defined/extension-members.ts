import { Alarm } from "@rollcall/core";
import { isLiving, type UniqueNode, Waits } from "@rollcall/membership";
import { integer, list } from "../../wire/wire-types.js";
import type { ActorServices } from "../actor-services.js";
import type { ExtensionPeer } from "./extension-context.js";
import { MessageReceiver, MessageSender } from "./message-link.js";

/** Nodes say that they do not use an extension since this minor version of the protocol. */
const ABSENT_SINCE = 5;
/** Pause before a member that has not responded is asked again, in milliseconds. */
const ASK_AGAIN_MS = 1_000;

/**
 * The first element of each message. `hello`: version, and whether it needs no response. `chunk`: number, kind, bytes.
 * `poll`: the number of the next chunk. `confirmation`: the same, and whether chunks were lost.
 */
const WIRE = Object.freeze({ hello: 0, chunk: 1, poll: 2, confirmation: 3 });

/** Another member, as one extension sees it. */
export interface ExtensionMember {
  readonly node: UniqueNode;
  readonly sender: MessageSender;
  readonly receiver: MessageReceiver;
  /** Undefined until it has said whether it runs the extension. It can begin to later. */
  standing: ExtensionPeer | "absent" | undefined;
}

export interface ExtensionMembersListener {
  readonly peer: (peer: ExtensionPeer) => void;
  readonly message: (message: unknown, peer: ExtensionPeer) => void;
  readonly gone: (peer: ExtensionPeer, unconfirmed: number) => void;
}

/** Finds out which members run an extension, and exchanges chunks with them until each is confirmed. */
export class ExtensionMembers {
  /** Checked when a member has responded, and when the cluster has changed. */
  readonly waits: Waits;
  readonly #services: ActorServices;
  readonly #version: number;
  readonly #listener: ExtensionMembersListener;
  readonly #members = new Map<string, ExtensionMember>();
  readonly #alarm: Alarm;
  #send: (to: string, message: unknown) => boolean = () => false;

  constructor(services: ActorServices, version: number, listener: ExtensionMembersListener) {
    this.#services = services;
    this.#version = version;
    this.#listener = listener;
    this.waits = new Waits(services.node.clock);
    this.#alarm = new Alarm(services.node.clock, () => {
      for (const member of this.#members.values()) this.#ask(member);
    });
    for (const { node } of services.node.members()) this.#find(node.id);
  }

  /** All other members that are not down. */
  get all(): Iterable<ExtensionMember> {
    return this.#members.values();
  }

  of(peer: ExtensionPeer): ExtensionMember | undefined {
    return this.#members.get(peer.node.id);
  }

  connect(topic: string): void {
    this.#send = this.#services.connect(topic, {
      receive: (from, wire) => this.#receive(from, list(wire)),
      connected: (nodeId) => this.#ask(this.#find(nodeId)),
      absent: (nodeId) => this.#lacks(this.#members.get(nodeId)),
      gone: (nodeId) => this.#lose(nodeId),
    });
    this.#services.onChange(() => this.waits.check());
    for (const member of this.#members.values()) this.#ask(member);
  }

  stop(): void {
    this.#alarm.stop();
    for (const { sender } of this.#members.values()) sender.close();
    this.#members.clear();
    this.waits.end();
  }

  #find(id: string): ExtensionMember | undefined {
    const services = this.#services;
    const member = services.node.member(id);
    if (this.#members.has(id) || member === undefined || !isLiving(member) || id === services.node.self.id) {
      return this.#members.get(id);
    }
    const sender = new MessageSender({
      services,
      transmit: (number, { bytes, kind }) => this.#post(id, [WIRE.chunk, number, kind, bytes]),
      onPending: () => this.#askLater(),
    });
    this.#members.set(id, { node: member.node, sender, receiver: new MessageReceiver(services), standing: undefined });
    return this.#members.get(id);
  }

  /** What is not sent is repeated, because the member does not respond to it. */
  #post(to: string, wire: readonly unknown[]): void {
    if (!this.#send(to, wire)) this.#askLater();
  }

  #askLater(): void {
    this.#alarm.ringBy(this.#services.node.clock.now() + ASK_AGAIN_MS);
  }

  #ask(member: ExtensionMember | undefined): void {
    if (member === undefined || member.standing === "absent") return;
    const { node, sender, standing } = member;
    const version = this.#services.node.minorVersion(node.id);
    if (version > 0 && version < ABSENT_SINCE) this.#lacks(member);
    else if (standing === undefined || sender.unconfirmed > 0) {
      this.#post(node.id, standing === undefined ? [WIRE.hello, this.#version, false] : [WIRE.poll, sender.next]);
      this.#askLater();
    }
  }

  #lacks(member: ExtensionMember | undefined): void {
    if (member === undefined || member.standing !== undefined) return;
    member.standing = "absent";
    member.sender.close();
    this.waits.check();
  }

  #receive(from: string, [kind, first, second, bytes]: readonly unknown[]): void {
    const member = this.#find(from);
    if (member === undefined) return;
    const { receiver, sender, standing } = member;
    if (kind === WIRE.hello) this.#greeted(member, integer(first), second === true);
    else if (typeof standing !== "object") this.#post(from, [WIRE.hello, this.#version, false]);
    else if (kind === WIRE.poll) this.#post(from, [WIRE.confirmation, receiver.next, receiver.next < integer(first)]);
    else if (kind === WIRE.confirmation) {
      sender.confirmed(integer(first), second === true);
      this.waits.check();
    } else if (kind === WIRE.chunk && bytes instanceof Uint8Array) {
      const messages = receiver.take(integer(first), { kind: integer(second), bytes });
      this.#post(from, [WIRE.confirmation, receiver.next, false]);
      for (const message of messages) this.#listener.message(message, standing);
    }
  }

  #greeted(member: ExtensionMember, version: number, isResponse: boolean): void {
    if (!isResponse) this.#post(member.node.id, [WIRE.hello, this.#version, true]);
    if (typeof member.standing === "object") return;
    member.standing = Object.freeze({ node: member.node, version });
    member.sender.open();
    this.#listener.peer(member.standing);
    this.waits.check();
  }

  #lose(id: string): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    const { unconfirmed } = member.sender;
    this.#members.delete(id);
    member.sender.close();
    if (typeof member.standing === "object") this.#listener.gone(member.standing, unconfirmed);
    this.waits.check();
  }
}
