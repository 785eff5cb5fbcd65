import type { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { errorOf } from "../../../membership/test/support/error-of.js";
import { Simulation } from "../../../testkit/test/support/simulation.js";

describe("the shutdown of a system", () => {
  it("a system shuts down at the end of its scope", async () => {
    await using world = new Simulation();
    // Modules that load with the first system take real time, which virtual time does not include.
    await world.start();
    let leaving: ClusterSystem | undefined;
    const scope = async () => {
      await using system = await world.start();
      leaving = system;
    };
    await world.clock.settle(scope());
    expect(leaving?.cluster.explain().status).toBe("stopped");
  });

  it("a system shuts down once, however often shutdown() is called", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    const [first, second] = [a.shutdown(), a.cluster.leave()];
    await world.clock.settle(Promise.all([first, second, a.shutdown(), a[Symbol.asyncDispose]()]));
    await expect(a.terminated).resolves.toEqual({ reason: "left" });
    await world.clock.settle(a.shutdown());
    expect(a.cluster.explain()).toMatchObject({ status: "stopped", situation: { code: "STOPPED" } });
    await world.united([b]);
  });

  it("a system can shut down at any moment while it joins, and leaves no timer, for 50 moments", async () => {
    for (let moment = 0; moment < 50; moment++) {
      // The simulation checks that nothing is left.
      await using world = new Simulation({ seed: moment, latencyMs: [0.5, 2] });
      const [a, b] = await world.form(2);
      const [c] = await world.startMany(1);
      const joining = errorOf(c.cluster.join(a.cluster.self.address));
      await world.clock.advance(moment / 3);
      await world.clock.settle(c.shutdown());
      const error = await joining;
      if (error !== undefined) expect(error).toMatchObject({ code: "STOPPED" });
      await world.united([a, b]);
    }
  });

  it("a shutdown takes no longer than its steps may if the only peer does not answer", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    world.network.cut([a.cluster.self.host], [b.cluster.self.host]);
    const begun = world.clock.now();
    await world.clock.settle(b.shutdown());
    expect(world.clock.now() - begun).toBeLessThanOrEqual(4_100);
    world.network.heal();
  });

  it("all nodes of a cluster can shut down quickly at the same time", async () => {
    await using world = new Simulation();
    const systems = await world.form(5);
    const begun = world.clock.now();
    await world.clock.settle(Promise.all(systems.map((system) => system.shutdown())));
    expect(world.clock.now() - begun).toBeLessThan(5_000);
  });

  it("a shutdown releases the address for the next system", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    await world.clock.settle(b.shutdown());
    const again = await world.start({ host: b.cluster.self.host });
    await world.join([again], a);
    await world.united([a, again]);
  });

  it("requests after a shutdown are refused", async () => {
    await using world = new Simulation();
    const [a] = await world.form(2);
    await world.clock.settle(a.shutdown());
    await expect(a.cluster.join("10.0.0.2:7337")).rejects.toMatchObject({ code: "STOPPED" });
    await expect(a.cluster.waitFor({ atLeast: 5 })).rejects.toMatchObject({ code: "SHUT_DOWN" });
  });
});
