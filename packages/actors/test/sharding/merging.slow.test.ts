import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";

/** Notes when it starts on a node while a member of that node runs the same key. */
class Page extends DistributedActor.with("read") {
  static readonly running = new Map<string, Set<ClusterSystem>>();
  static readonly twice: string[] = [];
  readonly #stopped: () => Promise<void>;

  /** @param stopMs how long it takes to stop */
  constructor(key: string, system: ClusterSystem, clock: Clock, stopMs: number) {
    super();
    const on = Page.running.get(key) ?? new Set();
    for (const other of on) {
      const isMember = (one: ClusterSystem, two: ClusterSystem) => one.cluster.membership.get(two.cluster.self.id);
      if (isMember(system, other) && isMember(other, system)) Page.twice.push(key);
    }
    Page.running.set(key, on.add(system));
    this.#stopped = async () => {
      await sleep(clock, stopMs);
      on.delete(system);
    };
  }

  read(): void {}

  override onStop(): Promise<void> {
    return this.#stopped();
  }
}

describe("two clusters that merge", () => {
  it.each([
    ["at once", 0],
    ["slowly", 5],
  ])(
    "start no key that runs on the other side, and end with one owner for each, if keys stop %s",
    async (_, stopMs) => {
      await using simulation = new Simulation();
      const systems = await simulation.startMany(4);
      const [a, b, c, d] = systems;
      await simulation.join([b], a);
      await simulation.join([d], c);
      await simulation.united([a, b]);
      await simulation.united([c, d]);
      const pages = systems.map((system) =>
        entities(system).host("page", { actor: Page, idleMs: 20 }, system, simulation.clock, stopMs),
      );
      await simulation.clock.advance(1_000);
      let made = 0;
      const failures: unknown[] = [];
      const call = () => {
        for (const refs of pages) {
          refs
            .get(`${made++ % 499}`)
            .read()
            .catch((error) => failures.push(error));
        }
        timer = simulation.clock.schedule(0.2, call);
      };
      let timer = simulation.clock.schedule(0, call);
      await simulation.clock.advance(100);
      expect(Page.twice).toEqual([]);
      await simulation.join([a], c);
      await simulation.united(systems);
      await simulation.clock.advance(500);
      timer.cancel();
      await simulation.clock.advance(6_000);
      expect(Page.twice).toEqual([]);
      expect(failures).toEqual([]);
      expect(new Set(pages.map((refs) => refs.ownerOf("1"))).size).toBe(1);
    },
  );
});
