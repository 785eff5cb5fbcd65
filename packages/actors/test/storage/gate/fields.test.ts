import {
  DistributedActor,
  type DurableStorage,
  type HostStorageOptions,
  startTask,
  type TaskRun,
} from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { type Subscription, topic } from "@rollcall/topics";
import { describe, expect, it } from "vitest";
import { type Script, StoredWorld } from "../../support/stored-world.js";

const declined = () => Object.assign(new Error("declined"), { expected: true });
const TOO_LARGE = "x".repeat(2_000_000);

/** A method that writes a value, and then throws. */
const refused =
  (name: string): Script =>
  (storage) => {
    storage.set(name, 1);
    throw declined();
  };

/** One entity, whose start hook reads the value "cents" and the list "lines". */
async function started(spec: Pick<HostStorageOptions, "restartsAfterUndo"> = {}) {
  const world = new StoredWorld(spec);
  world.onActivate = (storage) => [storage.get("cents"), storage.list("lines").length];
  const { boxes, system } = await world.add();
  const box = boxes.get("ada");
  const warnings = (text: string) => world.logged.filter(({ message }) => String(message).includes(text));
  return Object.assign(world, { box, boxes, system, warnings });
}

describe("a field that a start hook fills", () => {
  class Wallet extends DistributedActor.with("pay") {
    #cents = 0;

    protected override onStart(): void {
      this.#cents = this.context.storage.get<number>("cents") ?? 1_000;
    }

    pay(cents: number, isDeclined = false): number {
      this.#cents -= cents;
      this.context.storage.set("cents", this.#cents);
      if (isDeclined) throw declined();
      return this.#cents;
    }
  }

  it.for(["an entity", "a singleton"])("does not bring an undone write of %s back", async (kind) => {
    await using world = new StoredWorld();
    const system = await world.start();
    const spec = { actor: Wallet, store: world.storeOf(system) };
    const wallet =
      kind === "an entity" ? entities(system).host("wallet", spec).get("ada") : system.singleton.host("wallet", spec);
    const [refusal, next] = await world.outcome(Promise.allSettled([wallet.pay(500, true), wallet.pay(1)]));
    expect([refusal, next]).toMatchObject([{ reason: { remote: { message: "declined" } } }, { value: 999 }]);
  });
});

describe("a method that throws", () => {
  type Write = (storage: DurableStorage) => unknown;

  it.for<[string, restarts: number, Write, restartsAfterUndo?: boolean]>([
    ["a value that the start hook has read", 1, (storage) => storage.set("cents", 1)],
    ["a list that the start hook has read", 1, (storage) => storage.list("lines").append(1)],
    ["a value that the storage refuses", 1, (storage) => storage.set("cents", TOO_LARGE)],
    ["an entry that the storage refuses", 1, (storage) => storage.list("lines").append(() => {})],
    ["another value", 0, (storage) => storage.set("title", 1)],
    ["a value that it has read itself", 0, (storage) => storage.set("title", storage.get("title") ?? 1)],
    ["nothing", 0, (storage) => storage.get("cents")],
    [
      "a value that it has flushed",
      0,
      (storage) => {
        storage.set("cents", 1);
        return storage.flush();
      },
    ],
    ["another value, with restartsAfterUndo: true,", 1, (storage) => storage.set("title", 1), true],
    ["nothing, with restartsAfterUndo: true,", 0, () => {}, true],
    [
      "a value that the start hook has read, with restartsAfterUndo: false,",
      0,
      (storage) => storage.set("cents", 1),
      false,
    ],
  ])("after it has written %s causes %i restarts", async ([, restarts, write, restartsAfterUndo]) => {
    await using world = await started({ restartsAfterUndo });
    await world.run(world.box, async (storage) => {
      await write(storage);
      throw declined();
    });
    expect(await world.outcome(world.box.add())).toBe(1);
    expect([world.starts.length - 1, world.warnings("a field may hold").length]).toEqual([restarts, restarts]);
  });

  it("loses nothing that onStop saves, if the start hook has read another value", async () => {
    await using world = await started();
    world.onStop = (storage) => storage.set("text", "a long letter");
    await world.run(world.box, refused("title"));
    await world.run(world.box, (_, context) => void context.stop());
    await world.clock.advance(1_000);
    expect(world.stored("ada")).toEqual({ text: "a long letter" });
  });

  it("keeps onStop from storing the undone write, and the log names the value", async () => {
    await using world = await started();
    world.onStop = (storage) => storage.set("cents", 1);
    await world.run(world.box, refused("cents"));
    await world.clock.advance(1_000);
    expect(world.stored("ada")).toBeUndefined();
    expect(world.warnings("a write is not stored")).toMatchObject([{ item: 'the value "cents"' }]);
  });
});

describe("after a restart for its fields, an entity", () => {
  it("subscribes again without a call", async () => {
    await using world = await started();
    const [news, heard] = [topic<string>(world.system, "news"), [] as string[]];
    let subscription: Subscription<string> | undefined;
    const listen = async (events: Subscription<string>) => {
      for await (const event of events) if (event.kind !== "gap") heard.push(event.value);
    };
    world.onActivate = (storage) => {
      storage.get("cents");
      subscription = news.subscribe();
      void listen(subscription);
    };
    world.onStop = () => void subscription?.[Symbol.asyncDispose]();
    for (const message of ["at once", "after a pause"]) {
      await world.run(world.box, refused("cents"));
      await world.clock.advance(message === "at once" ? 100 : 1_100);
      await world.outcome(news.publish(message));
      await world.clock.advance(100);
    }
    expect([heard, world.starts.length]).toEqual([["at once", "after a pause"], 3]);
  });

  it("backs off if its start hook causes the refused call", async () => {
    await using world = await started();
    world.onActivate = (storage) => {
      storage.get("cents");
      world.call(world.box, refused("cents")).catch(() => {});
    };
    await world.outcome(world.box.add());
    await world.clock.advance(300_000);
    expect(world.starts.length).toBeGreaterThan(5);
    expect(world.starts.length).toBeLessThan(15);
  });

  it("stays stopped if it is erased during its pause", async () => {
    await using world = await started();
    await world.run(world.box, refused("cents"));
    await world.run(world.box, (storage) => storage.set("title", 1));
    await world.clock.advance(100);
    await world.run(world.box, refused("cents"));
    await world.clock.advance(100);
    await world.outcome(world.boxes.erase("ada"));
    await world.clock.advance(10_000);
    expect(world.starts).toHaveLength(2);
  });

  it.for(["a method that has called stop()", "onStop"])("stays stopped if %s has thrown", async (thrower) => {
    await using world = await started();
    if (thrower === "onStop") world.onStop = refused("cents");
    await world.run(world.box, (storage, context) => {
      void context.stop();
      if (thrower !== "onStop") refused("cents")(storage, context);
    });
    await world.clock.advance(10_000);
    expect(world.starts).toHaveLength(1);
  });
});

it("the refused calls of others do not take the last attempt of a task", async () => {
  await using world = new StoredWorld();
  class Export extends DistributedActor.with("begin", "rename") {
    begin(): void {
      startTask(this.context.storage, "export");
    }

    rename(): void {
      refused("name")(this.context.storage, this.context);
    }

    async onTask(_: string, { signal }: TaskRun): Promise<void> {
      await sleep(world.clock, 5_000, signal);
      signal.throwIfAborted();
      this.context.storage.set("isDone", true);
    }
  }
  const system = await world.start();
  const spec = { actor: Export, store: world.storeOf(system), restartsAfterUndo: true, maxAlarmAttempts: 1 };
  const order = entities(system).host("box", spec).get("ada");
  await world.outcome(order.begin());
  for (let second = 0; second < 5; second++) {
    await world.clock.advance(1_000);
    await world.outcome(order.rename());
  }
  await world.clock.advance(120_000);
  expect(world.stored("ada")).toEqual({ isDone: true });
});

it.for([0, 15_000])("a task whose own call is refused after %i ms has no more attempts than others", async (workMs) => {
  await using world = new StoredWorld();
  const events: string[] = [];
  class Export extends DistributedActor.with("begin", "rename") {
    begin(): void {
      startTask(this.context.storage, "export");
    }

    rename(): void {
      refused("name")(this.context.storage, this.context);
    }

    async onTask(): Promise<void> {
      events.push("run");
      await sleep(world.clock, workMs);
      await this.context.entity(Export, "ada").rename();
    }

    onTaskFailed(): void {
      events.push("failed");
    }
  }
  const system = await world.start();
  const spec = { actor: Export, store: world.storeOf(system), restartsAfterUndo: true, maxAlarmAttempts: 2 };
  await world.outcome(entities(system).host("box", spec).get("ada").begin());
  await world.clock.advance(300_000);
  expect(events).toEqual(["run", "run", "failed"]);
});

it("the log has the error of an onSendFailed that restarts its instance", async () => {
  await using world = await started();
  world.onSendFailed = (storage) => {
    storage.set("cents", 1);
    throw new Error("a bug in the refund");
  };
  await world.run(world.box, (storage) => storage.send(world.boxes.get("bob")).run(world.script(refused("title"))));
  await world.clock.advance(12_000);
  expect(world.warnings("a send was rejected")[0]).toMatchObject({ err: { message: "a bug in the refund" } });
});
