import type { ClusterSystem } from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type { Store } from "@rollcall/core/store";
import type * as Entities from "@rollcall/entities";
import { numbersTo } from "../../harness/registries/numbers.ts";
import { load } from "./mixed-world.ts";
import type { Packages } from "./released-packages.ts";

/** Three pages and a tail. */
export const NOTES = numbersTo(200).map((number) => `note ${number}`);

export type WalletNode = ReturnType<typeof hostWallets>;

/** Hosts wallets with the packages of a release. */
export function hostWallets(packages: Packages, system: ClusterSystem, store: Store | true, type = "wallet") {
  const { DistributedActor, followList, replaceEntry, startTask, withOptions } = load<typeof Actors>(
    packages,
    "@rollcall/cluster/actors",
  );
  const { entities } = load<typeof Entities>(packages, "@rollcall/entities");

  class Wallet extends DistributedActor.with(
    "add",
    "freeze",
    "keep",
    "note",
    "notes",
    "blankNote",
    "order",
    "pay",
    "earn",
    "follow",
  ) {
    add(amount: number): number {
      if (amount > 0 && this.context.storage.get("isFrozen")) throw new RangeError("the wallet is frozen");
      const balance = (this.context.storage.get<number>("balance") ?? 0) + amount;
      if (amount !== 0) this.context.storage.set("balance", balance);
      return balance;
    }

    /** A frozen wallet takes no money, not even a refund. */
    freeze(isFrozen: boolean): void {
      this.context.storage.set("isFrozen", isFrozen);
    }

    keep(value: unknown, until: number): void {
      this.context.storage.set("kept", value);
      this.context.storage.setAlarm("kept", until);
    }

    /** Costs 1. */
    note(notes: readonly string[]): void {
      this.add(-1);
      this.context.storage.list("notes").append(...notes);
    }

    notes(): Promise<unknown[]> {
      return this.context.storage.list("notes").slice();
    }

    blankNote(position: number): void {
      replaceEntry(this.context.storage.list("notes"), position, "");
    }

    /** Costs 1, and ends in one of the ways that a receipt can store. */
    async order(outcome: "small" | "large" | "error"): Promise<unknown> {
      const balance = this.add(-1);
      if (outcome !== "error") return outcome === "small" ? balance : { balance, at: new Date(1e12), notes: NOTES };
      await this.context.storage.flush();
      throw new RangeError(`sold out at ${balance}`);
    }

    pay(to: string, amount: number, toType = type): void {
      this.add(-amount);
      this.context.storage.send(this.context.entity<Wallet>(toType, to)).add(amount);
    }

    async *follow() {
      yield* followList(this.context.storage.list("notes"));
    }

    /** Adds 100 after ten seconds. */
    earn(): void {
      startTask(this.context.storage, "earn");
    }

    async onTask(): Promise<void> {
      await new Promise<void>((resolve) => this.context.clock.schedule(10_000, resolve));
      this.add(100);
    }

    onSendFailed({ args: [amount], error }: Actors.FailedSend<[number]>): void {
      this.add(amount);
      this.context.storage.list("notes").append(String(error));
    }

    onAlarm(name: string): void {
      this.context.storage.delete(name);
    }
  }
  const wallets = entities(system).host(type, { actor: Wallet, store });
  // A thousand of these calls to one key must not depend on the speed of the machine.
  const once = (key: string, idempotencyKey: string) =>
    withOptions(wallets.get(key), { idempotencyKey, timeoutMs: 60_000 });
  return { system, wallets, once, proxy: (other: string) => entities(system).proxy(other, Wallet) };
}
