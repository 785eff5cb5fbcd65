import { type ClusterSettings, type ClusterSystem, leaseMajority, quietLogger } from "@rollcall/cluster";
import { Server } from "socket.io";
import { describe, expect, it } from "vitest";
import { formed, unplug, worldWith } from "../../cluster/test/sides/support.js";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { type RollcallAdapter, rollcallAdapter } from "../src/index.js";

describe.each(["a backend", "a lease"])("with %s", (arbiter) => {
  async function servers() {
    const warnings: object[] = [];
    const configure = (settings: ClusterSettings) => {
      settings.logger = {
        ...quietLogger,
        warn: (details, message) => void (message?.includes("Socket.IO") && warnings.push(details)),
      };
    };
    const world =
      arbiter === "a backend"
        ? new Simulation({ backend: true, configure })
        : worldWith(leaseMajority(), { configure });
    const systems = await formed(world, 3);
    const all = systems.map((system) => new Server({ adapter: rollcallAdapter(system) }));
    for (const [at, io] of all.entries()) io.on("number", (respond: (at: number) => void) => respond(at));
    await world.clock.advance(1_000);
    const dispose = () => world[Symbol.asyncDispose]();
    return { world, warnings, io: all[0] as Server, last: systems[2] as ClusterSystem, [Symbol.asyncDispose]: dispose };
  }

  it("requests resolve with the other responses when a machine dies under them", async () => {
    await using scene = await servers();
    const { io, last, world } = scene;
    unplug(world, last);
    const requests = Promise.all([
      io.fetchSockets(),
      io.serverSideEmitWithAck("number"),
      io.timeout(5_000).emitWithAck("number"),
      (io.of("/").adapter as RollcallAdapter).allRooms(),
    ]);
    expect(await world.clock.settle(requests, 4_999)).toEqual([[], [1], [], new Set()]);
    await world.clock.until(
      () => world.running.every(({ cluster }) => cluster.membership.get(last.cluster.self.id) === undefined),
      60_000,
      "the removal",
    );
  });

  it("a request waits for a server that stalls for a part of its timeout", async () => {
    await using scene = await servers();
    scene.world.pause(scene.last, 3_500);
    expect(await scene.world.clock.settle(scene.io.serverSideEmitWithAck("number"))).toEqual([1, 2]);
  });

  it("requests that end without a stalled server give one warning, which names it", async () => {
    await using scene = await servers();
    const { io, last, warnings, world } = scene;
    world.pause(last, 5_500);
    const requests = Promise.all([io.fetchSockets(), io.serverSideEmitWithAck("number")]);
    expect(await world.clock.settle(requests)).toEqual([[], [1]]);
    expect(warnings).toMatchObject([{ server: last.cluster.self.id }]);
  });

  it("a request times out if a healthy server does not respond", async () => {
    await using scene = await servers();
    const request = scene.io.serverSideEmitWithAck("unknown");
    await expect(scene.world.clock.settle(request)).rejects.toMatchObject({ code: "TIMED_OUT" });
  });
});
