import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { isBusy } from "../sides/owners-program.ts";
import { isUp, type SupervisedWorld } from "../sides/supervised-world.ts";

export const KEYS = Array.from({ length: 24 }, (_, key) => `k${key}`);

class Counter extends DistributedActor.with("add") {
  add(): void {
    const { storage } = this.context;
    storage.set("count", (storage.get<number>("count") ?? 0) + 1);
  }
}

const host = (system: ClusterSystem) => entities(system).host("counter", { actor: Counter, store: true });

/** Stored entities and a stored job, which show how long a fault is felt. */
export class KeysProgram {
  /** Called when the job of each second runs on the same node as before, with the time between the two runs. */
  onRun: (system: ClusterSystem, gapMs: number) => void = () => {};
  #lastRun: { readonly system: ClusterSystem; readonly at: number } | undefined;
  readonly #world: SupervisedWorld;
  readonly #counters = new Map<ClusterSystem, ReturnType<typeof host>>();

  constructor(world: SupervisedWorld) {
    this.#world = world;
  }

  start(system: ClusterSystem, number: number): void {
    if (!isBusy(number, this.#world.plan.size)) return;
    this.#counters.set(system, host(system));
    const run = () => {
      if (this.#lastRun?.system === system) this.onRun(system, this.#world.now - this.#lastRun.at);
      this.#lastRun = { system, at: this.#world.now };
    };
    schedule(system, "stored", "* * * * * *", run, { store: true });
  }

  /** Those of the nodes that are up, and have the program. */
  callers(among: readonly ClusterSystem[]): ClusterSystem[] {
    return among.filter(
      (system) => this.#counters.has(system) && this.#world.cluster.isRunning(system) && isUp(system),
    );
  }

  ownerOf(caller: ClusterSystem, key: string): string | undefined {
    return this.#counters.get(caller)?.ownerOf(key);
  }

  /** @returns the message of the error, if the call has failed */
  async write(caller: ClusterSystem, key: string): Promise<string | undefined> {
    await new Promise<void>((resolve) => this.#world.cluster.clockOf(caller).whenRunning(resolve));
    try {
      await this.#counters.get(caller)?.get(key).add();
      return undefined;
    } catch (error) {
      return (error as Error).message;
    }
  }
}
