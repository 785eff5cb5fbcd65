/** Prints why `host` refuses a stored class with a changing field. A bundle has to contain the parser for that. */
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";

class Wallet extends DistributedActor.with("pay") {
  #cents = 1_000;

  pay(cents: number): void {
    this.#cents -= cents;
    this.context.storage.set("cents", this.#cents);
  }
}

export async function refusal(): Promise<string> {
  await using world = new SimulatedCluster({ backend: true });
  const system = await world.start();
  return await Promise.try(() => entities(system).host("wallet", { actor: Wallet, store: true })).then(
    () => "hosted",
    String,
  );
}
