import { MixedWorld } from "./mixed-world.ts";
import { type Packages, TODAY } from "./released-packages.ts";
import { hostWallets, type WalletNode } from "./wallets.ts";

/** Nodes of several releases, whose wallets are in one simulated store. */
export class WalletWorld extends MixedWorld {
  readonly clock = this.simulated.clock;
  #nodes = 0;

  /** Begins with two members that host no wallets, so that the cluster outlasts all hosts. */
  static async create(): Promise<WalletWorld> {
    const world = new WalletWorld(1, "timeoutDowning");
    for (const host of ["10.0.0.1", "10.0.0.2"]) await world.start(TODAY, host);
    return world;
  }

  async add(packages: Packages, type?: string): Promise<WalletNode> {
    const host = `10.0.1.${++this.#nodes}`;
    const system = await this.start(packages, host);
    const node = hostWallets(packages, system, this.simulated.store.connect(this.clockOf(system), host), type);
    await this.clock.advance(15_000);
    return node;
  }

  async replace({ system }: WalletNode, packages: Packages, type?: string): Promise<WalletNode> {
    await this.clock.settle(system.shutdown());
    return await this.add(packages, type);
  }

  failureOf(call: Promise<unknown>): Promise<unknown> {
    return this.clock.settle(call.catch((error: unknown) => error));
  }
}
