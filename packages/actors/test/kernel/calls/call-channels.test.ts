import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, type TracingChannelSubscribers, tracingChannel, unsubscribe } from "node:diagnostics_channel";
import { describe, expect, it, onTestFinished } from "vitest";
import type { ActorCall } from "../../../src/index.js";
import { Greeter } from "../../support/greeter.js";
import { pair } from "../../support/pair.js";

const EVENTS = ["start", "end", "asyncStart", "asyncEnd", "error"] as const;

/** Records the events of both channels until the test ends. */
function record() {
  const events: string[] = [];
  const calls = new Map<string, ActorCall>();
  for (const side of ["call", "handle"]) {
    const note = (event: string) => (call: ActorCall) => {
      events.push(`${side} ${call.method}: ${event}`);
      calls.set(`${side} ${call.method}`, call);
    };
    const subscribers = Object.fromEntries(EVENTS.map((event) => [event, note(event)]));
    const channel = tracingChannel<ActorCall>(`rollcall.${side}`);
    channel.subscribe(subscribers as unknown as TracingChannelSubscribers<ActorCall>);
    onTestFinished(() => void channel.unsubscribe(subscribers as unknown as TracingChannelSubscribers<ActorCall>));
  }
  const of = (side: string) =>
    events.filter((event) => event.startsWith(`${side} `)).map((event) => event.slice(side.length + 1));
  return { calls, of };
}

/** Adds texts to the context of each call, until the test ends. @returns a function that ends that */
function withContext(texts: Record<string, string>): () => void {
  const add = (call: unknown) => void Object.assign((call as ActorCall).context, texts);
  subscribe("tracing:rollcall.call:start", add);
  const remove = () => void unsubscribe("tracing:rollcall.call:start", add);
  onTestFinished(remove);
  return remove;
}

describe("the diagnostics channels of calls", () => {
  it("describe a call on the caller's node and on the actor's", async () => {
    await using world = await pair();
    const { calls, of } = record();
    await world.settle(world.remote.greet("you"));
    const [here, there] = [world.here.cluster.self.toString(), world.there.cluster.self.toString()];
    const shared = {
      system: world.here.cluster.self.system,
      actor: "greeter",
      method: "greet",
      context: {},
      result: "Hello, you",
    };
    expect(calls.get("call greet")).toEqual({
      ...{ ...shared, node: here, peer: there, actorClass: "Greeter", startedAt: expect.any(Number) },
    });
    expect(calls.get("handle greet")).toEqual({
      ...{ ...shared, node: there, peer: here, actorClass: "Observed", startedAt: expect.any(Number) },
    });
    const events = ["greet: start", "greet: end", "greet: asyncStart", "greet: asyncEnd"];
    expect([of("call"), of("handle")]).toEqual([events, events]);
  });

  it("publish the same events for a method that returns no promise, and for calls within a node", async () => {
    await using world = await pair();
    const { calls, of } = record();
    await world.settle(Promise.all([world.remote.nothing(), world.local.echo(1)]));
    for (const method of ["nothing", "echo"]) {
      const events = ["start", "end", "asyncStart", "asyncEnd"].map((event) => `${method}: ${event}`);
      for (const side of ["call", "handle"])
        expect(of(side).filter((event) => event.startsWith(method))).toEqual(events);
    }
    const { node, peer } = calls.get("handle echo") as ActorCall;
    expect(node).toBe(peer);
  });

  it("publish the error of a call that fails, on both sides", async () => {
    await using world = await pair();
    const { calls, of } = record();
    const error = await world.failure(world.remote.fail("error", "too far"));
    const events = ["fail: start", "fail: end", "fail: error", "fail: asyncStart", "fail: asyncEnd"];
    expect([of("call"), of("handle")]).toEqual([events, events]);
    expect(calls.get("call fail")?.error).toBe(error);
    expect(calls.get("handle fail")?.error).toBeInstanceOf(RangeError);
  });

  it("cover the time for which a call waits for a singleton, and name the node where it runs", async () => {
    await using world = await pair();
    const { calls, of } = record();
    const greeter = world.here.singleton.proxy("greeter", Greeter);
    const call = greeter.greet("you");
    await world.simulation.clock.advance(100);
    expect(of("call")).toEqual(["greet: start", "greet: end"]);
    world.there.singleton.host("greeter", Greeter);
    expect(await world.settle(call)).toBe("Hello, you");
    expect(of("call")).toEqual(["greet: start", "greet: end", "greet: asyncStart", "greet: asyncEnd"]);
    const { actor, actorClass, peer } = calls.get("call greet") as ActorCall;
    expect([actor, actorClass, peer]).toEqual(["$singleton.greeter", "Greeter", String(world.there.cluster.self)]);
  });

  it("pass on the texts that subscribers add to the context, to the actor's node and within a node", async () => {
    await using world = await pair();
    const { calls } = record();
    const texts = { tenant: "ä\u0000", "a b": "" };
    withContext(texts);
    await world.settle(Promise.all([world.remote.greet("you"), world.local.echo(1)]));
    for (const method of ["greet", "echo"]) {
      const { context } = calls.get(`handle ${method}`) as ActorCall;
      expect(context).toEqual(texts);
      expect(context).not.toBe(calls.get(`call ${method}`)?.context);
    }
  });

  it.each([
    [
      "more than 64 texts",
      Object.fromEntries(Array.from({ length: 65 }, (_, name) => [name, ""])),
      "TOO_LARGE",
      /\b64\b/,
    ],
    ["more than 16,384 bytes", { tenant: "ä".repeat(8_192) }, "TOO_LARGE", /\b16384\b/],
    ["something else than a string", { tenant: 7 }, "INVALID_OPTION", /tenant is 7/],
  ])("a call with %s in its context fails, and the actor does not handle it", async (_, context, code, message) => {
    await using world = await pair();
    const remove = withContext(context as Record<string, string>);
    for (const ref of [world.remote, world.local]) {
      const error = await world.failure(ref.greet("you"));
      expect(error).toMatchObject({ code, method: "greet", actor: String(world.local) });
      expect(String(error)).toMatch(message);
    }
    remove();
    expect(await world.settle(world.remote.heard())).toEqual([]);
  });

  it("can bind a store to the time in which a method runs", async () => {
    await using world = await pair();
    const store = new AsyncLocalStorage<string>();
    const { start } = tracingChannel<ActorCall, string>("rollcall.handle");
    start.bindStore(store, ({ method }) => method);
    onTestFinished(() => void start.unbindStore(store));
    world.actor.echo = () => store.getStore();
    expect(await world.settle(Promise.all([world.remote.echo(1), world.local.echo(1)]))).toEqual(["echo", "echo"]);
    expect(store.getStore()).toBeUndefined();
  });
});
