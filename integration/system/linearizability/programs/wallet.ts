import { type ActorRef, DistributedActor, type FailedSend, isActorError, withOptions } from "@rollcall/cluster/actors";
import { isRejected, type LedgerEntry } from "../support/protocol.ts";

/** Two or three entries fill a page. */
const PADDING = "x".repeat(4_500);

/**
 * Pays another wallet with `storage.send`, and books each payment in a `storage.list`. The balance begins at 0 and can be
 * negative. The values have the ids of all payments, credits and refunds, so that the audit can compare them.
 */
export class Wallet extends DistributedActor.with("read", "pay", "credit", { queries: ["query"] }) {
  query(): Promise<string[]> {
    return this.read();
  }

  async read(): Promise<string[]> {
    return (await this.context.storage.list<LedgerEntry>("ledger").slice()).map(({ id }) => id);
  }

  /** @param to the same wallet in each call. @returns the position in the ledger */
  pay(id: string, to: string): number {
    const { storage } = this.context;
    const position = storage.list<LedgerEntry>("ledger").append({ id, padding: PADDING });
    const amount = position + 1;
    storage.set("to", to);
    this.#book("entries", id, -amount);
    storage.send(this.context.entity(Wallet, to)).credit(id, amount);

    // This list only makes pages that have to be deleted.
    const recent = storage.list("recent");
    if (recent.append(PADDING) < 12) recent.trim(2);
    else recent.delete();
    return position;
  }

  credit(id: string, amount: number): void {
    this.#book("credits", id, amount);
    if (isRejected(id)) throw new Error("the wallet rejects this payment");
  }

  onSendFailed({ args: [id, amount] }: FailedSend<[string, number]>): void {
    this.#book("refunds", id, amount);
  }

  #book(name: "entries" | "credits" | "refunds", id: string, amount: number): void {
    const { storage } = this.context;
    storage.set(name, [...(storage.get<string[]>(name) ?? []), id]);
    storage.set("balance", (storage.get<number>("balance") ?? 0) + amount);
  }
}

/** Makes a payment, and repeats it under the same idempotency key. @returns the last result that was confirmed */
export async function payTwice(wallet: ActorRef<Wallet>, id: string, to: string): Promise<number> {
  const keyed = withOptions(wallet, { idempotencyKey: id });
  const position = await keyed.pay(id, to);
  return await keyed.pay(id, to).catch((error: unknown) => {
    // Any fault can fail the repetition. But the trial refuses a history in which a receipt rejects its own call.
    if (isActorError(error) && error.code === "INVALID_ARGUMENTS") return -1;
    return position;
  });
}
