import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";

/** What `gracefulShutdown` leaves to the node of a grace period of 5 s, in milliseconds. */
const WITHIN_MS = 2_400;
const KEYS = Array.from({ length: 3_000 }, (_, at) => `key ${at}`);

async function leaveWithin(latencyMs: number, hangs: (key: string) => boolean) {
  await using world = new Simulation();
  const systems = await world.form(3);
  const [leaving, staying] = systems;
  const hung: string[] = [];
  class Counter extends DistributedActor.with("add") {
    readonly #key: string;
    #count = 0;

    constructor(key: string) {
      super();
      this.#key = key;
    }

    add(): number {
      return ++this.#count;
    }

    onActivate(count = 0): void {
      this.#count = count;
    }

    onPassivate(): number | Promise<number> {
      if (hung.length > 0 || !hangs(this.#key)) return this.#count;
      hung.push(this.#key);
      return new Promise(() => {});
    }
  }
  const host = (system: ClusterSystem) => entities(system).host("counter", Counter);
  const [, counters] = [host(leaving), host(staying), host(systems[2])];
  await world.clock.advance(5_000);
  const addAll = () => world.clock.settle(Promise.all(KEYS.map((key) => counters.get(key).add())));
  await addAll();

  world.network.impair({ latencyMs: [latencyMs, latencyMs] });
  const startedAt = world.clock.now();
  const { stopping } = leaving as unknown as { stopping: { leave(withinMs: number): Promise<void> } };
  await world.clock.settle(stopping.leave(WITHIN_MS));
  const tookMs = world.clock.now() - startedAt;
  world.network.repair();
  const counts = await addAll();
  return { tookMs, hung, lost: KEYS.filter((_, at) => counts[at] !== 2) };
}

it("a node with a deadline hands over all states, although the next owners are slow to take them one by one", async () => {
  const { lost, tookMs } = await leaveWithin(100, () => false);
  expect(lost).toEqual([]);
  expect(tookMs).toBeLessThan(WITHIN_MS);
});

it("a hook that hangs until a deadline costs no other key of its shard its state", async () => {
  const { hung, lost, tookMs } = await leaveWithin(1, () => true);
  expect([lost, hung.length]).toEqual([hung, 1]);
  expect(tookMs).toBeLessThan(WITHIN_MS);
});
