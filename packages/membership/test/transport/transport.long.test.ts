import { systemClock } from "@rollcall/core";
import { SimulatedNetwork, seededRandom, VirtualClock } from "@rollcall/testkit";
import { afterEach, describe, expect, it } from "vitest";
import { TcpTransport } from "../../src/transport/tcp-transport.js";
import type { Connection, Listener, Transport } from "../../src/transport/transport.js";

/** Two transports that can reach each other, and a function that lets time pass until a promise has settled. */
interface World {
  readonly host: string;
  readonly here: Transport;
  readonly there: Transport;
  settle<T>(promise: Promise<T>): Promise<T>;
}

const WORLDS: Readonly<Record<string, () => World>> = {
  "TCP on the loopback interface": () => {
    const transport = () => new TcpTransport({ maxFrameBytes: 1_000_000, maxUnsentBytes: 10_000_000 }, systemClock);
    return { host: "127.0.0.1", here: transport(), there: transport(), settle: (promise) => promise };
  },
  "the simulated network": () => {
    const clock = new VirtualClock();
    const network = new SimulatedNetwork({ clock, random: seededRandom(1) });
    const [here, there] = [network.transport("10.0.0.1"), network.transport("10.0.0.2")];
    return { host: "10.0.0.2", here, there, settle: (promise) => clock.settle(promise, 10_000) };
  },
};

/** One end of a connection, with the events that it received. */
class End {
  readonly heard: (string | Error | undefined)[] = [];
  readonly connection: Connection;
  #listeners: (() => void)[] = [];

  constructor(connection: Connection) {
    this.connection = connection;
    connection.handle({
      onFrame: (frame) => this.#hear(Buffer.from(frame).toString()),
      onClose: (error) => this.#hear(error),
    });
  }

  send(...texts: string[]): boolean[] {
    return texts.map((text) => this.connection.send(Buffer.from(text)));
  }

  /** Resolves with the first `count` events: frames, and how the connection ended. */
  async hears(count: number): Promise<(string | Error | undefined)[]> {
    while (this.heard.length < count) await new Promise<void>((resolve) => this.#listeners.push(resolve));
    return this.heard;
  }

  #hear(what: string | Error | undefined): void {
    this.heard.push(what);
    for (const listener of this.#listeners.splice(0)) listener();
  }
}

const { signal } = new AbortController();
const cleanUp: (() => void)[] = [];
afterEach(() => {
  for (const each of cleanUp.splice(0)) each();
});

/** A listener, and both ends of a connection to it. */
async function open({
  host,
  here,
  there,
  settle,
}: World): Promise<{ listener: Listener; a: End; b: End; port: number }> {
  let accepted: (end: End) => void = () => {};
  const arriving = new Promise<End>((resolve) => {
    accepted = resolve;
  });
  const listener = await there.listen({ host, port: 0 }, (connection) => accepted(new End(connection)));
  const a = new End(await settle(here.connect({ host, port: listener.port }, 5_000, signal)));
  const b = await settle(arriving);
  cleanUp.push(() => {
    a.connection.destroy();
    b.connection.destroy();
    void listener.close();
  });
  return { listener, a, b, port: listener.port };
}

describe.each(Object.entries(WORLDS))("a connection over %s", (_, makeWorld) => {
  it("frames of any size arrive complete and in order, in both directions", async () => {
    const world = makeWorld();
    const { a, b } = await open(world);
    const large = "x".repeat(300_000);
    expect(a.send("one", "", large, "four")).toEqual([true, true, true, true]);
    b.send("back");
    expect(await world.settle(b.hears(4))).toEqual(["one", "", large, "four"]);
    expect(await world.settle(a.hears(1))).toEqual(["back"]);
  });

  it("many frames of all sizes sent in one turn arrive in order", async () => {
    const world = makeWorld();
    const { a, b } = await open(world);
    const texts = Array.from({ length: 300 }, (_, at) => `${at}:`.padEnd(at % 50 === 0 ? 20_000 + at : at % 300, "x"));
    a.send(...texts);
    expect(await world.settle(b.hears(texts.length))).toEqual(texts);
  });

  it("closing delivers all frames sent before, and both sides are notified once", async () => {
    const world = makeWorld();
    const { a, b } = await open(world);
    a.send("last", "words");
    a.connection.close();
    expect(a.send("late")).toEqual([false]);
    expect(await world.settle(b.hears(3))).toEqual(["last", "words", undefined]);
    expect(await world.settle(a.hears(1))).toEqual([undefined]);
    a.connection.close();
    b.connection.close();
    expect(b.send("late")).toEqual([false]);
  });

  it("destroying ends the connection on the other side, without further callbacks on this one", async () => {
    const world = makeWorld();
    const { a, b } = await open(world);
    b.send("unheard");
    a.connection.destroy();
    expect(a.send("late")).toEqual([false]);
    await world.settle(b.hears(1));
    expect(a.heard).toEqual([]);
  });

  it("a frame above the limit breaks the connection on both sides, and one of exactly the limit does not", async () => {
    const world = makeWorld();
    const { a, b } = await open(world);
    b.connection.limitFrames(5);
    a.send("12345", "123456", "7");
    const [frame, error] = await world.settle(b.hears(2));
    expect([frame, error]).toEqual(["12345", expect.any(Error)]);
    await world.settle(a.hears(1));
    expect(b.heard).toHaveLength(2);
  });

  it("frames go to the latest handler, even if it was set while a frame was handled", async () => {
    const world = makeWorld();
    const { a, b } = await open(world);
    const second: string[] = [];
    let done: () => void = () => {};
    const all = new Promise<void>((resolve) => {
      done = resolve;
    });
    b.connection.handle({
      onFrame: () => {
        b.connection.handle({
          onFrame: (frame) => second.push(Buffer.from(frame).toString()) === 2 && done(),
          onClose: () => {},
        });
      },
      onClose: () => {},
    });
    a.send("first", "second", "third");
    await world.settle(all);
    expect(second).toEqual(["second", "third"]);
  });
});

describe("a connection over TCP", () => {
  const makeWorld = WORLDS["TCP on the loopback interface"] as () => World;

  it("an urgent frame precedes megabytes of waiting ones", async () => {
    const { a, b } = await open(makeWorld());
    a.send(...Array.from({ length: 90 }, () => "x".repeat(100_000)));
    expect(a.connection.send(Buffer.from("urgent"), true)).toBe(true);
    const heard = await b.hears(91);
    expect(heard.indexOf("urgent")).toBeLessThan(45);
  });

  it("an urgent frame is accepted when there is no room for others", async () => {
    const { a, b } = await open(makeWorld());
    const isSent = a.send(...Array.from({ length: 300 }, () => "x".repeat(100_000)));
    expect(isSent.at(-1)).toBe(false);
    expect(a.connection.send(Buffer.from("urgent"), true)).toBe(true);
    const sent = isSent.filter(Boolean).length;
    expect(await b.hears(sent + 1)).toContain("urgent");
  });

  it("other events have their turn while many small frames arrive", async () => {
    const { a, b } = await open(makeWorld());
    let handled = 0;
    let most = 0;
    const all = new Promise<void>((resolve) => {
      b.connection.handle({
        onFrame: () => {
          for (const end = performance.now() + 0.1; performance.now() < end;);
          most = Math.max(most, ++handled);
          if (handled === 5_000) resolve();
        },
        onClose: () => {},
      });
    });
    let turnBegan = 0;
    let longest = 0;
    const look = () => {
      longest = Math.max(longest, handled - turnBegan);
      turnBegan = handled;
      if (handled < 5_000) setImmediate(look);
    };
    look();
    a.send(...Array.from({ length: 5_000 }, () => "ping"));
    await all;
    expect([most, longest < 1_000]).toEqual([5_000, true]);
  });

  it("the number of received bytes includes incomplete frames", async () => {
    const { a, b } = await open(makeWorld());
    a.send("four");
    await b.hears(1);
    expect(b.connection.received).toBe(8);
  });
});

describe.each(Object.entries(WORLDS))("a listener over %s", (_, makeWorld) => {
  it("a second listener cannot use the same address", async () => {
    const world = makeWorld();
    const { port } = await open(world);
    await expect(world.there.listen({ host: world.host, port }, () => {})).rejects.toMatchObject({
      code: "BIND_FAILED",
      message: expect.stringContaining(`${world.host}:${port}`),
    });
  });

  it("a closed listener refuses new connections, keeps open ones and resolves when they have ended", async () => {
    const world = makeWorld();
    const { listener, a, b, port } = await open(world);
    let ended = false;
    const closing = listener.close().then(() => {
      ended = true;
    });
    const refused = world.here.connect({ host: world.host, port }, 1_000, signal);
    await expect(world.settle(refused)).rejects.toMatchObject({ code: "CONNECT_FAILED" });
    a.send("still here");
    expect(await world.settle(b.hears(1))).toEqual(["still here"]);
    expect(ended).toBe(false);
    b.connection.close();
    await world.settle(closing);
  });
});

describe.each(Object.entries(WORLDS))("connecting over %s", (_, makeWorld) => {
  it("connecting fails where no process listens, and the error has the address and the cause", async () => {
    const world = makeWorld();
    const { listener, a, b, port } = await open(world);
    a.connection.destroy();
    b.connection.destroy();
    await world.settle(listener.close());
    await expect(world.settle(world.here.connect({ host: world.host, port }, 1_000, signal))).rejects.toMatchObject({
      code: "CONNECT_FAILED",
      message: expect.stringContaining(`${world.host}:${port}`),
      cause: { code: "ECONNREFUSED" },
    });
  });

  it("connecting fails with the signal's reason if that aborts before or during the attempt", async () => {
    const world = makeWorld();
    const { port } = await open(world);
    const reason = new Error("changed my mind");
    const controller = new AbortController();
    const meanwhile = world.here.connect({ host: world.host, port }, 1_000, controller.signal);
    controller.abort(reason);
    await expect(world.settle(meanwhile)).rejects.toBe(reason);
    const before = world.here.connect({ host: world.host, port }, 1_000, controller.signal);
    await expect(world.settle(before)).rejects.toBe(reason);
  });
});
