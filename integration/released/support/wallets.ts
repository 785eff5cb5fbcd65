import type { ClusterSystem } from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type { Store } from "@rollcall/core/store";
import type * as Entities from "@rollcall/entities";
import { load } from "./mixed-world.ts";
import type { Packages } from "./released-packages.ts";

/** Hosts wallets with the packages of a release. `note`, `notes` and `pay` need lists and sends. */
export function hostWallets(packages: Packages, system: ClusterSystem, store: Store | true, type = "wallet") {
  const { DistributedActor } = load<typeof Actors>(packages, "@rollcall/cluster/actors");
  const { entities } = load<typeof Entities>(packages, "@rollcall/entities");

  class Wallet extends DistributedActor.with("add", "keep", "note", "notes", "pay") {
    add(amount: number): number {
      const balance = (this.context.storage.get<number>("balance") ?? 0) + amount;
      if (amount !== 0) this.context.storage.set("balance", balance);
      return balance;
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

    pay(to: string, amount: number, toType = type): void {
      this.add(-amount);
      this.context.storage.send(this.context.entity<Wallet>(toType, to)).add(amount);
    }

    onAlarm(name: string): void {
      this.context.storage.delete(name);
    }
  }
  const wallets = entities(system).host(type, { actor: Wallet, store });
  return { system, wallets, proxy: (other: string) => entities(system).proxy(other, Wallet) };
}
