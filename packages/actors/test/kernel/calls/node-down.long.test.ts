import type { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { errorOf } from "../../../../membership/test/support/error-of.js";
import { seeds } from "../../../../membership/test/support/seeds.js";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { type ActorTermination, DistributedActor } from "../../../src/index.js";
import { Greeter } from "../../support/greeter.js";
import { pair } from "../../support/pair.js";

describe("a node with actors that goes down", () => {
  it("calls in flight to a node that goes down fail at once, and so do later ones", async () => {
    await using simulation = new Simulation({
      configure: (settings) => {
        settings.actors.callTimeoutMs = 60_000;
      },
    });
    const [a, b, c] = await simulation.form(3);
    const remote = b.resolve(Greeter, String(c.spawn(Greeter)));
    const call = errorOf(remote.hold("me"));
    await simulation.clock.advance(50);
    simulation.kill(c);
    const error = await simulation.clock.settle(call);
    expect(error).toMatchObject({ code: "NODE_DOWN", method: "hold", actor: String(remote) });
    expect(b.cluster.membership.get(c.cluster.self.id)?.status ?? "removed").not.toBe("up");
    const before = simulation.clock.now();
    expect(await simulation.clock.settle(errorOf(remote.greet("me")))).toMatchObject({ code: "NODE_DOWN" });
    expect(simulation.clock.now()).toBe(before);
    await simulation.united([a, b]);
    expect(await simulation.clock.settle(errorOf(remote.greet("me")))).toMatchObject({ code: "NODE_DOWN" });
  });

  it("references to a node do not work with its next incarnation at the same address", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const remote = a.resolve(Greeter, String(b.spawn({ actor: Greeter, name: "greeter" })));
    const again = await simulation.restart(b);
    again.spawn({ actor: Greeter, name: "greeter" });
    await simulation.join([again], a);
    await simulation.united([a, again]);
    expect(await simulation.clock.settle(errorOf(remote.greet("me")))).toMatchObject({ code: "NODE_DOWN" });
  });

  it("calls to an unknown node fail, and watches on it fire, after the time limit", async () => {
    await using simulation = new Simulation();
    const [a] = await simulation.startMany(1);
    const remote = a.resolve(Greeter, "simulated@10.0.9.9:7337#0123456789abcdef/greeter");
    expect(await simulation.clock.settle(errorOf(remote.greet("me")))).toMatchObject({ code: "NODE_DOWN" });
    const reported: ActorTermination[] = [];
    a.watchTermination(remote, (termination) => reported.push(termination));
    await simulation.clock.advance(6_000);
    expect(reported).toMatchObject([{ reason: "node-down" }]);
  });
});

describe("broken connections", () => {
  it("calls in flight get their answers over the next connection", async () => {
    await using world = await pair();
    const call = world.remote.hold("me");
    await world.simulation.clock.advance(50);
    world.simulation.network.breakConnections("10.0.0.1", "10.0.0.2");
    await world.simulation.clock.advance(50);
    world.actor.release();
    expect(await world.settle(call)).toBe("me");
  });

  it("every call is handled once, in order, and answered, for up to 100 seeds of breaking connections", async () => {
    for (const seed of seeds(100, 0)) {
      await using simulation = new Simulation({ seed, latencyMs: [0.2, 3] });
      const [a, b] = await simulation.form(2);
      const handled: unknown[] = [];
      class Counted extends Greeter {
        override echo(value: unknown): unknown {
          handled.push(value);
          return super.echo(value);
        }
      }
      const remote = b.resolve(Greeter, String(a.spawn(Counted)));
      const outcomes: unknown[] = [];
      for (let call = 0; call < 60; call++) {
        // Each object has its own shape, so that frames depend on earlier ones.
        const value = { [`key${call % 7}`]: call, shared: { of: `call ${call}` } };
        remote.echo(value).then(
          (echoed) =>
            outcomes.push(
              JSON.stringify(echoed) === JSON.stringify(value) || `seed ${seed}: ${JSON.stringify(echoed)}`,
            ),
          (error) => outcomes.push(error),
        );
        await simulation.clock.advance(simulation.random() * 2);
        if (simulation.random() < 0.1) simulation.network.breakConnections("10.0.0.1", "10.0.0.2");
      }
      await simulation.clock.advance(4_000);
      expect(outcomes, `seed ${seed}`).toEqual(Array.from({ length: 60 }, () => true));
      expect(handled.map((value) => (value as { shared: { of: string } }).shared.of)).toEqual(
        Array.from({ length: 60 }, (_, call) => `call ${call}`),
      );
    }
  });
});

describe("a connection that a firewall has silently dropped", () => {
  it.each([2, 12])("a call between two of %d nodes is answered soon although the connection is dead", async (size) => {
    await using simulation = new Simulation();
    const [a, b] = (await simulation.form(size)) as [ClusterSystem, ClusterSystem];
    const remote = b.resolve(Greeter, String(a.spawn(Greeter)));
    expect(await simulation.clock.settle(remote.greet("before"))).toBe("Hello, before");
    simulation.network.swallow("10.0.0.1", "10.0.0.2");
    simulation.network.swallow("10.0.0.2", "10.0.0.1");
    const before = simulation.clock.now();
    expect(await simulation.clock.settle(remote.greet("after"))).toBe("Hello, after");
    expect(simulation.clock.now() - before).toBeLessThan(3_000);
    // The old connection takes time to close.
    await simulation.clock.advance(1_000);
  });
});

describe("graceful shutdown with actors", () => {
  it("a leaving node finishes current and waiting calls, and refuses new ones", async () => {
    await using world = await pair();
    const held = world.remote.hold("first");
    const waiting = world.remote.greet("second");
    await world.simulation.clock.advance(50);
    const leaving = world.there.shutdown();
    await world.simulation.clock.advance(300);
    const late = errorOf(world.remote.greet("late"));
    await world.simulation.clock.advance(50);
    world.actor.release();
    expect(await world.settle(Promise.all([held, waiting]))).toEqual(["first", "Hello, second"]);
    expect(await late).toMatchObject({ code: "SHUT_DOWN" });
    await world.settle(leaving);
    expect(await world.failure(world.remote.greet("too late"))).toMatchObject({ code: "NODE_DOWN" });
  });

  it("a leaving node stops waiting after a time limit, and the remaining calls fail with a code", async () => {
    await using world = await pair();
    const held = errorOf(world.remote.hold("first"));
    await world.simulation.clock.advance(50);
    await world.settle(world.there.shutdown());
    expect(await held).toMatchObject({ code: expect.stringMatching(/^(NODE_DOWN|SHUT_DOWN|TIMED_OUT)$/) });
  });

  it("a leaving node stops its actors and waits for onStop", async () => {
    const stopped: string[] = [];
    class Careful extends DistributedActor.with("work") {
      work(): void {}
      protected override async onStop(): Promise<void> {
        await Promise.resolve();
        stopped.push(this.context.id.name);
      }
    }
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    a.spawn({ actor: Careful, name: "one" });
    a.spawn({ actor: Careful, name: "other" });
    await simulation.clock.settle(a.shutdown());
    expect(stopped.sort()).toEqual(["one", "other"]);
    await simulation.united([b]);
  });

  it("a node that has left fails its own calls in flight, and accepts no more", async () => {
    await using world = await pair();
    const call = errorOf(world.remote.hold("me"));
    await world.simulation.clock.advance(50);
    await world.settle(world.here.shutdown());
    expect(await call).toMatchObject({ code: "SHUT_DOWN" });
    expect(await world.failure(world.remote.greet("me"))).toMatchObject({ code: "SHUT_DOWN" });
    expect(() => world.here.spawn(Greeter)).toThrow(expect.objectContaining({ code: "SHUT_DOWN" }));
  });
});
