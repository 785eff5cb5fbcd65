import type * as Actors from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import type * as Entities from "@rollcall/entities";
import { numbersTo } from "../../../harness/registries/numbers.ts";
import { type Node, TENANT } from "./node.ts";
import { show } from "./values.ts";

/** Three pages and a tail. */
export const NOTES = numbersTo(200);

export type Wallets = ReturnType<typeof hostWallets>;

/** Hosts entities with lists, receipts, sends and tasks. */
export function hostWallets(node: Node, type: string, options: Pick<Actors.StorageOptions, "receiptLifetimeMs"> = {}) {
  const { DistributedActor, replaceEntry, startTask, withOptions } =
    node.load<typeof Actors>("@rollcall/cluster/actors");
  const { entities } = node.load<typeof Entities>("@rollcall/entities");
  /** The amounts that sends have brought to these wallets, in their order, and the tenants of those sends. */
  const received = { amounts: [] as number[], tenants: new Set<string | null>() };

  class Wallet extends DistributedActor.with(
    ...(["balance", "add", "freeze", "pay", "receive", "order", "earn"] as const),
    ...(["note", "notes", "dropNotes", "replaceNote"] as const),
  ) {
    balance(): number {
      return this.context.storage.get<number>("balance") ?? 0;
    }

    /** @param _reason only changes the hash of the call in its receipt */
    add(amount: number, _reason?: unknown): number {
      if (amount > 0 && this.context.storage.get("isFrozen")) throw new RangeError("the wallet is frozen");
      this.context.storage.set("balance", this.balance() + amount);
      return this.balance();
    }

    /** A frozen wallet takes no money, not even a refund. */
    freeze(isFrozen: boolean): void {
      this.context.storage.set("isFrozen", isFrozen);
    }

    pay(toType: string, to: string, amounts: readonly number[]): void {
      for (const amount of amounts) {
        this.add(-amount);
        this.context.storage.send(this.context.entity<Wallet>(toType, to)).receive(amount);
      }
    }

    receive(amount: number): void {
      this.add(amount);
      received.amounts.push(amount);
      received.tenants.add(TENANT.getStore() ?? null);
    }

    onSendFailed({ args: [amount], error }: Actors.FailedSend<[number]>): void {
      this.add(amount);
      this.note([/the wallet is frozen/.exec(String(error))?.[0] ?? String(error)]);
    }

    /** Costs 1, and ends in one of the ways that a receipt can store. */
    async order(outcome: "small" | "large" | "error"): Promise<unknown> {
      const balance = this.add(-1);
      if (outcome !== "error") return outcome === "small" ? balance : { balance, at: new Date(1e12), notes: NOTES };
      await this.context.storage.flush();
      throw new RangeError(`sold out at ${balance}`);
    }

    /** Adds 100 after ten seconds. */
    earn(): void {
      startTask(this.context.storage, "earn");
    }

    async onTask(): Promise<void> {
      await sleep(this.context.clock, 10_000);
      this.add(100);
    }

    note(notes: readonly unknown[]): void {
      this.context.storage.list("notes").append(...notes);
    }

    async notes(): Promise<unknown> {
      return show(await this.context.storage.list("notes").slice());
    }

    /** @param keep how many stay. Default: the list is deleted */
    dropNotes(keep?: number): void {
      const notes = this.context.storage.list("notes");
      if (keep === undefined) notes.delete();
      else notes.trim(keep);
    }

    replaceNote(position: number, note: string): void {
      replaceEntry(this.context.storage.list("notes"), position, note);
    }
  }

  const wallets = entities(node.system).host(type, { actor: Wallet, store: node.store, ...options });
  return {
    received,
    get: (key: string) => wallets.get(key),
    once: (key: string, idempotencyKey: string) => withOptions(wallets.get(key), { idempotencyKey }),
    /** Lets these wallets send to those of another type, whether a node hosts it or not. */
    knows: (other: string) => void entities(node.system).proxy(other, Wallet),
  };
}
