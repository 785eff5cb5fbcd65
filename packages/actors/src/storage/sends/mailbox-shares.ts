/**
 * Divides the mailbox of a receiver among the senders of one type on this node, so that together they do not fill it. A
 * send that finds the mailbox full has to back off.
 */
export class MailboxShares {
  readonly #room: number;
  readonly #senders = new Map<string, number>();

  constructor(mailboxSize: number) {
    // Use a quarter of the mailbox. The rest is for other nodes, and for calls.
    this.#room = mailboxSize / 4;
  }

  /** Runs a delivery, and counts its sender among the active senders to this receiver until the delivery ends. */
  async during(receiver: string, deliver: () => Promise<void>): Promise<void> {
    this.#count(receiver, 1);
    try {
      await deliver();
    } finally {
      this.#count(receiver, -1);
    }
  }

  /** How many sends one sender may have in flight to this receiver: an equal share for each active sender. */
  shareOf(receiver: string): number {
    return Math.ceil(this.#room / this.sendersOf(receiver));
  }

  sendersOf(receiver: string): number {
    return this.#senders.get(receiver) ?? 1;
  }

  #count(receiver: string, by: number): void {
    const senders = (this.#senders.get(receiver) ?? 0) + by;
    if (senders === 0) this.#senders.delete(receiver);
    else this.#senders.set(receiver, senders);
  }
}
