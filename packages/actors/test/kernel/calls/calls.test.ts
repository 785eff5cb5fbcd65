import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import {
  type ActorError,
  ActorId,
  type ActorRef,
  actorId,
  type DeadLetter,
  DistributedActor,
  deadLetters,
  errorType,
  isActorError,
  withOptions,
} from "../../../src/index.js";
import { Greeter, OutOfStock } from "../../support/greeter.js";
import { pair } from "../../support/pair.js";

describe("calls to an actor of another node", () => {
  it("a call returns the result of the method", async () => {
    await using world = await pair();
    expect(await world.settle(world.remote.greet("you"))).toBe("Hello, you");
  });

  it("a call to a method without a result returns undefined", async () => {
    await using world = await pair();
    expect(await world.settle(world.remote.nothing())).toBeUndefined();
  });

  it.each([
    ["error", { name: "RangeError", message: "too far" }],
    ["text", { name: "Error", message: "too far" }],
    ["nothing", { name: "Error", message: "undefined" }],
  ] as const)("a call fails with REMOTE_ERROR and without a stack when the method throws %s", async (kind, remote) => {
    await using world = await pair();
    const error = (await world.failure(world.remote.fail(kind, "too far"))) as ActorError;
    expect(error).toMatchObject({ code: "REMOTE_ERROR", method: "fail", actor: String(world.local), remote });
    expect(error.message).toContain(remote.message);
    expect(error.remote?.stack).toBeUndefined();
    expect(isActorError(error)).toBe(true);
  });

  it("a remote error has a stack if the settings allow it", async () => {
    await using world = await pair((settings) => {
      settings.actors.exposeStacks = true;
    });
    const error = (await world.failure(world.remote.fail("error", "too far"))) as ActorError;
    expect(error.remote?.stack).toContain("Observed.fail");
  });

  it("a call fails with the error itself if its class is registered", async () => {
    await using world = await pair((settings) => {
      settings.actors.types = [errorType(OutOfStock)];
    });
    const error = await world.failure(world.remote.fail("registered", "no more apples"));
    expect(error).toBeInstanceOf(OutOfStock);
    expect(error).toMatchObject({ name: "OutOfStock", message: "no more apples", left: 3 });
  });

  it("a call without an answer fails after 5 s", async () => {
    await using world = await pair();
    const before = world.simulation.clock.now();
    const error = await world.failure(world.remote.hold("me"));
    expect(error).toMatchObject({ code: "TIMED_OUT", actor: String(world.local), method: "hold" });
    expect(world.simulation.clock.now() - before).toBeGreaterThanOrEqual(5_000);
    expect(world.simulation.clock.now() - before).toBeLessThan(5_100);
  });

  it("a call fails after the time limit of the settings, and each call has its own", async () => {
    await using world = await pair((settings) => {
      settings.actors.callTimeoutMs = 100;
    });
    const { clock } = world.simulation;
    const ends: number[] = [];
    const start = clock.now();
    for (const at of [0, 30, 90]) {
      await clock.advance(at - (clock.now() - start));
      world.remote.hold("me").catch(() => ends.push(clock.now() - start));
    }
    await clock.advance(1_000);
    expect(ends).toEqual([100, 130, 190]);
  });

  it("a call can have a time limit of its own", async () => {
    await using world = await pair();
    const before = world.simulation.clock.now();
    const error = await world.failure(withOptions(world.remote, { timeoutMs: 40 }).hold("me"));
    expect(error).toMatchObject({ code: "TIMED_OUT" });
    expect(world.simulation.clock.now() - before).toBeCloseTo(40, 6);
    const patient = withOptions(world.remote, { timeoutMs: Number.POSITIVE_INFINITY }).hold("still");
    world.actor.release();
    await world.simulation.clock.advance(60_000);
    world.actor.release();
    expect(await world.settle(patient)).toBe("still");
    expect(() => withOptions(world.remote, { timeoutMs: Number.NaN })).toThrow(/timeoutMs is NaN/);
  });

  it("a call fails with the reason of its signal, at once if that has already aborted", async () => {
    await using world = await pair();
    const controller = new AbortController();
    const call = withOptions(world.remote, { signal: controller.signal }).hold("me");
    await world.simulation.clock.advance(10);
    controller.abort(new Error("never mind"));
    expect(await world.failure(call)).toMatchObject({ message: "never mind" });
    expect(await world.failure(withOptions(world.remote, { signal: controller.signal }).greet("me"))).toMatchObject({
      message: "never mind",
    });
  });

  it("a call to an unknown actor fails, and becomes a dead letter on the other node", async () => {
    await using world = await pair();
    const letters: DeadLetter[] = [];
    void (async () => {
      for await (const letter of deadLetters(world.there)) letters.push(letter);
    })();
    const missing = world.here.resolve(Greeter, { node: world.there.cluster.self, name: "missing" });
    expect(await world.failure(missing.greet("you"))).toMatchObject({ code: "UNKNOWN_ACTOR", method: "greet" });
    expect(letters).toMatchObject([
      { method: "greet", from: String(world.here.cluster.self), reason: "unknown-actor" },
    ]);
    expect(letters.map(({ to }) => String(to))).toEqual([String(missing)]);
    expect(world.there.cluster.explain().actors?.deadLetters).toBe(1);
  });

  it("a call fails if the method exists but is not distributed", async () => {
    await using world = await pair();
    class Nosy extends DistributedActor.with("secret", "constructor2") {
      secret(): void {}
      constructor2(): void {}
    }
    const nosy = world.here.resolve(Nosy, String(world.local));
    const error = await world.failure(nosy.secret());
    expect(error).toMatchObject({ code: "UNKNOWN_METHOD", method: "secret" });
    expect((error as Error).message).toContain("secret");
    expect(await world.failure(nosy.constructor2())).toMatchObject({ code: "UNKNOWN_METHOD" });
  });

  it("calls of one caller arrive in order, including those from before the connection", async () => {
    await using simulation = new Simulation({ latencyMs: [1, 40] });
    const [a] = await simulation.startMany(1);
    const [b] = await simulation.startMany(1);
    const greeter = a.spawn(Greeter);
    const joining = b.cluster.join(a.cluster.self.address);
    // The other node is not even a member yet, so there is no connection.
    const remote = b.resolve(Greeter, String(greeter));
    const calls: Promise<string>[] = [];
    for (let call = 0; call < 200; call++) {
      calls.push(remote.greet(String(call)));
      await simulation.clock.advance(1);
    }
    await simulation.clock.settle(joining);
    await simulation.clock.settle(Promise.all(calls));
    const inOrder = Array.from({ length: 200 }, (_, call) => String(call));
    expect(await simulation.clock.settle(remote.heard())).toEqual(inOrder);
  });

  it("a call to a node that runs no actors fails with UNKNOWN_ACTOR", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const missing = a.resolve(Greeter, { node: b.cluster.self, name: "missing" });
    expect(b.cluster.explain().actors).toBeUndefined();
    const error = await simulation.clock.settle(missing.greet("you").catch((thrown: unknown) => thrown));
    expect(error).toMatchObject({ code: "UNKNOWN_ACTOR" });
  });

  it("many calls at the same time each get their own answer", async () => {
    await using world = await pair();
    const calls = Array.from({ length: 5_000 }, (_, call) => world.remote.greet(String(call)));
    const answers = await world.settle(Promise.all(calls));
    expect(answers).toEqual(calls.map((_, call) => `Hello, ${call}`));
    expect(world.here.cluster.explain().actors?.callsInFlight).toBe(0);
  });

  it("a call fails if too many are in flight to one node", async () => {
    await using world = await pair((settings) => {
      settings.actors.maxCallsInFlight = 2;
    });
    const [first, second] = [world.remote.greet("1"), world.remote.greet("2")];
    expect(await world.failure(world.remote.greet("3"))).toMatchObject({ code: "TOO_MANY_CALLS" });
    expect(await world.settle(Promise.all([first, second]))).toEqual(["Hello, 1", "Hello, 2"]);
  });
});

describe("references", () => {
  it("a reference works on a third node that receives it", async () => {
    await using simulation = new Simulation();
    const [a, b, c] = await simulation.form(3);
    const greeter = a.spawn(Greeter, "Ciao");
    const middle = b.spawn(Greeter);
    const onC = c.resolve(Greeter, String(middle));
    const sent = c.resolve(Greeter, String(greeter));
    expect(await simulation.clock.settle(onC.ask(sent, "C"))).toBe("Ciao, C");
    const echoed = (await simulation.clock.settle(onC.echo([sent]))) as [ActorRef<Greeter>];
    expect(String(echoed[0])).toBe(String(greeter));
    expect(await simulation.clock.settle(echoed[0].greet("you"))).toBe("Ciao, you");
  });

  it("a reference that returns to the node of its actor calls the actor locally", async () => {
    await using world = await pair();
    const other = world.there.spawn(Greeter, "Ciao");
    const sent = world.here.resolve(Greeter, String(other));
    expect(await world.settle(world.remote.ask(sent, "me"))).toBe("Ciao, me");
  });

  it("an actor can return a reference to itself", async () => {
    await using world = await pair();
    const given = await world.settle(world.remote.self());
    expect(String(given)).toBe(String(world.local));
    expect(await world.settle(given.greet("you"))).toBe("Hello, you");
  });

  it("a reference has an id, which is also its text", async () => {
    await using world = await pair();
    const { node } = actorId(world.remote);
    expect(actorId(world.remote)).toBeInstanceOf(ActorId);
    expect(node).toBe(world.here.cluster.membership.get(world.there.cluster.self.id)?.node);
    expect(String(world.remote)).toBe(`${world.there.cluster.self}/greeter`);
    expect(JSON.stringify([world.remote])).toBe(JSON.stringify([String(world.remote)]));
  });

  it("a reference has the distributed methods and no others", async () => {
    await using world = await pair();
    expect("greet" in world.remote).toBe(true);
    for (const name of ["secret", "release", "then", "onStart"]) expect(name in world.remote).toBe(false);
  });

  it.each(["", "greeter", "other@10.0.0.1:1#0123456789abcdef/x", "simulated@10.0.0.1:1#0123456789abcdef/", "a@b#c/d"])(
    "no reference can be created from %j",
    async (id) => {
      await using world = await pair();
      expect(() => world.here.resolve(Greeter, id)).toThrow(expect.objectContaining({ code: "INVALID_ID" }));
    },
  );

  it("an id without a node and a missing reference are refused with a code", async () => {
    await using world = await pair();
    const coded = (code: string) => expect.objectContaining({ code });
    expect(() => world.here.resolve(Greeter, { name: "greeter" } as never)).toThrow(coded("INVALID_ID"));
    expect(() => withOptions(undefined as never, {})).toThrow(coded("INVALID_OPTION"));
  });
});

describe("calls to an actor of the same node", () => {
  it("a local call copies its values, and refuses what a remote call refuses", async () => {
    await using world = await pair((settings) => {
      settings.actors.maxMessageBytes = 1_000;
    });
    const value = { list: [1], by: new (class User {})(), self: world.local };
    for (const greeter of [world.local, world.remote]) {
      const back = (await world.settle(greeter.echo(value))) as typeof value;
      expect(back).not.toBe(value);
      expect(back).toEqual({ list: [1], by: {}, self: expect.anything() });
      expect(await world.settle(back.self.greet("you"))).toBe("Hello, you");
      const unsendable = await world.failure(greeter.echo([{ user: { save() {} } }]));
      expect(unsendable).toMatchObject({ code: "NOT_SENDABLE", method: "echo", actor: String(world.local) });
      const why = `echo of ${world.local} was not called. [0][0].user.save: a function cannot be sent.`;
      expect(unsendable).toMatchObject({ message: why });
      expect(await world.failure(greeter.echo("x".repeat(1_001)))).toMatchObject({ code: "TOO_LARGE" });
      const result = {
        code: "NOT_SENDABLE",
        message: "The result of leak was not sent. save: a function cannot be sent.",
      };
      expect(await world.failure(greeter.leak())).toMatchObject(result);
    }
  });

  it("an actor that passes on a refusal of another call fails with REMOTE_ERROR", async () => {
    await using world = await pair();
    const gone = world.there.spawn(Greeter);
    await world.settle(world.there.stopActor(gone));
    expect(await world.failure(gone.greet("you"))).toMatchObject({ code: "UNKNOWN_ACTOR" });
    const error = await world.failure(world.remote.ask(gone, "you"));
    expect(error).toMatchObject({ code: "REMOTE_ERROR", remote: { name: "ActorError", code: "UNKNOWN_ACTOR" } });
  });

  it("a local call is handled after the turn in which it was made", async () => {
    await using world = await pair();
    const call = world.local.greet("me");
    expect(await world.settle(world.local.heard())).toEqual(["me"]);
    await world.settle(call);
  });

  it("a local call times out, and fails if the actor does not exist", async () => {
    await using world = await pair();
    expect(await world.failure(world.local.hold("me"))).toMatchObject({ code: "TIMED_OUT" });
    const missing = world.there.resolve(Greeter, { node: world.there.cluster.self, name: "missing" });
    expect(await world.failure(missing.greet("you"))).toMatchObject({ code: "UNKNOWN_ACTOR" });
  });
});
