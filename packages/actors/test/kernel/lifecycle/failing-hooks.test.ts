import { AsyncLocalStorage } from "node:async_hooks";
import type { ClusterSettings } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { type CallInterceptor, carry, DistributedActor, wireType } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";
import { pair } from "../../support/pair.js";

const never = () => new Promise<never>(() => {});

/** Two nodes, and the warnings and errors that they log. */
async function logging(configure: (settings: ClusterSettings) => void = () => {}) {
  const logged: object[] = [];
  const write = (details: object, message: string) => logged.push({ ...details, message });
  const world = await pair((settings) => {
    settings.logger = { ...settings.logger, warn: write, error: write };
    configure(settings);
  });
  return Object.assign(world, { logged });
}

const intercepted = (interceptor: CallInterceptor) =>
  logging((settings) => {
    settings.actors.interceptors = [interceptor];
  });

class Till extends DistributedActor.with("pay", "fail") {
  readonly #payments: string[];

  constructor(payments: string[] = []) {
    super();
    this.#payments = payments;
  }

  pay(): void {
    this.#payments.push("paid");
  }

  fail(): never {
    throw new Error("out of order");
  }
}

describe("a function that never settles", () => {
  it("an onActivate that never settles is logged once while the node runs", async () => {
    await using world = await logging();
    class Stuck extends Till {
      onActivate = never;
    }
    world.there.singleton.host("till", Stuck);
    await world.simulation.clock.advance(60_000);
    expect(world.logged).toMatchObject([{ actor: expect.stringContaining("till"), hook: "onStart or onActivate" }]);
  });

  it("an onStop that never settles is logged with its actor when the node has left", async () => {
    await using world = await logging();
    class Stuck extends Till {
      override onStop = never;
    }
    world.there.spawn({ actor: Stuck, name: "stuck" });
    await world.settle(world.there.shutdown());
    expect(world.logged).toContainEqual({
      message: expect.stringContaining("an actor did not stop in time"),
      actor: "stuck",
      waitedFor: "onStop",
    });
  });

  it("an onLeave that never settles is logged as a step that took too long", async () => {
    await using world = await logging();
    actorsOf(world.there as never).onLeave(never);
    await world.settle(world.there.shutdown());
    expect(world.logged).toMatchObject([{ waitedFor: expect.stringContaining("onLeave") }]);
  });

  it("an announcer that never settles is logged as a step that took too long", async () => {
    await using world = await logging((settings) => {
      const subscribe = async function* () {
        yield [];
        await never();
      };
      settings.discovery = Object.assign({ name: "mine", lookup: never, subscribe }, { announce: never });
    });
    await world.settle(world.there.shutdown());
    expect(world.logged).toMatchObject([{ waitedFor: "the announcement of settings.discovery" }]);
  });
});

it("an onStop that rejects without a reason is logged", async () => {
  await using world = await logging();
  class Mute extends Till {
    override onStop = () => Promise.reject();
  }
  await world.settle(world.there.stopActor(world.there.spawn(Mute)));
  expect(world.logged).toMatchObject([{ message: "an actor failed while it stopped" }]);
});

it("a hook that fails in many actors is logged no more often than settings.logRate allows", async () => {
  await using world = await logging((settings) => {
    settings.logRate.lines = 3;
  });
  class Broken extends Till {
    override onStart = () => this.fail();
  }
  for (let count = 0; count < 10; count++) world.there.spawn(Broken);
  await world.simulation.clock.advance(10);
  expect([world.logged.length, world.there.cluster.explain().dropped.logLines]).toEqual([3, 7]);
});

describe("interceptors", () => {
  it("a call that an interceptor has refused is not made when it calls next() later", async () => {
    let later = (): unknown => undefined;
    await using world = await intercepted({
      call(_, next) {
        later = next;
      },
    });
    const payments: string[] = [];
    expect(await world.failure(world.there.spawn(Till, payments).pay())).toMatchObject({ code: "INVALID_OPTION" });
    later();
    await world.simulation.clock.advance(10);
    expect(payments).toEqual([]);
  });

  // A rejection without a handler fails the test run, as it would end a process.
  it("an interceptor that waits, and then catches the error of the call, causes no unhandled rejection", async () => {
    await using world = await intercepted({
      async call(_, next) {
        await undefined;
        await next().catch(() => {});
      },
    });
    expect(await world.failure(world.there.spawn(Till).fail())).toMatchObject({ remote: { message: "out of order" } });
    await new Promise(setImmediate);
  });
});

describe("a method that returns a thenable, as query builders are", () => {
  const user = new AsyncLocalStorage<string>();
  const carryUser = ({ actors }: ClusterSettings) =>
    void Object.assign(actors, { interceptors: [carry("user", user)] });

  class Orders extends DistributedActor.with("query", "pooled", "user", "strict") {
    query(): PromiseLike<string | undefined> {
      return thenable((resolve) => resolve(user.getStore()));
    }

    /** Like a connection that was opened during another request. */
    pooled(): PromiseLike<undefined> {
      return thenable((resolve) => user.run("bob", () => setImmediate(resolve)));
    }

    user(): string | undefined {
      return user.getStore();
    }

    strict(): { readonly port: number } {
      const get = (_: object, name: string | symbol) => {
        throw new Error(`there is no ${String(name)}`);
      };
      return new Proxy<{ readonly port: number }>({ port: 1 }, { get });
    }
  }

  function thenable<T>(then: (resolve: (value?: T) => void) => unknown): PromiseLike<T> {
    return { then } as PromiseLike<T>;
  }

  it("the thenable runs in the context of its call", async () => {
    await using world = await pair(carryUser);
    const orders = world.there.spawn(Orders);
    expect(await world.settle(user.run("ann", () => orders.query()))).toBe("ann");
  });

  it("the next remote call does not run in the context in which the thenable settles", async () => {
    await using world = await pair();
    const orders = world.here.resolve(Orders, String(world.there.spawn(Orders)));
    const [, seen] = await world.settle(Promise.all([orders.pooled(), orders.user()]));
    expect(seen).toBeUndefined();
  });

  it("a result that throws when it is inspected fails its call, and the actor handles the next one", async () => {
    await using world = await pair(carryUser);
    const orders = world.there.spawn(Orders);
    expect(await world.failure(orders.strict())).toMatchObject({ remote: { message: "there is no then" } });
    expect(await world.settle(user.run("ann", () => orders.user()))).toBe("ann");
  });
});

describe("a type whose functions are asynchronous", () => {
  it("fails the call with its name, and does not end the process", async () => {
    class Money {}
    const reject = () => Promise.reject(new Error("no rate")) as Promise<never> & Money;
    await using world = await pair((settings) => {
      settings.actors.types = [wireType({ name: "money", class: Money, encode: reject, decode: reject })];
    });
    expect(await world.failure(world.remote.echo(new Money()))).toMatchObject({
      code: "NOT_SENDABLE",
      message: expect.stringContaining("encode of the type money is asynchronous"),
    });
  });
});
