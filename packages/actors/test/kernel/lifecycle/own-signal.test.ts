import { AsyncResource } from "node:async_hooks";
import { EventEmitter } from "node:events";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { DistributedActor, withOptions } from "../../../src/index.js";
import { pair } from "../../support/pair.js";

/** A reentrant actor that notes, for each caller, whether its signal has aborted after a second. */
async function searching(place: "here" | "there") {
  const world = await pair();
  const connection = new EventEmitter();
  const aborted: Record<string, boolean> = {};
  class Search extends DistributedActor.with("find", "follow", "listen") {
    async find(name: string): Promise<void> {
      await new Promise<void>((resolve) => this.context.clock.schedule(1_000, resolve));
      aborted[name] = this.context.signal.aborted;
    }

    async *follow(name: string): AsyncGenerator<void> {
      yield await this.find(name);
    }

    async listen(name: string): Promise<void> {
      await new Promise<void>((resolve) =>
        connection.once("row", () => {
          aborted[name] = this.context.signal.aborted;
          resolve();
        }),
      );
    }
  }
  const spawn = (reentrant: boolean) =>
    world[place].resolve(Search, String(world.there.spawn({ actor: Search, reentrant })));
  const advance = (ms: number) => world.simulation.clock.advance(ms);
  return Object.assign(world, { aborted, advance, connection, spawn });
}

describe.each([
  ["another node", "here"],
  ["the actor's node", "there"],
] as const)("for a caller on %s", (_, place) => {
  it.each(["ada", "bob"])("after an await, only the call of %s sees that its caller has given up", async (leaver) => {
    await using world = await searching(place);
    const [search, stop] = [world.spawn(true), new AbortController()];
    const calls = ["ada", "bob"].map((name) =>
      withOptions(search, name === leaver ? { signal: stop.signal } : {}).find(name),
    );
    const ended = Promise.allSettled(calls);
    await world.advance(100);
    stop.abort();
    await world.advance(2_000);
    await ended;
    expect(world.aborted).toEqual({ ada: leaver === "ada", bob: leaver === "bob" });
  });

  it.each(["reader", "caller"])(
    "a stream and a call beside it have their own signals if the %s leaves",
    async (leaver) => {
      await using world = await searching(place);
      const [search, stop] = [world.spawn(false), new AbortController()];
      const of = (name: string) => withOptions(search, name === leaver ? { signal: stop.signal } : {});
      const read = of("reader").follow("reader").next();
      await world.advance(100);
      const ended = Promise.allSettled([read, of("caller").find("caller")]);
      await world.advance(100);
      stop.abort();
      await world.advance(2_000);
      await ended;
      expect(world.aborted).toEqual({ reader: leaver === "reader", caller: leaver === "caller" });
    },
  );

  it("a listener that has lost its context gets the signal of the only call in progress", async () => {
    await using world = await searching(place);
    const stop = new AbortController();
    const ended = Promise.allSettled([withOptions(world.spawn(true), { signal: stop.signal }).listen("ada")]);
    await world.advance(100);
    stop.abort();
    await world.advance(100);
    world.connection.emit("row");
    await ended;
    expect(world.aborted).toEqual({ ada: true });
  });
});

it("a connection that a method of a reentrant actor has opened does not keep the stopped actor in memory", async () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  await using world = await pair();
  const connections: AsyncResource[] = [];
  const instances: WeakRef<object>[] = [];
  class Session extends DistributedActor.with("query") {
    query(): void {
      instances.push(new WeakRef(this));
      connections.push(new AsyncResource("connection"));
    }
  }
  for (let count = 0; count < 50; count++) {
    const session = world.there.spawn({ actor: Session, reentrant: true });
    await world.settle(session.query().then(() => world.there.stopActor(session)));
  }
  await new Promise(setImmediate);
  collect();
  expect(instances.filter((each) => each.deref()).length).toBeLessThan(5);
  expect(connections).toHaveLength(50);
});
