import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { DistributedActor, startTask, withOptions } from "@rollcall/cluster/actors";
import { defineExtension } from "@rollcall/cluster/extension";
import { entities, workers } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { pair } from "../../support/pair.js";
import { StoredWorld } from "../../support/stored-world.js";

const user = new AsyncLocalStorage<string>();

/** Notes the user of each hook. Then it sets a user, as a library does that has no callback to wrap. */
function witness() {
  const seen: string[] = [];
  const see = (where: string) => {
    seen.push(`${where}: ${user.getStore()}`);
    user.enterWith(`the user of ${where}`);
  };
  return { see, distinct: () => [...new Set(seen)].sort() };
}

class Page extends DistributedActor.with("render") {
  render(login?: string): string {
    if (login !== undefined) user.enterWith(login);
    return user.getStore() ?? "guest";
  }
}

describe.each([
  ["another node", "here"],
  ["the actor's node", "there"],
] as const)("for a caller on %s", (_, place) => {
  it("the user that a method sets with enterWith does not reach the calls of a guest", async () => {
    await using world = await pair();
    const spawn = () => world[place].resolve(Page, String(world.there.spawn(Page)));
    const [own, guest] = [spawn(), spawn()];
    const seen = new Set<string>();
    // The first 1,000 calls of a class are followed, which gives each of them a context anyway.
    for (let round = 0; round < 15; round++) {
      const calls = Array.from({ length: 50 }, () => Promise.all([own.render("ada"), guest.render()]));
      for (const [, name] of await world.settle(Promise.all(calls))) seen.add(name);
    }
    expect(seen).toEqual(new Set(["guest"]));
  });

  it("a spawned actor runs no hook and no call as the user of other code", async () => {
    const { distinct, see } = witness();
    await using world = await pair();
    class Session extends DistributedActor.with("follow") {
      override async onStart(): Promise<void> {
        see("onStart");
        await new Promise<void>((resolve) => this.context.clock.schedule(100, resolve));
      }
      follow(): void {
        see("method");
        this.context.watchTermination(world.local);
      }
      override terminated(): void {
        see("terminated");
      }
      override onStop(): void {
        see("onStop");
      }
    }
    const visit = async () => {
      const sessions = [world.there.spawn(Session), world.there.spawn(Session)];
      await Promise.all(sessions.map((each) => world[place].resolve(Session, String(each)).follow()));
      await world.there.stopActor(world.local);
      await world[place].resolve(Session, String(sessions[0])).follow();
      await Promise.all(sessions.map((each) => world.there.stopActor(each)));
      return user.getStore();
    };
    expect(await world.settle(user.run("ada", visit))).toBe("ada");
    expect(distinct()).toEqual(["method", "onStart", "onStop", "terminated"].map((where) => `${where}: undefined`));
  });
});

it.each([true, false])("an entity with store: %s runs no hook as the user of other code", async (store) => {
  const { distinct, see } = witness();
  await using world = new StoredWorld();
  class Cart extends DistributedActor.with("add") {
    onActivate(): void {
      see("onActivate");
    }
    add(): void {
      see("method");
    }
    onPassivate(): void {
      see("onPassivate");
    }
  }
  const { system } = await world.add();
  const host = () =>
    entities(system).host("cart", {
      actor: Cart,
      ...(store && { store: world.storeOf(system), handsOverCache: true }),
    });
  const carts = user.run("ada", host);
  const visit = async () => {
    await Promise.all(Array.from({ length: 50 }, (_, key) => carts.get(`${key}`).add()));
    await system.shutdown();
  };
  await world.clock.settle(user.run("ada", visit));
  expect(distinct()).toEqual(["method", "onActivate", "onPassivate"].map((where) => `${where}: undefined`));
});

it("alarms and the receivers of sends do not run as the user of other code", async () => {
  const { distinct, see } = witness();
  await using world = new StoredWorld();
  const { boxes } = await world.add();
  world.onAlarm = () => see("onAlarm");
  world.onSendFailed = () => see("onSendFailed");
  const receive = world.script(() => {
    see("receiver");
    throw new Error("refused");
  });
  const begin = world.script((storage) => {
    see("method");
    for (const name of ["first", "second"]) {
      storage.setAlarm(name, world.now + 100);
      storage.send(boxes.get("receiver")).run(receive);
    }
  });
  const calls = () => ["a", "b", "c"].map((key) => withOptions(boxes.get(key), { idempotencyKey: key }).run(begin));
  await world.clock.settle(Promise.all(user.run("ada", calls)));
  await world.clock.advance(5_000);
  expect(distinct()).toEqual(["method", "onAlarm", "onSendFailed", "receiver"].map((where) => `${where}: undefined`));
});

it("tasks and workers do not run as the user of other code", async () => {
  const { distinct, see } = witness();
  await using world = new StoredWorld();
  class Report extends DistributedActor.with("order") {
    order(): void {
      for (const name of ["first", "second"]) startTask(this.context.storage, name);
    }
    onTask(): void {
      see("onTask");
    }
  }
  class Poller extends DistributedActor.with() {
    async run(signal: AbortSignal): Promise<void> {
      see("run");
      await once(signal, "abort");
    }
  }
  const { system } = await world.add();
  const begin = () => {
    workers(system).host("poller", { actor: Poller, count: 5 });
    const reports = entities(system).host("report", { actor: Report, store: world.storeOf(system) });
    return Promise.all(["a", "b", "c"].map((key) => reports.get(key).order()));
  };
  await world.clock.settle(user.run("ada", begin));
  await world.clock.advance(5_000);
  expect(distinct()).toEqual(["onTask: undefined", "run: undefined"]);
});

it("the listener of an extension does not get a message as the user of the message before it", async () => {
  const { distinct, see } = witness();
  await using world = await pair();
  const chat = defineExtension({
    name: "chat",
    version: 1,
    start(context) {
      context.on({ message: () => see("message") });
      return context;
    },
  });
  const [sender, receiver] = [chat(world.here), chat(world.there)];
  await world.settle(Promise.all([sender.ready(), receiver.ready()]));
  await world.settle(Promise.all([1, 2, 3].map((message) => sender.broadcast(message))));
  await world.simulation.clock.advance(100);
  expect(distinct()).toEqual(["message: undefined"]);
});
