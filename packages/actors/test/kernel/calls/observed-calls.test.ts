import { describe, expect, it } from "vitest";
import { type CallObserver, DistributedActor, withOptions } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";
import { pair } from "../../support/pair.js";

/** Writes down the calls that it is told of. */
function observer() {
  const ended: unknown[] = [];
  const calls: CallObserver = {
    now: () => 7,
    method: (actorClass, method) => ({
      ended: (startedAt, code) => ended.push([actorClass, method, startedAt, code]),
    }),
  };
  return { calls, ended };
}

describe("explain() for actors", () => {
  it("counts the actors and waiting calls of each class", async () => {
    await using world = await pair();
    class Clerk extends DistributedActor.with("act") {
      act(): void {}
    }
    const clerks = [world.there.spawn(Clerk), world.there.spawn(Clerk)];
    const held = world.remote.hold("first");
    const waiting = [world.remote.greet("1"), world.remote.greet("2")];
    await world.simulation.clock.advance(100);
    const classes = () => world.there.cluster.explain().actors?.classes;
    expect(classes()).toEqual([
      { actorClass: "Observed", actors: 1, waitingCalls: 2 },
      { actorClass: "Clerk", actors: 2, waitingCalls: 0 },
    ]);
    world.actor.release();
    await world.settle(Promise.all([held, ...waiting, ...clerks.map((clerk) => world.there.stopActor(clerk))]));
    expect(classes()).toEqual([{ actorClass: "Observed", actors: 1, waitingCalls: 0 }]);
  });

  it("counts no waiting calls of actors that have stopped", async () => {
    await using world = await pair();
    const held = world.remote.hold("first");
    const waiting = world.failure(world.remote.greet("1"));
    await world.simulation.clock.advance(100);
    const stopped = world.there.stopActor(world.local);
    const second = world.there.spawn({
      actor: class Observed extends DistributedActor.with("act") {
        act(): void {}
      },
    });
    expect(await waiting).toMatchObject({ code: "ACTOR_STOPPED" });
    world.actor.release();
    await world.settle(Promise.all([held, stopped]));
    expect(world.there.cluster.explain().actors?.classes).toEqual([
      { actorClass: "Observed", actors: 1, waitingCalls: 0 },
    ]);
    await world.settle(world.there.stopActor(second));
  });
});

describe("explain() for the calls of a node", () => {
  it("counts those that it made, and the failed ones by the code that the caller received", async () => {
    await using world = await pair((settings) => {
      settings.actors.maxCallsInFlight = 3;
    });
    const before = world.here.cluster.explain().actors?.outgoing?.calls ?? 0;
    await world.settle(world.remote.greet("you"));
    await world.failure(world.remote.fail("error", "no"));
    await world.failure(world.remote.fail("registered", "no"));
    const held = world.failure(withOptions(world.remote, { timeoutMs: 50 }).hold("first"));
    const abort = new AbortController();
    const aborted = world.failure(withOptions(world.remote, { signal: abort.signal }).greet("1"));
    const last = world.remote.greet("2");
    await world.failure(world.remote.greet("too much"));
    abort.abort(new Error("changed my mind"));
    expect(await held).toMatchObject({ code: "TIMED_OUT" });
    await aborted;
    world.actor.release();
    await world.settle(last);
    const { calls = 0, failures } = world.here.cluster.explain().actors?.outgoing ?? {};
    expect(calls - before).toBe(7);
    expect(failures).toEqual({ REMOTE_ERROR: 2, TIMED_OUT: 1, ABORTED: 1, TOO_MANY_CALLS: 1 });
  });
});

describe("an observer of calls", () => {
  it("is told of each call that an actor of its node handled or refused, with the code of the error", async () => {
    await using world = await pair((settings) => {
      settings.actors.mailboxSize = 1;
    });
    const { calls, ended } = observer();
    actorsOf(world.there).observeCalls(calls);
    await world.settle(world.remote.greet("remote"));
    await world.settle(world.local.nothing());
    await world.failure(world.remote.fail("error", "no"));
    const held = world.remote.hold("first");
    const waiting = world.remote.greet("waits");
    await world.failure(world.remote.greet("too much"));
    world.actor.release();
    await world.settle(Promise.all([held, waiting]));
    expect(ended).toEqual([
      ["Observed", "greet", 7, undefined],
      ["Observed", "nothing", 7, undefined],
      ["Observed", "fail", 7, "REMOTE_ERROR"],
      ["Observed", "greet", 7, "MAILBOX_FULL"],
      ["Observed", "hold", 7, undefined],
      ["Observed", "greet", 7, undefined],
    ]);
  });
});
