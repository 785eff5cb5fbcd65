import { describe, expect, it } from "vitest";
import { type ActorError, type ActorRef, DistributedActor, isSafeToRepeat, withOptions } from "../../../src/index.js";
import { Greeter } from "../../support/greeter.js";
import { type Pair, pair } from "../../support/pair.js";

class Feed extends DistributedActor.with("values") {
  async *values(): AsyncGenerator<number> {
    for (;;) yield 1;
  }
}

const missing = ({ here, there }: Pair) => here.resolve(Greeter, { node: there.cluster.self, name: "missing" });

type Case = readonly [
  what: string,
  code: string,
  isSafe: boolean,
  call: (world: Pair, to: ActorRef<Greeter>) => unknown,
];

const ANYWHERE: readonly Case[] = [
  ["the method throws", "", false, (_, to) => to.fail("error", "no")],
  ["the method passes on a refusal", "", false, (world, to) => to.ask(missing(world), "me")],
  [
    "the error of another call aborts it",
    "UNKNOWN_ACTOR",
    false,
    (world, to) => {
      const controller = new AbortController();
      missing(world)
        .greet("me")
        .catch((error) => controller.abort(error));
      return withOptions(to, { signal: controller.signal }).hold("me");
    },
  ],
  ["the method takes too long", "TIMED_OUT", false, (_, to) => withOptions(to, { timeoutMs: 500 }).hold("me")],
  ["the arguments are too large", "TOO_LARGE", true, (_, to) => to.greet("x".repeat(3_000_000))],
  [
    "the actor has stopped",
    "UNKNOWN_ACTOR",
    true,
    ({ local, there }, to) => there.stopActor(local).then(() => to.greet("me")),
  ],
  [
    "the mailbox is full",
    "MAILBOX_FULL",
    true,
    (_, to) => Promise.race([to.hold("a"), ...["b", "c", "d"].map((name) => to.greet(name))]),
  ],
  ["the actor's node has left", "", true, ({ there }, to) => there.shutdown().then(() => to.greet("me"))],
];

const REMOTE: readonly Case[] = [
  ["the result cannot be sent", "NOT_SENDABLE", false, (_, to) => to.leak()],
  ["the caller has shut down", "SHUT_DOWN", true, ({ here }, to) => here.shutdown().then(() => to.greet("me"))],
  [
    "the caller shuts down during the call",
    "SHUT_DOWN",
    false,
    ({ here }, to) => Promise.all([to.hold("me"), here.shutdown()]),
  ],
  [
    "no node hosts the singleton",
    "TIMED_OUT",
    true,
    ({ here }) => here.singleton.proxy("nowhere", Greeter).greet("me"),
  ],
  [
    "the actor's node crashes during the call",
    "NODE_DOWN",
    false,
    ({ here, simulation, there }, to) => {
      simulation.clock.schedule(100, () => {
        simulation.kill(there);
        here.cluster.down(there.cluster.self);
      });
      return to.hold("me");
    },
  ],
  [
    "the caller's node knows that it is down",
    "SHUT_DOWN",
    true,
    ({ here }, to) => {
      here.cluster.down(here.cluster.self);
      return to.greet("me");
    },
  ],
  [
    "the caller's node is downed during the call",
    "SHUT_DOWN",
    false,
    ({ here, simulation, there }, to) => {
      simulation.clock.schedule(100, () => {
        simulation.network.cut(there.cluster.self.host, here.cluster.self.host);
        here.cluster.down(here.cluster.self);
      });
      return withOptions(to, { timeoutMs: 60_000 }).hold("me");
    },
  ],
  [
    "the caller's node ends before it could send the call",
    "SHUT_DOWN",
    true,
    ({ here, simulation, there }, to) => {
      simulation.kill(there);
      return new Promise((resolve) => {
        simulation.clock.schedule(2, () => {
          resolve(withOptions(to, { timeoutMs: 60_000 }).greet("me"));
          here.cluster.down(here.cluster.self);
        });
      });
    },
  ],
  [
    "the actor of a stream stops after the first values",
    "ACTOR_STOPPED",
    false,
    async ({ here, there }) => {
      const feed = there.spawn(Feed);
      for await (const _ of here.resolve(Feed, String(feed)).values()) void there.stopActor(feed);
    },
  ],
];

describe.each([
  ["on another node", "remote", [...ANYWHERE, ...REMOTE]],
  ["on this node", "local", ANYWHERE],
] as const)("whether a call to an actor %s is safe to repeat", (_, place, cases) => {
  it.each(cases)("if %s (%s), the answer is %s", async (_, code, isSafe, call) => {
    await using world = await pair((settings) => {
      Object.assign(settings.actors, { mailboxSize: 2, maxMessageBytes: 2_000_000 });
    });
    const error = await world.failure(call(world, world[place]) as Promise<unknown>);
    world.actor.release();
    expect(String(error)).not.toContain("it did not fail");
    if (code !== "") expect((error as ActorError).code).toBe(code);
    expect(isSafeToRepeat(error)).toBe(isSafe);
  });
});

it("no value is safe to repeat that is not the error of a call", () => {
  expect([undefined, null, "CONGESTED", { code: "CONGESTED" }].filter(isSafeToRepeat)).toEqual([]);
});
