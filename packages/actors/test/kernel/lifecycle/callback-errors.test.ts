import { getEventListeners } from "node:events";
import { Readable } from "node:stream";
import { DistributedActor, startTask, type TaskRun, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { expect, it } from "vitest";
import { guardListeners } from "../../../src/kernel/lifecycle/guarded-callbacks.js";
import { StoredWorld } from "../../support/stored-world.js";

const message = "a callback of an actor threw an error";

function fail(): never {
  throw Object.assign(new Error("no caller gets this"), { expected: true });
}

class Room extends DistributedActor.with("throws", "rejects", "call", "task", "stream", "ping") {
  throws(): void {
    for (const delayMs of [10, 20]) this.context.clock.schedule(delayMs, fail);
  }

  rejects(): void {
    this.context.clock.schedule(10, async () => fail());
  }

  async call(): Promise<void> {
    this.context.signal.onabort = fail;
    await sleep(this.context.clock, 1_000);
  }

  task(): void {
    startTask(this.context.storage, "task");
  }

  onTask(_name: string, { signal }: TaskRun): void {
    signal.addEventListener("abort", async () => fail());
  }

  async *stream(): AsyncGenerator<number> {
    this.context.signal.addEventListener("abort", { handleEvent: fail });
    for (;;) yield await sleep(this.context.clock, 100).then(() => 1);
  }

  ping(): string {
    return "pong";
  }
}

it.each([
  ["timer", "throws", false],
  ["timer", "throws", true],
  ["timer", "rejects", false],
  ["timer", "rejects", true],
  ["abort listener", "call", false],
  ["abort listener", "stream", true],
  ["abort listener", "task", true],
] as const)("the error of the %s in %s is logged once with its key (store: %s)", async (callback, method, isStored) => {
  await using world = new StoredWorld();
  const { system } = await world.add();
  const rooms = entities(system).host("room", { actor: Room, ...(isStored && { store: world.storeOf(system) }) });
  await world.outcome(rooms.get("bad").ping());
  const controller = new AbortController();
  world.clock.schedule(500, () => controller.abort());
  const room = withOptions(rooms.get("bad"), { signal: controller.signal });
  await world.outcome<unknown>(method === "stream" ? Readable.from(room.stream()).toArray() : room[method]());
  await world.clock.advance(3_000);
  expect(world.logged.filter((line) => line.message === message)).toMatchObject([{ callback, key: "bad" }]);
  expect(await world.outcome(rooms.get("bad").ping())).toBe("pong");
});

it("a timer that writes after its entity has moved is logged, and stores nothing", async () => {
  await using world = new StoredWorld();
  const { boxes } = await world.add();
  await world.run(boxes.get("a"), (storage, { clock }) => void clock.schedule(20_000, () => storage.set("late", 1)));
  await world.add();
  await world.clock.advance(20_000);
  expect(world.logged).toContainEqual(expect.objectContaining({ key: "a", message }));
  expect(world.stored("a")).toBeUndefined();
});

it("a guarded signal adds a listener once and removes it, as the DOM standard demands", () => {
  const signal = guardListeners(new AbortController().signal, fail);
  signal.addEventListener("abort", fail);
  signal.addEventListener("abort", fail);
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  signal.removeEventListener("abort", fail);
  expect(getEventListeners(signal, "abort")).toEqual([]);
});
