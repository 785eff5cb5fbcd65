import { describe, expect, it } from "vitest";
import { DistantCluster } from "./support/distant-cluster.js";

async function nodeAt(roundTripMs: number) {
  const world = new DistantCluster(roundTripMs);
  const { cluster } = await world.start();
  await world.clock.advance(15_000);
  world.warnings.length = 0;
  return { world, measured: () => cluster.explain().backend?.roundTripMs ?? NaN };
}

describe("the round trip in explain()", () => {
  it.each([1, 20, 200])("is that of a backend that is %i ms away", async (ms) => {
    const { measured, world } = await nodeAt(ms);
    await using _ = world;
    expect(measured() / ms).toSatisfy((ratio: number) => ratio >= 1 && ratio <= 1.1);
  });

  it("ignores a few slow requests, and follows a backend that has moved", async () => {
    const { measured, world } = await nodeAt(20);
    await using _ = world;
    world.roundTripMs = 300;
    await world.clock.advance(2_000);
    expect(measured()).toBeLessThanOrEqual(22);
    await world.clock.advance(10_000);
    expect(measured()).toBeGreaterThanOrEqual(300);
  });

  it("is absent while the backend has not responded", async () => {
    await using world = new DistantCluster(20);
    world.leases.stall();
    const { cluster } = await world.start();
    await world.clock.advance(15_000);
    expect(cluster.explain().backend).not.toHaveProperty("roundTripMs");
  });
});

describe("the warning of a timeout", () => {
  /** Lets the check of the leases time out, while the reads of the record succeed. */
  async function warningsOfSlowCheck(roundTripMs: number) {
    const { world } = await nodeAt(roundTripMs);
    await using _ = world;
    world.isCheckSilent = true;
    await world.clock.advance(75_000);
    return world.warnings.map(({ distance }) => distance);
  }

  it("names the round trip of a distant backend that responds", async () => {
    expect(await warningsOfSlowCheck(120)).toEqual([expect.stringMatching(/a request takes 1[23]\d ms/)]);
  });

  it("does not name that of a near backend", async () => {
    expect(await warningsOfSlowCheck(20)).toEqual([undefined]);
  });

  it("does not blame the distance of a backend that has fallen silent", async () => {
    const { world } = await nodeAt(120);
    await using _ = world;
    world.leases.stall();
    await world.clock.advance(30_000);
    world.leases.recover();
    await world.clock.advance(30_000);
    expect(world.warnings).not.toEqual([]);
    expect(world.warnings.filter(({ distance }) => distance)).toEqual([]);
  });

  it.each([
    [120, 1],
    [20, 0],
  ])("at the start, with a backend %i ms away, is followed by %i warnings of the distance", async (ms, count) => {
    await using world = new DistantCluster(ms);
    world.leases.stall();
    await world.start();
    await world.clock.advance(8_000);
    expect(world.warnings[0]?.message).toContain("cannot use its backend");
    world.leases.recover();
    await world.clock.advance(60_000);
    expect(world.warnings.filter(({ distance }) => distance)).toHaveLength(count);
  });
});
