import type { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor, onLeader, onOldest, type SingletonAllocation } from "../../../src/index.js";

interface Log {
  /** The version of the node of each instance. */
  readonly starts: (string | undefined)[];
  active: number;
  most: number;
}

class Clerk extends DistributedActor.with("where") {
  readonly #log: Log;
  readonly #version: string | undefined;

  constructor(log: Log, version: string | undefined) {
    super();
    this.#log = log;
    this.#version = version;
  }

  onActivate(): void {
    this.#log.starts.push(this.#version);
    this.#log.most = Math.max(this.#log.most, ++this.#log.active);
  }

  onPassivate(): void {
    this.#log.active--;
  }

  where(): string {
    return this.context.id.node.host;
  }
}

function deployment(world: Simulation, allocation?: SingletonAllocation) {
  const log: Log = { starts: [], active: 0, most: 0 };
  const systems: ClusterSystem[] = [];
  const add = async (version: string | undefined, { host = "" } = {}) => {
    const system = await world.start({
      ...(host && { host }),
      configure: ({ node }) => Object.assign(node, { version }),
    });
    if (systems[0] !== undefined) await world.join([system], systems[0]);
    systems.push(system);
    system.singleton.host("clerk", { actor: Clerk, ...(allocation && { allocation }) }, log, version);
    await world.clock.advance(3_000);
    return system;
  };
  const stop = async (system: ClusterSystem) => {
    systems.splice(systems.indexOf(system), 1);
    await world.clock.settle(system.shutdown());
    await world.clock.advance(3_000);
  };
  return { add, log, stop, systems };
}

describe("a singleton", () => {
  it.each([
    ["the default allocation", undefined],
    ["onOldest()", onOldest()],
  ])("with %s moves once in a rolling update, and once in the update back", async (_, allocation) => {
    await using world = new Simulation();
    const { add, log, stop, systems } = deployment(world, allocation);
    for (let count = 0; count < 4; count++) await add("1.0.0");
    // Each new node has the lowest address so far.
    let last = 200;
    for (const version of ["1.1.0", "1.0.0"]) {
      for (const old of [...systems]) {
        await add(version, { host: `10.0.0.${last--}` });
        await stop(old);
      }
    }
    expect(log).toEqual({ starts: ["1.0.0", "1.1.0", "1.0.0"], active: 1, most: 1 });
  });

  it("returns to the earlier version with the first node of a rollback, and stays there", async () => {
    await using world = new Simulation();
    const { add, log, stop } = deployment(world);
    const first = await add("1");
    await add("1");
    const bad = await add("2");
    await stop(first);
    await add("1");
    expect(log.starts).toEqual(["1", "2", "1"]);
    await stop(bad);
    expect(log).toEqual({ starts: ["1", "2", "1"], active: 1, most: 1 });
  });

  it.each([
    ["it has onLeader()", onLeader(), "1"],
    ["a host has no version", undefined, undefined],
  ])("stays on the leader if %s", async (_, allocation, version) => {
    await using world = new Simulation();
    const { add, log } = deployment(world, allocation);
    await add("1");
    await add(version);
    await add("2");
    expect(log.starts).toEqual(["1"]);
  });
});
