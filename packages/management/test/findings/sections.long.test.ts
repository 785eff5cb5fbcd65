import { Registry } from "@prometheus-io/client";
import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { clusterMetrics } from "@rollcall/management";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it, onTestFinished } from "vitest";
import type { ClusterReport } from "../../src/findings/cluster-report.js";
import { entityFacts, REPAIRS } from "../../src/findings/entity-text.js";
import { findAll } from "../../src/findings/find-all.js";
import { limitFindings } from "../../src/findings/sections.js";
import { pictureFrom } from "../support/picture.js";

class Wallet extends DistributedActor.with("pay", "credit", "write") {
  pay(type: string, amount: number): void {
    this.context.storage.list<number>("history").append(amount);
    this.context.storage.send(this.context.entity<Wallet>(type, "bob")).credit(amount);
  }

  credit(amount: number): void {
    if (amount < 0) throw new Error("negative amount");
  }

  write(length: number): void {
    this.context.storage.set("text", "x".repeat(length));
  }
}

async function bank() {
  const world = new SimulatedCluster({ discovery: true });
  onTestFinished(() => world[Symbol.asyncDispose]());
  const [node, other] = [await world.start(), await world.start()];
  const options = () => ({ actor: Wallet, store: world.store.connect(), maxStorageBytes: 1_000 });
  const wallets = entities(node).host("wallet", options());
  const findings = () => findAll(pictureFrom(world, other)).filter(({ what }) => /Sends|half/.test(what));
  return { clock: world.clock, node, other, options, wallets, findings };
}

it("the stuck sends of a type are one finding and a metric, until their receiver is hosted", async () => {
  const { clock, findings, node, options, other, wallets } = await bank();
  entities(node).proxy("vault", Wallet);
  for (const key of ["ada", "ada", "eve"]) await clock.settle(wallets.get(key).pay("vault", 1));
  await clock.advance(45_000);
  expect(findings()).toMatchObject([
    {
      what: 'Sends from wallet "ada" to vault "bob" are stuck.',
      more: expect.stringMatching(/^2 sends wait; the oldest is credit.*At least 2 keys.*Error: /),
      command: "rollcall entity wallet ada",
    },
  ]);
  const metrics = clusterMetrics(node, { registry: new Registry() });
  expect(await metrics.text()).toMatch(/^rollcall_sends_stuck\{.*actor_type="wallet".* 2$/m);
  entities(other).host("vault", options());
  await clock.advance(45_000);
  expect(findings()).toEqual([]);
  expect(await metrics.text()).not.toContain("rollcall_sends_stuck{");
});

it("a rejected send is a finding that names onSendFailed, and the entity shows it with lists and receipts", async () => {
  const { clock, findings, wallets } = await bank();
  await clock.settle(withOptions(wallets.get("ada"), { idempotencyKey: "1" }).pay("wallet", -1));
  await clock.advance(20_000);
  expect(findings()).toMatchObject([{ todo: expect.stringContaining("onSendFailed") }]);
  expect(entityFacts(await clock.settle(wallets.inspect("ada"))).slice(-3)).toEqual([
    ["Receipts", "1 idempotency key"],
    ["List", '"history": 1 entry'],
    ["Sends", expect.stringMatching(/^1 rejected by wallet "bob".*credit \(id .*negative amount/), expect.anything()],
  ]);
});

it("a growing value is a notice that names lists, then a warning, and no finding once it has shrunk", async () => {
  const { clock, findings, wallets } = await bank();
  const after = (length: number) => clock.settle(wallets.get("ada").write(length)).then(findings);
  expect(await after(600)).toMatchObject([{ severity: "notice", todo: expect.stringContaining("storage.list") }]);
  expect(await after(900)).toMatchObject([{ severity: "warning", entity: { type: "wallet", key: "ada" } }]);
  expect(await after(400)).toEqual([]);
});

it("many receipts of a singleton are a finding that names receiptLifetimeMs, without a command", () => {
  const nearLimit = [{ type: "billing", of: "receipts", used: 600_000, limit: 1_000_000 }];
  const report = { reports: [{ explanation: { actors: { storage: { nearLimit } } } }] };
  expect(limitFindings(report as unknown as ClusterReport)).toEqual([
    {
      code: "RECEIPTS_NEAR_LIMIT",
      severity: "notice",
      what: expect.stringContaining("the singleton billing"),
      todo: expect.stringContaining("receiptLifetimeMs"),
      more: "600,000 of 1,000,000 (60 %).",
    },
  ]);
});

it("the confirmation of an erasure mentions undelivered sends", () => {
  const erase = REPAIRS.find(({ path }) => path === "erase");
  expect(erase?.warning?.({ type: "wallet", key: "ada" })).toContain("undelivered sends");
});

it("sends that wait behind many stuck receivers are a finding for as long as they wait", async () => {
  class Shop extends DistributedActor.with("order") {
    order(key: string, note: string): void {
      this.context.storage.send(this.context.entity(Inbox, key)).add(note);
    }
  }
  let isBroken = true;
  class Inbox extends DistributedActor.with("add") {
    add(note: string): void {
      if (isBroken && note !== "") throw new Error("no notes");
    }
  }
  const { clock, findings, node, options } = await bank();
  const shop = entities(node)
    .host("shop", { ...options(), actor: Shop, maxStorageBytes: 120_000 })
    .get("berlin");
  entities(node).host("inbox", { ...options(), actor: Inbox, retrySends: true });
  const held = () => findings().filter(({ code }) => code === "SENDS_HELD_UP");
  for (const key of ["a", "b", "c", "d"]) await clock.settle(shop.order(key, "x".repeat(100_000)));
  await clock.advance(1_000);
  for (const key of ["ada", "bob"]) await clock.settle(shop.order(key, ""));
  expect(held()).toEqual([]);
  for (const ms of [20_000, 300_000, 3_600_000]) {
    await clock.advance(ms);
    expect(held()).toMatchObject([
      {
        what: expect.stringContaining('from shop "berlin" to all keys of inbox wait'),
        more: "2 sends have not been tried.",
        command: "rollcall entity shop berlin",
      },
    ]);
  }
  isBroken = false;
  await clock.until(() => findings().every(({ code }) => code !== "SENDS_STUCK"), 3_600_000);
  await clock.advance(1_000);
  expect(held()).toEqual([]);
});
