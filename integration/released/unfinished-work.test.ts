import { describe, expect, it } from "vitest";
import { numbersTo } from "../harness/registries/numbers.ts";
import { FIFTH_RELEASE, releasesSince, SEVENTH_RELEASE } from "./releases.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";
import { WalletWorld } from "./support/wallet-world.ts";
import { NOTES, type WalletNode } from "./support/wallets.ts";

const REFUSAL = expect.stringContaining("the wallet is frozen");

/** Kills a node as soon as any node has committed a state with this member, so that the work on the member stays undone. */
async function killAtCommit(
  world: WalletWorld,
  node: WalletNode,
  member: string,
  cause: () => Promise<unknown>,
): Promise<void> {
  const { store } = world.simulated;
  const committed = new Promise<void>((resolve) => {
    store.onWrite = ({ state }) => {
      if (!state?.includes(member)) return;
      store.onWrite = undefined;
      world.kill(node.system);
      resolve();
    };
  });
  void cause().catch(() => {});
  await world.clock.settle(committed);
}

/** The keys of the pages of all lists of wallets. */
async function pagesIn({ clock, simulated }: WalletWorld): Promise<readonly string[]> {
  await using store = simulated.store.connect();
  return await clock.settle(store.keys({ collection: "orders/wallet~pages", from: "", limit: 100 }));
}

for (const commit of releasesSince(FIFTH_RELEASE)) {
  const release = await findRelease(commit);

  describe.for([
    [`today's nodes continue the work of release ${commit}`, release, TODAY],
    [`nodes of release ${commit} continue today's work`, TODAY, release],
  ] as const)("%s", ([, writer, reader]) => {
    it.for([
      ["handled", false, [-10, 10, []]],
      ["rejected", true, [0, 0, [REFUSAL]]],
    ] as const)("and do not repeat a send that was %s just before its sender crashed", async ([, isFrozen, wanted]) => {
      await using world = await WalletWorld.create();
      const { clock } = world;
      const [sender, bank] = [await world.add(writer), await world.add(writer, "bank")];
      sender.proxy("bank");
      await clock.settle(bank.wallets.get("bob").freeze(isFrozen));
      await killAtCommit(world, sender, '"received"', () => sender.wallets.get("ada").pay("bob", 10, "bank"));
      await clock.settle(bank.wallets.get("bob").freeze(false));

      const bob = (await world.replace(bank, reader, "bank")).wallets.get("bob");
      const next = await world.add(reader);
      next.proxy("bank");
      await clock.advance(120_000);
      const ada = next.wallets.get("ada");
      expect(await clock.settle(Promise.all([ada.add(0), bob.add(0), ada.notes()]))).toEqual(wanted);
      expect(world.stored("bob", "bank").state).toContain('"format":1');
    });

    it("and deliver sends whose attempts have failed, once", async () => {
      await using world = await WalletWorld.create();
      const first = await world.add(writer);
      first.proxy("bank");
      for (const amount of [1, 10]) await world.clock.settle(first.wallets.get("ada").pay("bob", amount, "bank"));
      await world.clock.advance(40_000);
      if (writer === TODAY) expect(world.stored("ada").state).toContain('"attempts"');

      (await world.replace(first, reader)).proxy("bank");
      const bob = (await world.add(writer, "bank")).wallets.get("bob");
      await world.clock.advance(120_000);
      expect(await world.clock.settle(bob.add(0))).toBe(11);
      expect(world.stored("ada").state).toContain('"format":1');
    });

    it("and tell a receiver to forget a channel that has ended", async () => {
      await using world = await WalletWorld.create();
      const [sender, bank] = [await world.add(writer), await world.add(writer, "bank")];
      sender.proxy("bank");
      await killAtCommit(world, sender, '"closing"', () => sender.wallets.get("ada").pay("bob", 10, "bank"));
      expect(world.stored("bob", "bank").state).toContain('"received"');

      (await world.add(reader)).proxy("bank");
      await world.clock.advance(120_000);
      expect(await world.clock.settle(bank.wallets.get("bob").add(0))).toBe(10);
      for (const { state } of [world.stored("ada"), world.stored("bob", "bank")]) expect(state).toContain('"format":1');
    });

    it("and pass a rejection that has waited to onSendFailed, once", async () => {
      await using world = await WalletWorld.create();
      const { clock } = world;
      const first = await world.add(writer);
      for (const key of ["ada", "bob"]) await clock.settle(first.wallets.get(key).freeze(true));
      await clock.settle(first.wallets.get("ada").pay("bob", 10));
      await clock.advance(5_000);
      expect(world.stored("ada").state).toContain('"rejected"');

      const ada = (await world.replace(first, reader)).wallets.get("ada");
      await clock.settle(ada.freeze(false));
      await clock.advance(120_000);
      expect(await clock.settle(Promise.all([ada.add(0), ada.notes()]))).toEqual([0, [REFUSAL]]);
    });

    it.for([
      ["whose pages were not written yet", '"full":[[', NOTES, 3],
      ["that was trimmed", '"start":195', NOTES.slice(-5), 0],
      ["that was deleted", '"dead"', [], 0],
    ] as const)("and finish a list %s", async ([, member, notes, pages]) => {
      await using world = await WalletWorld.create();
      const { clock } = world;
      const first = await world.add(writer);
      await killAtCommit(world, first, member, async () => {
        await first.wallets.get("ada").note(NOTES);
        await new Promise<void>((resolve) => clock.schedule(1_000, resolve));
        await first.wallets.get("ada").dropNotes(notes.length || undefined);
      });

      const ada = (await world.add(reader)).wallets.get("ada");
      await clock.advance(120_000);
      expect(await clock.settle(ada.notes())).toEqual(notes);
      await clock.settle(ada.add(1));
      await clock.advance(5_000);
      expect(await pagesIn(world)).toHaveLength(pages);
    });

    it.for(releasesSince(SEVENTH_RELEASE).includes(commit) ? [0, 5_000] : [])(
      "and finish a task once and without a call, whose host has crashed %i ms after its start",
      async (afterMs) => {
        await using world = await WalletWorld.create();
        const { clock } = world;
        const first = await world.add(writer);
        await clock.settle(first.wallets.get("ada").earn());
        await clock.advance(afterMs);
        world.kill(first.system);
        expect(world.stored("ada").state).toContain('"format":4');

        const next = await world.add(reader);
        await clock.advance(120_000);
        expect(world.stored("ada")).toEqual({ alarms: [], state: expect.stringContaining('"format":1') });
        expect(await clock.settle(next.wallets.get("ada").add(0))).toBe(100);
      },
    );

    it("and keep receipts for their lifetime, and no longer", async () => {
      await using world = await WalletWorld.create();
      const { clock } = world;
      world.options = { receiptLifetimeMs: 120_000 };
      const order = ({ once }: WalletNode, id: number) => once("ada", `order ${id}`).order("small");
      const orderAll = (node: WalletNode) => clock.settle(Promise.all(numbersTo(200).map((id) => order(node, id))));
      const first = await world.add(writer);
      const balances = await orderAll(first);
      await clock.advance(1_000);
      expect(await pagesIn(world)).not.toEqual([]);
      await clock.advance(80_000);
      const late = await clock.settle(order(first, 0));

      const next = await world.replace(first, reader);
      expect(await orderAll(next)).toEqual(balances);
      await clock.advance(80_000);
      expect(await clock.settle(order(next, 0))).toBe(late);
      await clock.advance(120_000);
      expect(await pagesIn(world)).toEqual([]);
      expect(await clock.settle(order(next, 1))).toBe(-202);
    });

    it("and count calls and sends between the two once", async () => {
      await using world = await WalletWorld.create();
      const { clock } = world;
      const nodes = [await world.add(writer), await world.add(reader)] as const;
      const keys = numbersTo(10).map(String);
      expect(new Set(keys.map((key) => nodes[0].wallets.ownerOf(key))).size).toBe(2);
      for (const { once } of nodes) {
        await clock.settle(Promise.all(keys.flatMap((from) => keys.map((to) => once(from, to).pay(to, Number(to))))));
      }
      await clock.advance(5_000);
      const balances = await clock.settle(Promise.all(keys.map((key) => nodes[0].wallets.get(key).add(0))));
      expect(balances).toEqual(keys.map((key) => 10 * Number(key) - 55));
    });
  });
}
