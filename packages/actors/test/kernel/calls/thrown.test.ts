import { describe, expect, it } from "vitest";
import { type ActorError, DistributedActor, errorType } from "../../../src/index.js";
import { pair } from "../../support/pair.js";

class Unsendable extends Error {
  readonly socket = () => {};
}

class NotFound extends Error {
  readonly status = 404;
  readonly response = { message: ["注文がありません"], at: new Date(0) };
  readonly request = { headers: { authorization: "secret" }, adapter: () => {} };
  readonly socket = new (class Socket {})();
  readonly body = "x".repeat(100_000);
  readonly half = "\ud83d";
  readonly circle: unknown[] = [];
  readonly last = true;

  constructor() {
    super("no such order");
    this.circle.push(this.circle);
  }
}

const THROWN: Readonly<Record<string, unknown>> = {
  object: { code: 404, message: "there is no order 17" },
  noPrototype: "part=17".match(/(?<part>\d+)/)?.groups,
  aggregate: new AggregateError([
    new Error("connect ECONNREFUSED ::1:9"),
    new Error("connect ECONNREFUSED 127.0.0.1:9"),
  ]),
  system: Object.assign(new Error("write"), { code: "EPIPE" }),
  ownClass: new NotFound(),
  halved: new Error(`a${"😀".repeat(10_000)}`),
  symbol: Symbol("no"),
  promise: Promise.resolve(1),
  large: new Error("x".repeat(2_000_000)),
  registered: new Unsendable("the socket is closed"),
  unreadable: new Proxy(
    {},
    {
      get: () => {
        throw new Error("no");
      },
      getPrototypeOf: () => {
        throw new Error("no");
      },
    },
  ),
};

class Shop extends DistributedActor.with("order") {
  order(kind: string): never {
    throw THROWN[kind];
  }
}

describe("errors that methods throw", () => {
  it.each([
    ["object", "order failed: Error: there is no order 17 (404)", { message: "there is no order 17", code: 404 }],
    ["noPrototype", 'order failed: Error: { part: "17" }', {}],
    ["aggregate", "AggregateError: connect ECONNREFUSED ::1:9; connect ECONNREFUSED 127.0.0.1:9", {}],
    ["system", "order failed: Error: write (EPIPE)", { message: "write", code: "EPIPE" }],
    ["ownClass", "no such order (to catch it as NotFound, add errorType(NotFound) to settings.actors.types", {}],
    ["halved", "order failed: Error: a😀", {}],
    ["symbol", "Symbol(no)", {}],
    ["promise", "Promise", {}],
    ["large", "xxx", {}],
    ["registered", "the socket is closed (the error has lost its class: ", {}],
    ["unreadable", "something that cannot be read", {}],
  ])("a call fails at once with the thrown value if that is %s", async (kind, message, remote) => {
    await using world = await pair((settings) => {
      settings.actors.types = [errorType(Unsendable)];
    });
    const before = world.simulation.clock.now();
    const shop = world.here.resolve(Shop, String(world.there.spawn(Shop)));
    const error = (await world.failure(shop.order(kind))) as ActorError;
    const local = (await world.failure(world.here.spawn(Shop).order(kind))) as ActorError;
    expect([local.message, local.remote], "a local call that copies").toEqual([error.message, error.remote]);
    expect(error).toMatchObject({ code: "REMOTE_ERROR", remote });
    expect(error.message).toContain(message);
    expect(world.simulation.clock.now() - before).toBeLessThan(1_000);
  });

  it("the caller gets the fields of an error that are plain data and fit, and no others", async () => {
    await using world = await pair();
    const shop = world.here.resolve(Shop, String(world.there.spawn(Shop)));
    const { remote } = (await world.failure(shop.order("ownClass"))) as ActorError;
    const response = { message: ["注文がありません"], at: new Date(0) };
    expect(remote?.fields).toEqual({ status: 404, response, half: "\ud83d", last: true });
  });

  it("an error whose class only the actor's node has registered keeps its message and its fields", async () => {
    class TooLow extends Error {
      readonly status = 409;
    }
    class Auction extends DistributedActor.with("bid") {
      bid(): never {
        throw new TooLow("bid more");
      }
    }
    let nodes = 0;
    await using world = await pair((settings) => {
      if (nodes++ === 0) settings.actors.types = [errorType(TooLow)];
    });
    const error = await world.failure(world.here.resolve(Auction, String(world.there.spawn(Auction))).bid());
    const remote = { message: "bid more", fields: { status: 409 } };
    expect(error).toMatchObject({
      code: "REMOTE_ERROR",
      remote,
      message: expect.stringContaining('"TooLow" is missing'),
    });
    expect(await world.settle(world.remote.greet("me"))).toBe("Hello, me");
  });

  it("an error of a registered class that is too large says so", async () => {
    await using world = await pair((settings) => {
      Object.assign(settings.actors, { types: [errorType(Error)], maxMessageBytes: 1_000_000 });
    });
    const error = await world.failure(world.here.resolve(Shop, String(world.there.spawn(Shop))).order("large"));
    expect((error as ActorError).message).toContain("too large to be sent whole");
  });

  it("the getters of a registered error work on the caller's node, also those of private fields", async () => {
    class Expired extends DOMException {
      readonly #retries = 3;
      get retries(): number {
        return this.#retries;
      }
    }
    class Auction extends DistributedActor.with("bid") {
      bid(): never {
        throw new Expired("too late", "TimeoutError");
      }
    }
    await using world = await pair((settings) => {
      settings.actors.types = [errorType(Expired)];
    });
    const bid = world.here.resolve(Auction, String(world.there.spawn(Auction))).bid();
    const { code, message, name, retries } = (await world.failure(bid)) as Expired;
    expect([code, message, name, retries]).toEqual([DOMException.TIMEOUT_ERR, "too late", "TimeoutError", 3]);
  });

  it("a registered AggregateError keeps its errors", async () => {
    await using world = await pair((settings) => {
      settings.actors.types = [errorType(AggregateError)];
    });
    const shop = world.here.resolve(Shop, String(world.there.spawn(Shop)));
    const { errors } = (await world.failure(shop.order("aggregate"))) as AggregateError;
    expect(errors).toEqual((THROWN.aggregate as AggregateError).errors);
  });

  it("a local call that copies throws a copy of an error whose class is registered", async () => {
    class Declined extends Error {}
    const thrown = new Declined("too low");
    class Auction extends DistributedActor.with("bid") {
      bid(): never {
        throw thrown;
      }
    }
    await using world = await pair((settings) => {
      settings.actors.types = [errorType(Declined)];
    });
    const error = await world.failure(world.here.spawn(Auction).bid());
    expect(error).toBeInstanceOf(Declined);
    expect(error).not.toBe(thrown);
  });

  it("a caller on the same node gets REMOTE_ERROR for a thrown value that cannot be read", async () => {
    await using world = await pair();
    expect(await world.failure(world.here.spawn(Shop).order("unreadable"))).toMatchObject({ code: "REMOTE_ERROR" });
  });
});
