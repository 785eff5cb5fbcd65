import { describe, expect, it } from "vitest";
import { numbersTo } from "../harness/registries/numbers.ts";
import { LAST_RELEASE } from "./releases.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";
import { WalletWorld } from "./support/wallet-world.ts";
import { NOTES, type WalletNode } from "./support/wallets.ts";

const release = await findRelease(LAST_RELEASE);

const ada = ({ wallets }: WalletNode) => wallets.get("ada");
const keyOn = ({ system, wallets }: WalletNode) =>
  `${numbersTo(100).find((key) => wallets.ownerOf(`${key}`) === `${system.cluster.self}`)}`;

describe.for([
  [`release ${LAST_RELEASE}`, "today", release, TODAY],
  ["today", `release ${LAST_RELEASE}`, TODAY, release],
] as const)("of a node of %s and a node of %s", ([, , one, other]) => {
  async function startBoth(world: WalletWorld) {
    const [first, second] = [await world.add(one), await world.add(other)];
    return { first, second, key: keyOn(second) };
  }

  it("the first follows a list on the second, also when the list moves", async () => {
    await using world = await WalletWorld.create();
    const { first, key, second } = await startBoth(world);
    const wallet = first.wallets.get(key);
    const notes = wallet.follow();
    const append = (note: string) => world.clock.settle(Promise.all([notes.next(), wallet.note([note])]));
    expect((await append("one"))[0].value).toEqual([0, "one"]);
    await world.clock.settle(second.system.shutdown());
    expect((await append("two"))[0].value).toEqual([1, "two"]);
  });

  it("both make a call with one idempotency key, which counts once", async () => {
    await using world = await WalletWorld.create();
    const { first, key, second } = await startBoth(world);
    for (const { once } of [first, second, first]) expect(await world.clock.settle(once(key, "order").add(5))).toBe(5);
  });

  it("the first delivers a send to the second once, and gets a rejected send back", async () => {
    await using world = await WalletWorld.create();
    const { first, key } = await startBoth(world);
    const [sender, receiver] = [first.wallets.get(keyOn(first)), first.wallets.get(key)];
    for (const isFrozen of [false, true]) {
      await world.clock.settle(receiver.freeze(isFrozen));
      await world.clock.settle(sender.pay(key, 10));
      await world.clock.advance(5_000);
    }
    const found = await world.clock.settle(Promise.all([sender.add(0), receiver.add(0), sender.notes()]));
    expect(found).toEqual([-10, 10, [expect.stringContaining("the wallet is frozen")]]);
  });

  it("the first learns that the second has lost the store", async () => {
    await using world = await WalletWorld.create();
    const { first, key } = await startBoth(world);
    world.simulated.store.fail();
    const failure = await world.failureOf(first.wallets.get(key).add(1));
    world.simulated.store.recover();
    expect(failure).toMatchObject({ code: "STORE_UNAVAILABLE" });
  });

  it("the first repairs sends on the second, and delivers the rest when the second has left", async () => {
    await using world = await WalletWorld.create();
    const { clock } = world;
    const { first, key, second } = await startBoth(world);
    // No node hosts the receiver yet, so the sends wait.
    second.proxy("bank");
    for (const amount of [1, 10]) await clock.settle(first.wallets.get(key).pay("bob", amount, "bank"));
    const { sends: [oldest] = [] } = await clock.settle(first.wallets.inspect(key));
    await clock.settle(first.wallets.dropSend(key, `${oldest?.id}`));
    const bob = first.proxy("bank").get("bob");
    await world.replace(second, other, "bank");
    await clock.advance(120_000);
    expect(await clock.settle(bob.add(0))).toBe(10);
  });

  it("the second finishes a task and keeps a replaced entry after the first has crashed", async () => {
    await using world = await WalletWorld.create();
    const { clock } = world;
    const first = await world.add(one);
    await clock.settle(ada(first).note(NOTES));
    await clock.settle(ada(first).earn());
    await clock.settle(ada(first).blankNote(3));
    world.kill(first.system);
    await clock.advance(60_000);
    const second = await world.add(other);
    await clock.advance(30_000);
    expect(await clock.settle(Promise.all([ada(second).add(0), ada(second).notes()]))).toEqual([99, NOTES.with(3, "")]);
  });

  it("the second keeps the receipt of a call whose argument is an error with a code", async () => {
    await using world = await WalletWorld.create();
    const refusal = Object.assign(new RangeError("not enough money"), { code: "NO_FUNDS" });
    // A repetition is refused if the hash of its arguments differs.
    const keep = ({ once }: WalletNode) => world.clock.settle(once("ada", "first").keep(refusal, 4e12));
    const first = await world.add(one);
    await keep(first);
    await expect(keep(await world.replace(first, other))).resolves.toBeUndefined();
  });
});
