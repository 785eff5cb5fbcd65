import { describe, expect, it } from "vitest";
import { numbersTo } from "../harness/registries/numbers.ts";
import { FIFTH_RELEASE } from "./releases.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";
import { WalletWorld } from "./support/wallet-world.ts";
import { NOTES, type WalletNode } from "./support/wallets.ts";

const release = await findRelease(FIFTH_RELEASE);

/** No node hosts the receiver yet. */
function payMany(world: WalletWorld, node: WalletNode, key: string): Promise<unknown> {
  node.proxy("bank");
  return world.clock.settle(Promise.all(numbersTo(300).map(() => node.wallets.get(key).pay("bob", 1, "bank"))));
}

/** Starts a released host for the receiver. */
async function received(world: WalletWorld): Promise<number> {
  const bank = await world.add(release, "bank");
  await world.clock.advance(90_000);
  return await world.clock.settle(bank.wallets.get("bob").add(0));
}

function order(world: WalletWorld, { once }: WalletNode, batch: string, count = 1_100): Promise<number[]> {
  return world.clock.settle(Promise.all(numbersTo(count).map((at) => once("ada", `${batch} ${at}`).add(1))));
}

describe(`a backlog of sends, with release ${FIFTH_RELEASE}`, () => {
  it("stays in the record beside a released host, which can deliver it", async () => {
    await using world = await WalletWorld.create();
    const [released, current] = [await world.add(release), await world.add(TODAY)];
    const key = `${numbersTo(100).find((at) => current.wallets.ownerOf(`${at}`) === `${current.system.cluster.self}`)}`;
    released.proxy("bank");
    await payMany(world, current, key);
    expect(world.stored(key).state).toContain('"format":2');
    await world.clock.settle(current.system.shutdown());
    expect(await received(world)).toBe(300);
  });

  it("continues a released queue, is refused after a rollback, and allows a rollback once it has drained", async () => {
    await using world = await WalletWorld.create();
    let node = await world.add(release);
    await payMany(world, node, "ada");
    node = await world.replace(node, TODAY);
    await payMany(world, node, "ada");
    await world.clock.settle(node.system.shutdown());
    const before = world.stored("ada");

    node = await world.add(release);
    expect(await world.failureOf(node.wallets.get("ada").add(1))).toMatchObject({
      message: expect.stringContaining("the format 3 of a later release. Upgrade Rollcall"),
    });
    expect(world.stored("ada")).toEqual(before);

    node = await world.replace(node, TODAY);
    node.proxy("bank");
    expect(await received(world)).toBe(600);
    node = await world.replace(node, release);
    expect(await world.clock.settle(node.wallets.get("ada").add(0))).toBe(-600);
  });
});

describe(`receipts and lists, with release ${FIFTH_RELEASE}`, () => {
  it("stay whole while both releases take turns in adding to them", async () => {
    await using world = await WalletWorld.create();
    const results: number[][] = [];
    for (const [turn, packages] of [release, TODAY, release, TODAY].entries()) {
      const node = await world.add(packages);
      for (const [at, first] of results.entries()) expect(await order(world, node, `${at}`)).toEqual(first);
      results.push(await order(world, node, `${turn}`));
      for (const note of NOTES) await world.clock.settle(node.wallets.get("bob").note([note]));
      expect(await world.clock.settle(node.wallets.get("bob").notes())).toEqual(results.flatMap(() => NOTES));
      await world.clock.settle(node.system.shutdown());
    }
    expect(world.stored("ada").state).toContain("index runs");
  });

  it("do not trust an index whose receipts have expired on a released node", async () => {
    await using world = await WalletWorld.create();
    world.options = { receiptLifetimeMs: 60_000 };
    let node = await world.add(TODAY);
    await order(world, node, "expired");
    node = await world.replace(node, release);
    await world.clock.advance(90_000);
    const first = await order(world, node, "later", 100);
    expect(world.stored("ada").state).toContain("index runs");
    node = await world.replace(node, TODAY);
    expect(await order(world, node, "later", 100)).toEqual(first);
    await world.clock.advance(120_000);
    expect(world.stored("ada").state).toContain('"format":1');
  });
});
