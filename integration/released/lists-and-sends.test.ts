import { readFileSync } from "node:fs";
import { join } from "node:path";
import type * as Cluster from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type * as Sqlite from "@rollcall/sqlite";
import { describe, expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../harness/cleanup.ts";
import { numbersTo } from "../harness/registries/numbers.ts";
import { run } from "../harness/servers/run.ts";
import { FOURTH_RELEASE } from "./releases.ts";
import { load } from "./support/mixed-world.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";
import { WalletWorld } from "./support/wallet-world.ts";
import { hostWallets, NOTES, type WalletNode } from "./support/wallets.ts";

const release = await findRelease(FOURTH_RELEASE);
const { isSafeToRepeat } = load<typeof Actors>(TODAY, "@rollcall/cluster/actors");

const addOnce = ({ once }: WalletNode, key: string) => once(key, "order").add(5);

const keyOn = ({ system, wallets }: WalletNode) =>
  `${numbersTo(100).find((key) => wallets.ownerOf(`${key}`) === `${system.cluster.self}`)}`;

const upgradeOf = ({ system }: WalletNode) => `${system.cluster.self.address} runs an older release of Rollcall`;

describe(`lists, idempotency keys and sends, with release ${FOURTH_RELEASE}`, () => {
  it.for(["released", "current"] as const)(
    "fail on a %s owner and change nothing, until the last host is upgraded",
    async (owner) => {
      await using world = await WalletWorld.create();
      const nodes = { released: await world.add(release), current: await world.add(TODAY) };
      const key = keyOn(nodes[owner]);
      const wallet = nodes.current.wallets.get(key);
      await world.clock.settle(wallet.add(100));
      const before = [world.stored(key), world.stored("bob")];

      const refusal = { code: "INVALID_OPTION", message: expect.stringContaining(upgradeOf(nodes.released)) };
      const keyed = await world.failureOf(addOnce(nodes.current, key));
      expect(keyed).toMatchObject(refusal);
      if (owner === "released") expect(isSafeToRepeat(keyed)).toBe(true);
      // The context of the release does not have these methods.
      const missing = { message: expect.stringMatching(/(list|send|entity) is not a function/) };
      for (const call of [() => wallet.note(NOTES), () => wallet.pay("bob", 10)]) {
        expect(await world.failureOf(call())).toMatchObject(owner === "current" ? refusal : missing);
      }
      await world.clock.advance(5_000);
      expect([world.stored(key), world.stored("bob")]).toEqual(before);

      await world.replace(nodes.released, TODAY);
      await world.clock.settle(Promise.all([wallet.note(NOTES), wallet.pay("bob", 10), addOnce(nodes.current, key)]));
      expect(await world.clock.settle(wallet.add(0))).toBe(94);
    },
  );

  it("keep a send to a released receiver, explain why, and deliver it once after the upgrade", async () => {
    await using world = await WalletWorld.create();
    const [bank, current] = [await world.add(release, "bank"), await world.add(TODAY)];
    const receiver = current.proxy("bank").get("bob");
    await world.clock.settle(current.wallets.get("ada").pay("bob", 10, "bank"));
    await world.clock.advance(20_000);
    expect(world.stored("bob", "bank").state).toBeNull();
    expect(JSON.stringify(current.system.cluster.explain().actors?.storage?.stuckSends)).toContain(upgradeOf(bank));

    await world.replace(bank, TODAY, "bank");
    await world.clock.advance(60_000);
    expect(await world.clock.settle(receiver.add(0))).toBe(10);
  });

  it("are refused after a rollback, and are all there after a roll forward", async () => {
    await using world = await WalletWorld.create();
    const { clock } = world;
    const first = await world.add(TODAY);
    // No node hosts the receiver yet, so the send stays in its record.
    first.proxy("bank");
    await clock.settle(first.wallets.get("send").pay("bob", 10, "bank"));
    await clock.settle(first.wallets.get("list").note(NOTES));
    await clock.settle(addOnce(first, "receipt"));
    await clock.settle(first.wallets.get("plain").add(1));
    await clock.advance(1_000);
    await clock.settle(first.system.shutdown());
    const keys = ["list", "receipt", "send"];
    const before = keys.map((key) => world.stored(key));

    const released = await world.add(release);
    for (const key of keys) {
      expect(await world.failureOf(released.wallets.get(key).add(1))).toMatchObject({
        message: expect.stringContaining("the format 2 of a later release. Upgrade Rollcall"),
      });
    }
    expect(await clock.settle(released.wallets.get("plain").add(1))).toBe(2);
    await clock.advance(60_000);
    expect(keys.map((key) => world.stored(key))).toEqual(before);

    const last = await world.replace(released, TODAY);
    const receiver = last.proxy("bank").get("bob");
    await world.add(TODAY, "bank");
    await clock.advance(120_000);
    const found = [last.wallets.get("list").notes(), addOnce(last, "receipt"), receiver.add(0)];
    expect(await clock.settle(Promise.all(found))).toEqual([NOTES, 5, 10]);
  });

  it("do not change a byte of a record that uses none of them", async () => {
    await using world = await WalletWorld.create();
    const value = { at: new Date(1e12), big: 2n ** 70n, tags: new Set(["ü"]), bytes: Uint8Array.of(1, 2) };
    const released = await world.add(release);
    await world.clock.settle(released.wallets.get("released").keep(value, 4e12));
    const { wallets } = await world.replace(released, TODAY);
    await world.clock.settle(wallets.get("neighbour").note(NOTES));
    await world.clock.settle(wallets.get("current").keep(value, 4e12));
    expect(world.stored("current")).toEqual(world.stored("released"));
    expect(world.stored("current").state).toContain('"format":1');
  });

  it("keep their pages and receipts in an export and an import by that release", async () => {
    const folder = temporaryFolder("released", onTestFinished);
    const { ClusterSystem } = load<typeof Cluster>(TODAY, "@rollcall/cluster");
    const { sqliteBackend, sqliteStore } = load<typeof Sqlite>(TODAY, "@rollcall/sqlite");
    const [from, to, file] = [join(folder, "from.db"), join(folder, "to.db"), join(folder, "orders.jsonl")];
    async function withNode(path: string, use: (node: WalletNode) => Promise<void>): Promise<void> {
      await using system = await ClusterSystem.start("orders", (settings) => {
        settings.node.host = "127.0.0.1";
        settings.node.port = 0;
        settings.backend = sqliteBackend({ path });
        settings.actors.callTimeoutMs = 60_000;
      });
      await use(hostWallets(TODAY, system, true));
    }
    await withNode(from, async (node) => {
      await addOnce(node, "ada");
      await node.wallets.get("ada").note(NOTES);
      await using store = sqliteStore({ path: from });
      // Entries leave the record with the first commit after their page is durable.
      async function commit(): Promise<string> {
        await node.wallets.get("ada").keep(true, 4e12);
        return `${await store.peek?.([{ collection: "orders/wallet", key: "ada" }])}`;
      }
      await expect.poll(commit).toContain('"nextPage":3');
    });

    const command = [process.execPath, join(release.folder, "packages/cli/dist/bin.js"), "store"] as const;
    await run([...command, "export", from, "--system", "orders", "--file", file], { cwd: release.folder });
    expect(readFileSync(file, "utf8")).toContain("wallet~pages");
    await run([...command, "import", to, "--create", "--file", file], { cwd: release.folder });
    await withNode(to, async (node) => {
      const wallet = node.wallets.get("ada");
      expect([await wallet.notes(), await addOnce(node, "ada"), await wallet.add(0)]).toEqual([NOTES, 5, 4]);
    });
  });
});
