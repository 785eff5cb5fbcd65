import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { type EntityRefs, entities } from "@rollcall/entities";
import { expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";

const KEYS = Array.from({ length: 60 }, (_, at) => `k${at}`);

/** Loads and writes as the page on fencing says. */
class Account extends DistributedActor.with("pay") {
  readonly #key: string;
  readonly #fences: Map<string, number>;

  constructor(key: string, fences: Map<string, number>) {
    super();
    this.#key = key;
    this.#fences = fences;
  }

  onActivate(): void {
    if ((this.#fences.get(this.#key) ?? 0) > this.context.fence) throw new Error("it has a newer owner");
    this.#fences.set(this.#key, this.context.fence);
  }

  pay(): boolean {
    const isWritten = this.#fences.get(this.#key) === this.context.fence;
    if (!isWritten) void this.context.stop();
    return isWritten;
  }
}

function bank(world: Simulation, idleMs = 600_000) {
  const fences = new Map<string, number>();
  return {
    host: (system: ClusterSystem) => entities(system).host("account", { actor: Account, idleMs }, fences),
    /** @returns the number of keys whose write is refused, or whose call fails */
    async refusedAt(accounts: EntityRefs<Account>): Promise<number> {
      const calls = KEYS.map((key) =>
        accounts
          .get(key)
          .pay()
          .catch(() => false),
      );
      return (await world.clock.settle(Promise.all(calls))).filter((isWritten) => !isWritten).length;
    },
  };
}

it.each([
  ["run are refused once", 600_000, true],
  ["were idle are not refused", 1_000, false],
])("after a partition in which both sides wrote, entities that %s", async (_, idleMs, isRefusedOnce) => {
  await using world = new Simulation({ leases: true });
  const { host, refusedAt } = bank(world, idleMs);
  const [a, b, c] = await world.form(3);
  const [ofA, , ofC] = [host(a), host(b), host(c)];
  await world.clock.advance(2_000);
  expect(await refusedAt(ofA)).toBe(0);
  world.network.partition(["10.0.0.1", "10.0.0.2"], ["10.0.0.3"]);
  await world.clock.advance(20_000);
  expect(await refusedAt(ofC)).toBe(0);
  // The other side ends without a word.
  world.kill(c);
  expect((await refusedAt(ofA)) > 0).toBe(isRefusedOnce);
  expect(await refusedAt(ofA)).toBe(0);
});

it("all nodes can be replaced while the registry is away, and every new owner has a higher fence", async () => {
  await using world = new Simulation({ leases: true });
  const { host, refusedAt } = bank(world);
  const systems: ClusterSystem[] = await world.form(2);
  for (const system of systems) host(system);
  await world.clock.advance(2_000);
  world.leases.stall();
  for (let round = 0; round < 4; round++) {
    const system = await world.start();
    await world.join([system], systems[0] as ClusterSystem);
    const accounts = host(system);
    await world.clock.advance(500);
    expect(await refusedAt(accounts)).toBe(0);
    systems.push(system);
    await world.clock.settle((systems.shift() as ClusterSystem).shutdown());
    expect(await refusedAt(accounts)).toBe(0);
  }
  world.leases.recover();
  await world.clock.advance(10_000);
});
