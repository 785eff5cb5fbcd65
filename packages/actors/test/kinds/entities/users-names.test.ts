import { DistributedActor } from "@rollcall/cluster/actors";
import { actorsOf } from "@rollcall/cluster/internal";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { ActorId, methodTable } from "../../../src/kernel/index.js";

class Voucher extends DistributedActor.with("key") {
  key(): string {
    return this.context.key;
  }
}

const coded = (code: string) => expect.objectContaining({ code });

describe("the id of an entity", () => {
  async function vouchers() {
    const world = new Simulation();
    const [system] = await world.form(2);
    return Object.assign(world, { system, vouchers: entities(system).host("voucher", Voucher) });
  }

  it.each(["autumn", "$61", "秋 🍂", "a.b", "\ufeffa", "é".repeat(512)])("resolves to the key %j", async (key) => {
    await using world = await vouchers();
    const voucher = world.system.resolve(Voucher, String(world.vouchers.get(key)));
    expect(await world.clock.settle(voucher.key())).toBe(key);
  });

  it.each([
    ["an escaped letter", "$61utumn"],
    ["capital digits", "a$2Fb"],
    ["an escape without digits", "a$"],
    ["bytes that are no UTF-8", "a$ff"],
    ["no key", ""],
    ["too long a key", "k".repeat(1_025)],
  ])("is refused with %s, also if the caller's node has not checked it", async (_, written) => {
    await using world = await vouchers();
    const { system } = world;
    const id = new ActorId(system.cluster.self, `$entity.voucher.${written}`);
    for (const given of [id, String(id)]) expect(() => system.resolve(Voucher, given)).toThrow(coded("INVALID_ID"));
    const unchecked = actorsOf(system).refTo(id as never, methodTable(Voucher).shape as never) as unknown as Voucher;
    await expect(world.clock.settle(Promise.resolve(unchecked.key()))).rejects.toEqual(coded("INVALID_ID"));
  });
});

describe("spawn", () => {
  it.each(["$entity.inbox.bob", "$singleton.staff", "$shard.inbox.7"])("refuses the name %s", async (name) => {
    await using world = new Simulation();
    const system = await world.start();
    expect(() => system.spawn({ actor: Voucher, name })).toThrow(coded("INVALID_OPTION"));
  });

  it.each(["$", "$ada", "$entity", "$entities.a", "a$entity.b"])("accepts the name %s", async (name) => {
    await using world = new Simulation();
    const system = await world.start();
    expect(String(system.spawn({ actor: Voucher, name }))).toBe(`${system.cluster.self}/${name}`);
  });
});
