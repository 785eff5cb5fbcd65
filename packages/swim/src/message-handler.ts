import type { ConnectionEvidence } from "./connections/connection-evidence.js";
import { KIND, type SwimMessage, type Update } from "./messages/message.js";
import type { Relays } from "./probing/relays.js";
import type { Context } from "./state/context.js";
import type { Member } from "./state/member.js";
import type { MemberStates } from "./state/member-states.js";

export class MessageHandler {
  readonly #context: Context;
  readonly #memberStates: MemberStates;
  readonly #relays: Relays;
  readonly #connectionEvidence: ConnectionEvidence;

  constructor(context: Context, memberStates: MemberStates, relays: Relays, connectionEvidence: ConnectionEvidence) {
    this.#context = context;
    this.#memberStates = memberStates;
    this.#relays = relays;
    this.#connectionEvidence = connectionEvidence;
  }

  /** @param sender the member that sent the message; `undefined` if `from` is not a member */
  receive(from: string, sender: Member | undefined, message: SwimMessage): void {
    switch (message[0]) {
      case KIND.ping: {
        const [, sequence, incarnation, knownIncarnation, knownStatus, updates] = message;
        if (sender !== undefined) this.#memberStates.hearFrom(sender, incarnation);
        this.#memberStates.hearOfSelf(knownIncarnation, knownStatus);
        this.#ack(from, sequence, this.#memberStates.hear(updates, sender));
        break;
      }
      case KIND.ack: {
        const [, sequence, incarnation, updates] = message;
        this.#hear(from, updates);
        this.#acked(sender, incarnation, sequence, "us");
        break;
      }
      case KIND.pingRequest: {
        const [, sequence, target, withinMs, dial, updates] = message;
        this.#hear(from, updates);
        this.#relays.request(from, sequence, target, withinMs, dial === 1);
        const about = this.#context.members.get(target);
        if (dial === 1 && about !== undefined) this.#connectionEvidence.askedBy(from, about);
        break;
      }
      case KIND.indirectAck: {
        const [, sequence, target, incarnation, updates] = message;
        this.#hear(from, updates);
        this.#acked(this.#context.members.get(target), incarnation, sequence, "helper");
        break;
      }
      case KIND.nack: {
        const [, sequence, refused, updates] = message;
        this.#hear(from, updates);
        this.#nacked(from, sequence, refused === 1);
        break;
      }
      case KIND.gossip:
        this.#hear(from, message[1]);
        break;
    }
    if (sender !== undefined) this.#memberStates.noteSignOfLife(sender);
  }

  /** The ack corrects what the sender has wrong, and piggybacks other updates. */
  #ack(to: string, sequence: number, corrections: readonly Update[]): void {
    const { dissemination, options, outbox, self, time } = this.#context;
    const news = dissemination.take(options.maxUpdatesPerMessage - corrections.length, time.now);
    const others = corrections.filter(([id]) => !news.some(([other]) => other === id));
    const updates = others.length === 0 ? news : [...others, ...news];
    outbox.send(to, [KIND.ack, sequence, self.incarnation, updates]);
  }

  #acked(member: Member | undefined, incarnation: number, sequence: number, to: "us" | "helper"): void {
    if (member === undefined) return;
    this.#memberStates.answered(member, incarnation);
    const exchange = this.#context.exchanges.get(sequence);
    if (exchange?.member === member) exchange.acked(to);
    else this.#context.counters.lateAnswers++;
    // After the exchange is closed, so that the member is not pinged twice at the same time.
    this.#memberStates.noteSignOfLife(member);
  }

  #nacked(from: string, sequence: number, refused: boolean): void {
    const exchange = this.#context.exchanges.get(sequence);
    if (exchange === undefined) this.#context.counters.lateAnswers++;
    exchange?.nacked(from, refused);
  }

  /** Applies updates, and sends newer ones back. */
  #hear(from: string, updates: readonly Update[]): void {
    if (updates.length === 0) return;
    const corrections = this.#memberStates.hear(updates, this.#context.members.get(from));
    if (corrections.length > 0) this.#context.outbox.send(from, [KIND.gossip, corrections]);
  }
}
