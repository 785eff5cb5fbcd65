import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterSettings } from "@rollcall/cluster";
import { type ActorRef, carry, DistributedActor, type SingletonHooks } from "@rollcall/cluster/actors";
import { inMemoryDiscovery } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { allUp, startNode } from "./support/node.ts";

/** The user of the current request, as a web server stores it. */
const user = new AsyncLocalStorage<string>();

/** Records the context in which each piece of application code runs. */
function contexts() {
  const seen = new Map<string, Set<string>>();
  const note = (where: string): void => {
    seen.set(where, (seen.get(where) ?? new Set()).add(user.getStore() ?? "none"));
  };
  const all = (): Readonly<Record<string, string>> =>
    Object.fromEntries([...seen].map(([where, names]) => [where, [...names].join(", ")]));
  return { note, all };
}

class Orders extends DistributedActor.with("place") {
  async place(waitMs = 0): Promise<string | undefined> {
    await sleep(waitMs);
    return user.getStore();
  }
}

class Forwarder extends DistributedActor.with("place") {
  readonly #orders: ActorRef<Orders>;
  constructor(orders: ActorRef<Orders>) {
    super();
    this.#orders = orders;
  }
  place(): Promise<string | undefined> {
    return this.#orders.place();
  }
}

const carryUser = ({ actors }: ClusterSettings) => void Object.assign(actors, { interceptors: [carry("user", user)] });

const users = ["ann", "bob", "cy"];

describe("an actor that several requests call", () => {
  it("handles each local call with the user that carry passes on, even after waiting", async () => {
    const system = await startNode(carryUser);
    const orders = system.spawn(Orders);
    const forwarder = system.spawn(Forwarder, orders);
    const calls = users.flatMap((name) => user.run(name, () => [orders.place(3), forwarder.place()]));
    expect(await Promise.all([...calls, orders.place()])).toEqual(["ann", "ann", "bob", "bob", "cy", "cy", undefined]);
  });

  it("handles local and remote calls without a context, independently of the connection and of other calls", async () => {
    const system = await startNode();
    const other = await startNode();
    const orders = system.spawn(Orders);
    const remote = other.resolve(Orders, String(orders));
    await user.run("ann", () => system.cluster.join(other.cluster.self));
    await allUp([system, other]);
    const calls = users.map((name) => user.run(name, () => Promise.all([orders.place(3), remote.place(3)])));
    expect(await Promise.all(calls)).toEqual(users.map(() => [undefined, undefined]));
    // The other direction, over the same connection.
    const back = system.resolve(Orders, String(other.spawn(Orders)));
    expect(await user.run("bob", () => back.place())).toBeUndefined();
  });

  it("handles calls that waited for a singleton with the users that carry passes on", async () => {
    const [system, other] = [await startNode(carryUser), await startNode(carryUser)];
    const orders = system.singleton.host("orders", Orders);
    const calls = users.map((name) => user.run(name, () => orders.place()));
    await system.cluster.join(other.cluster.self);
    expect(await Promise.all(calls)).toEqual(users);
  });
});

describe("code that starts within a request and outlives it", () => {
  it("runs without a context: actors, hooks, timers and watches", async () => {
    const { note, all } = contexts();
    class Ledger extends DistributedActor.with("write") implements SingletonHooks {
      constructor() {
        super();
        note("constructor");
      }
      override onStart() {
        note("onStart");
        setTimeout(() => note("timer"), 1);
      }
      onActivate() {
        note("onActivate");
      }
      onPassivate() {
        note("onPassivate");
      }
      override onStop() {
        note("onStop");
      }
      override terminated() {
        note("terminated");
      }
      write(watched: ActorRef<Orders>) {
        this.context.watchTermination(watched);
      }
    }
    const [system, other] = [await startNode(), await startNode()];
    await user.run("ann", async () => {
      const ledger = system.spawn(Ledger);
      const orders = system.spawn(Orders);
      await ledger.write(orders);
      const stopped = new Promise<void>((resolve) => {
        system.watchTermination(orders, () => {
          note("watch");
          resolve();
        });
      });
      await system.stopActor(orders);
      await stopped;
      system.singleton.host("ledger", Ledger);
      await system.cluster.join(other.cluster.self);
      await expect.poll(() => all().onActivate).toBeDefined();
      await system.stopActor(ledger);
      await system.shutdown();
    });
    const places = ["constructor", "onActivate", "onPassivate", "onStart", "onStop", "terminated", "timer", "watch"];
    expect(all()).toEqual(Object.fromEntries(places.map((where) => [where, "none"])));
  });

  it("runs without a context: a whole system with its discovery, hooks and log", async () => {
    const { note, all } = contexts();
    const discovery = inMemoryDiscovery();
    const configure = (settings: ClusterSettings) => {
      const log = () => note("logger");
      settings.logger = { debug: log, info: log, warn: log, error: log };
      settings.discovery = discovery;
      settings.admission = () => {
        note("admission");
        return true;
      };
      settings.onDown = { delayMs: 1, action: () => note("onDown") };
    };
    const first = await startNode(configure);
    const [second, third] = await user.run("ann", () => Promise.all([startNode(configure), startNode(configure)]));
    await allUp([first, second, third]);
    user.run("bob", () => first.cluster.down(second.cluster.self));
    await expect.poll(() => all().onDown).toBeDefined();
    const places = ["admission", "logger", "onDown"];
    expect(all()).toEqual(Object.fromEntries(places.map((where) => [where, "none"])));
  });
});
