import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor, withOptions } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";
import { pair } from "../../support/pair.js";

describe("after the process of an actor has died", () => {
  it("a call that was on the wire may have been handled, and later ones say that they were not", async () => {
    await using world = await pair();
    const { here, remote, simulation, there } = world;
    const messageOf = (call: Promise<unknown>) => call.catch(({ code, message }) => `${code} ${message}`);
    const calls = [messageOf(remote.hold("on the wire"))];
    await simulation.clock.advance(100);
    simulation.kill(there);
    await simulation.clock.advance(100);
    calls.push(messageOf(remote.greet("before it is down")));
    await simulation.clock.advance(100);
    here.cluster.down(there.cluster.self);
    await simulation.clock.advance(100);
    calls.push(messageOf(remote.greet("after it is down")));
    const [sent, ...unsent] = await world.settle(Promise.all(calls));
    expect(sent).toMatch(/^NODE_DOWN .* may have handled/);
    for (const message of unsent) expect(message).toMatch(/^NODE_DOWN .* was not handled/);
  });

  it("the calls to a singleton that were never sent reach the next instance in order", async () => {
    const handled: string[] = [];
    class Journal extends DistributedActor.with("add") {
      async add(text: string): Promise<void> {
        handled.push(text);
        if (text === "on the wire") await new Promise(() => {});
      }
    }
    await using simulation = new Simulation();
    const { clock } = simulation;
    const systems = await simulation.form(3);
    const [owner, caller] = systems;
    const [, hosted] = systems.map(({ singleton }) => singleton.host("journal", Journal));
    const journal = withOptions(hosted as NonNullable<typeof hosted>, { timeoutMs: 60_000 });
    const add = (text: string) => journal.add(text).catch(({ code }) => code);
    await clock.advance(2_000);
    const calls = [add("on the wire")];
    await clock.advance(100);
    simulation.kill(owner);
    const later = Array.from({ length: 20 }, (_, at) => String(at));
    for (const text of later) {
      await clock.advance(50);
      if (text === "15") caller.cluster.down(owner.cluster.self);
      calls.push(add(text));
    }
    expect(await clock.settle(Promise.all(calls))).toEqual(["NODE_DOWN", ...later.map(() => undefined)]);
    expect(handled).toEqual(["on the wire", ...later]);
  });
});

it("a watch that begins while its own node shuts down does not report a living actor", async () => {
  await using world = await pair();
  const runtime = actorsOf(world.here);
  const reasons: string[] = [];
  await world.settle(world.here.shutdown());
  runtime.watch(world.remote, ({ reason }) => reasons.push(reason));
  await world.simulation.clock.advance(100);
  expect(reasons).toEqual([]);
});
