import { type ClusterSystem, quietLogger } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { ManagedCluster } from "../support/world.js";

async function restartEach(world: ManagedCluster, isClean: boolean): Promise<ClusterSystem> {
  for (const system of [...world.running]) {
    if (isClean) await world.clock.settle(system.shutdown());
    world.manage([await world.clock.settle(world.restart(system))]);
    await world.clock.advance(30_000);
  }
  return world.running[0] as ClusterSystem;
}

/** Leaves out the event loop, which is the real one of this process, and so is slow on a busy machine. */
const crashes = async (world: ManagedCluster, system: ClusterSystem) =>
  (await world.findings(system))
    .filter(({ code }) => code !== "EVENT_LOOP_SLOW")
    .filter(({ code, severity }) => code === "RECENT_CRASHES" || severity !== "notice");

describe.each([
  [1, true],
  [2, true],
  [3, true],
  [2, false],
  [3, false],
])("a cluster of %i (backend: %s)", (size, backend) => {
  it("shows each crash as a notice for an hour, although all nodes have restarted in place", async () => {
    await using world = new ManagedCluster({ backend });
    world.manage(await world.form(size));
    const asked = await restartEach(world, false);
    await world.clock.advance(3_400_000);
    expect(await crashes(world, asked)).toMatchObject([
      { severity: "notice", what: expect.stringMatching(`^${size} member`) },
    ]);
    expect((await world.ask(asked, "/ready")).report.ready).toBe(true);
    await world.clock.advance(200_000);
    expect(await crashes(world, asked)).toEqual([]);
  });

  it("takes neither a rolling restart nor a stop of all nodes for a crash", async () => {
    await using world = new ManagedCluster({ backend });
    world.manage(await world.form(size));
    expect(await crashes(world, await restartEach(world, true))).toEqual([]);
    await world.clock.settle(Promise.all(world.running.map((system) => system.shutdown())));
    const next = await world.form(size);
    world.manage(next);
    expect(await crashes(world, next[0])).toEqual([]);
  });
});

describe.each([true, false])("each other member (backend: %s)", (backend) => {
  it.each(["kill", "powerOff", "restart"] as const)(
    "warns once of a member after %s, and not of one that leaves",
    async (end) => {
      await using world = new ManagedCluster({ backend });
      const [lost, leaving] = await world.form(2);
      const logged: unknown[] = [];
      const warn = (details: object, message: string) =>
        void (message.startsWith("lost a member") && logged.push(details));
      for (let node = 0; node < 6; node++)
        await world.start({ configure: (settings) => Object.assign(settings, { logger: { ...quietLogger, warn } }) });
      await world.clock.advance(10_000);
      await world.clock.settle(leaving.shutdown());
      await world[end](lost);
      await world.clock.advance(60_000);
      expect(logged).toEqual(Array(6).fill({ node: String(lost.cluster.self) }));
    },
  );
});
