import type { ActorStorage } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { codeOf } from "../support/misbehaving-world.js";
import { StoredWorld, storeOf } from "../support/stored-world.js";

const LATER = 4e12;
const ID = { collection: "simulated/box", key: "a" };

type Write = [name: string, write: (storage: ActorStorage) => unknown];

const DELETIONS: Write[] = [
  ["delete", (storage) => storage.delete("token")],
  ["set to undefined", (storage) => storage.set("token", undefined)],
  ["clear", (storage) => storage.clear()],
  ["deleteAlarm", (storage) => storage.deleteAlarm("charge")],
];

function grant(storage: ActorStorage): void {
  storage.set("token", "first");
  storage.setAlarm("charge", LATER);
}

const contentOf = (storage: ActorStorage) => [storage.get("token"), storage.getAlarm("charge")];

/** What a program does that loads a record without a tenure. */
function grantElsewhere(world: StoredWorld, token = "first", at = LATER): Promise<void> {
  return world.plant("a", JSON.stringify({ format: 1, migrations: 0, values: { token } }), [{ name: "charge", at }]);
}

describe("an instance that another one has replaced", () => {
  it.each(DELETIONS)(
    "does not confirm %s of what it has never seen, and a repeated call deletes it",
    async (_, write) => {
      await using world = new StoredWorld();
      const replaced = (await world.add()).boxes.get("a");
      await world.run(replaced, contentOf);
      await grantElsewhere(world);
      expect(await world.run(replaced, write)).toBe("NOT_CONFIRMED");
      expect(await world.run(replaced, contentOf)).toEqual(["first", LATER]);
      await world.run(replaced, write);
      expect(await world.run(replaced, contentOf)).toContain(undefined);
    },
  );

  it.each<Write>([...DELETIONS, ["no write", () => {}]])("does not get past a flush after %s", async (_, write) => {
    await using world = new StoredWorld();
    const replaced = (await world.add()).boxes.get("a");
    await world.run(replaced, contentOf);
    await grantElsewhere(world);
    let flushed: unknown;
    await world.run(replaced, async (storage) => {
      write(storage);
      flushed = await storage.flush().then(() => "durable", codeOf);
    });
    expect(flushed).toBe("NOT_CONFIRMED");
  });

  it.each<Write>([
    ["value", (storage) => storage.set("token", "first")],
    ["time of an alarm", (storage) => storage.setAlarm("charge", LATER)],
  ])("does not confirm a write of the %s that it has already", async (_, write) => {
    await using world = new StoredWorld();
    const replaced = (await world.add()).boxes.get("a");
    await world.run(replaced, (storage) => grant(storage));
    await grantElsewhere(world, "second", LATER + 1);
    expect(await world.run(replaced, write)).toBe("NOT_CONFIRMED");
  });

  it("reports a deletion in onStop as a lost state", async () => {
    await using world = new StoredWorld();
    const { boxes, system } = await world.add();
    await world.outcome(boxes.get("a").add());
    await world.plant("a", JSON.stringify({ format: 1, migrations: 0, values: { token: "first" } }));
    world.onStop = (storage) => storage.delete("token");
    await world.clock.settle(system.shutdown());
    expect(world.logged).toContainEqual(expect.objectContaining({ message: "an actor failed while it stopped" }));
  });
});

describe("a deletion that finds nothing", () => {
  it.each(DELETIONS)("(%s) is one write, and leaves no record behind", async (_, write) => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const node = await world.add();
    expect(await world.run(node.boxes.get("a"), write)).toBeFalsy();
    expect(storeOf(node).writes).toBe(1);
    await world.clock.advance(3_000);
    expect(world.store.read(ID)).toBeUndefined();
  });

  it("sends neither the other values nor a name that the store could refuse", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    const box = node.boxes.get("a");
    await world.outcome(box.add());
    const { bytes } = storeOf(node);
    expect(await world.run(box, (storage) => [storage.delete("x"), storage.deleteAlarm("\0")])).toEqual([false, false]);
    expect([storeOf(node), world.stored("a")]).toMatchObject([{ writes: 2, bytes }, { count: 1 }]);
  });

  it("stays in effect if the concurrent call that deleted the value first throws", async () => {
    await using world = new StoredWorld({ reentrant: true });
    const box = (await world.add()).boxes.get("a");
    await world.outcome(box.add());
    const first = world.call(box, async (storage, { clock }) => {
      storage.delete("count");
      await sleep(clock, 100);
      throw new Error("no");
    });
    const second = world.call(box, async (storage, { clock }) => {
      storage.delete("count");
      await sleep(clock, 200);
    });
    await world.outcome(Promise.all([first.catch(codeOf), second]));
    expect(world.stored("a")).toBeUndefined();
  });
});
