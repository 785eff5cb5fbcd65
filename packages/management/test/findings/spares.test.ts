import { once } from "node:events";
import { DistributedActor } from "@rollcall/cluster/actors";
import { workers } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { entitiesOf } from "../../src/findings/entities.js";
import { findAll } from "../../src/findings/find-all.js";
import { spareNotes } from "../../src/findings/spares.js";
import { pictureFrom } from "../support/picture.js";

class Consumer extends DistributedActor {
  async run(signal: AbortSignal): Promise<void> {
    await once(signal, "abort");
  }
}

/** An old node, and a canary with a third of its capacity. */
async function deploy(world: SimulatedCluster, spareMs: number) {
  const start = async (version: string, capacity: number) => {
    const system = await world.start({ configure: ({ node }) => void Object.assign(node, { version }) });
    workers(system).host("consumer", { actor: Consumer, count: 8, capacity, spareMs });
    await world.clock.settle(system.cluster.joined(), 60_000);
    await world.clock.advance(3_000);
    return system;
  };
  const old = await start("1", 3);
  await start("2", 1);
  return () => {
    const report = pictureFrom(world, old);
    return {
      running: report.reports
        .flatMap(entitiesOf)
        .map(({ host }) => host?.workers?.running)
        .sort(),
      notes: [...spareNotes(report).values()],
      findings: findAll(report).filter(({ what }) => what.includes("spare")),
    };
  };
}

it("a spare is named with the end of its wait, until it takes its share", async () => {
  await using world = new SimulatedCluster({ backend: true });
  const look = await deploy(world, 20_000);
  const what = expect.stringContaining("is a spare, and runs no keys of consumer");
  expect(look()).toMatchObject({
    running: [0, 8],
    notes: [expect.stringMatching(/^spare for consumer until .*\d\d:\d\d$/)],
    findings: [{ severity: "notice", what, more: expect.stringMatching(/in 1\d s\.$/) }],
  });
  await world.clock.advance(20_000);
  expect(look()).toEqual({ running: [2, 6], notes: [], findings: [] });
});

it("a canary with spareMs: 0 takes its share at once", async () => {
  await using world = new SimulatedCluster({ backend: true });
  expect((await deploy(world, 0))()).toEqual({ running: [2, 6], notes: [], findings: [] });
});
