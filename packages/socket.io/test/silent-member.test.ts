import { type ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { Server } from "socket.io";
import { describe, expect, it } from "vitest";
import { formed, unplug, worldWith } from "../../cluster/test/sides/support.js";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { type RollcallAdapter, rollcallAdapter } from "../src/index.js";

describe.each(["a backend", "a lease"])("with %s", (arbiter) => {
  async function servers() {
    const world = arbiter === "a backend" ? new Simulation({ backend: true }) : worldWith(leaseMajority());
    const systems = await formed(world, 3);
    const all = systems.map((system) => new Server({ adapter: rollcallAdapter(system) }));
    for (const [at, io] of all.entries()) io.on("number", (respond: (at: number) => void) => respond(at));
    await world.clock.advance(1_000);
    const dispose = () => world[Symbol.asyncDispose]();
    return { world, io: all[0] as Server, last: systems[2] as ClusterSystem, [Symbol.asyncDispose]: dispose };
  }

  it("requests fail while a machine that has died is a member, and resolve without it afterwards", async () => {
    await using scene = await servers();
    const { io, last, world } = scene;
    unplug(world, last);
    const ask = () =>
      Promise.allSettled([
        io.fetchSockets(),
        io.serverSideEmitWithAck("number"),
        (io.of("/").adapter as RollcallAdapter).allRooms(),
      ]);
    expect(await world.clock.settle(ask())).toMatchObject(Array(3).fill({ reason: { code: "TIMED_OUT" } }));
    await world.clock.until(
      () => world.running.every(({ cluster }) => cluster.membership.get(last.cluster.self.id) === undefined),
      60_000,
      "the removal",
    );
    expect(await world.clock.settle(ask())).toMatchObject([{ value: [] }, { value: [1] }, { value: new Set() }]);
  });

  it("a request waits for a server that stalls for a part of its timeout", async () => {
    await using scene = await servers();
    scene.world.pause(scene.last, 3_500);
    expect(await scene.world.clock.settle(scene.io.serverSideEmitWithAck("number"))).toEqual([1, 2]);
  });

  it("requests fail if a server stalls for their whole timeout, and do not leave its clients out", async () => {
    await using scene = await servers();
    const { io, last, world } = scene;
    world.pause(last, 5_500);
    const requests = Promise.allSettled([io.fetchSockets(), io.serverSideEmitWithAck("number")]);
    expect(await world.clock.settle(requests)).toMatchObject(Array(2).fill({ reason: { code: "TIMED_OUT" } }));
  });

  it("a request times out if a healthy server does not respond", async () => {
    await using scene = await servers();
    const request = scene.io.serverSideEmitWithAck("unknown");
    await expect(scene.world.clock.settle(request)).rejects.toMatchObject({ code: "TIMED_OUT" });
  });
});
