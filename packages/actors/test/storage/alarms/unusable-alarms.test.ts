import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { StoredWorld } from "../../support/stored-world.js";

class WithoutHook extends DistributedActor.with("remind") {
  remind(): void {
    this.context.storage.setAlarm("ring", this.context.now());
  }
}

describe("a class without onAlarm", () => {
  it("cannot set an alarm", async () => {
    await using world = new StoredWorld();
    const system = await world.start();
    const boxes = entities(system).host("box", { actor: WithoutHook, store: world.storeOf(system) });
    await expect(world.clock.settle(boxes.get("a").remind())).rejects.toThrow(
      "sets an alarm, but has no method onAlarm",
    );
    expect(world.store.read({ collection: "simulated/box", key: "a" })?.alarms ?? []).toEqual([]);
  });

  it.each(["in a store", "in memory"])(
    "logs an alarm that it inherits %s, and keeps it for a class with the hook",
    async (place) => {
      const spec = place === "in memory" ? { store: false as const } : {};
      await using world = new StoredWorld(spec);
      const first = await world.add();
      await world.run(first.boxes.get("a"), (storage) => storage.setAlarm("ring", world.now + 20_000));
      const system = await world.start();
      await world.join([system], first.system);
      entities(system).host("box", {
        actor: WithoutHook,
        store: world.storeOf(system),
        placement: { name: "newest", choose: (_, nodes) => nodes.at(-1) as (typeof nodes)[0] },
        ...spec,
      });
      await world.clock.advance(25_000);
      expect(world.fired).toEqual([]);
      expect(world.logged.map(({ err }) => String(err))).toContainEqual(expect.stringContaining("no method onAlarm"));
      await world.clock.settle(system.shutdown());
      await world.clock.advance(30_000);
      expect(world.fired).toMatchObject([{ key: "a", name: "ring" }]);
    },
  );
});

it("a stored alarm with an invalid key is logged, and the alarms after it fire", async () => {
  await using world = new StoredWorld();
  const key = "x".repeat(1_025);
  const at = Math.ceil(world.now);
  await world.plant(key, null, [{ name: "ring", at }]);
  await world.plant("z", null, [{ name: "ring", at: at + 1 }]);
  await world.add();
  await world.clock.advance(10_000);
  expect(world.logged).toContainEqual(
    expect.objectContaining({ key, message: expect.stringContaining("invalid key") }),
  );
  expect(world.fired).toMatchObject([{ key: "z" }]);
});
