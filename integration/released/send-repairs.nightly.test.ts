import type * as Management from "@rollcall/management";
import { expect, it } from "vitest";
import { FIFTH_RELEASE } from "./releases.ts";
import { load } from "./support/mixed-world.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";
import { WalletWorld } from "./support/wallet-world.ts";

const release = await findRelease(FIFTH_RELEASE);
const token = "the-token-of-this-test";

it(`an owner of release ${FIFTH_RELEASE} refuses to repair a send, and the error says why`, async () => {
  await using world = await WalletWorld.create();
  const [owner, asked] = [await world.add(release), await world.add(TODAY, "bank")];
  const message = expect.stringContaining("runs an older release, which has no dropSend(). Upgrade it.");
  load<typeof Management>(release, "@rollcall/management").managementHandler(owner.system, { token });
  await using server = await load<typeof Management>(TODAY, "@rollcall/management").managementServer(asked.system, {
    port: 0,
    token,
  });
  let report: unknown;
  const request = fetch(`${server.url}/entity/drop-send`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: JSON.stringify({ type: "wallet", key: "ada", send: "any.1" }),
  }).then(async (response) => {
    report = await response.json();
  });
  await Promise.all([request, expect.poll(() => world.clock.advance(100).then(() => report)).toBeDefined()]);
  expect(report).toMatchObject({ error: { message } });
  expect(await world.failureOf(asked.proxy("wallet").dropSend("ada", "any.1"))).toMatchObject({ message });
});

it(`sends of release ${FIFTH_RELEASE} can be repaired, and that release delivers the rest after a rollback`, async () => {
  await using world = await WalletWorld.create();
  const { clock } = world;
  const [first, bank] = [await world.add(release), await world.add(release, "bank")];
  const pay = (amount: number) => clock.settle(first.wallets.get("ada").pay("bob", amount, "bank"));
  for (const wallet of [first.wallets.get("ada"), first.proxy("bank").get("bob")])
    await clock.settle(wallet.freeze(true));
  await pay(1);
  await clock.advance(1_000);
  await clock.settle(bank.wallets.get("bob").freeze(false));
  await clock.settle(bank.system.shutdown());
  for (const amount of [10, 100]) await pay(amount);

  const current = await world.replace(first, TODAY);
  const { sends: [rejected, pending] = [] } = await clock.settle(current.wallets.inspect("ada"));
  await clock.settle(current.wallets.deliverSend("ada", `${rejected?.id}`));
  await clock.settle(current.wallets.dropSend("ada", `${pending?.id}`));

  const bob = (await world.replace(current, release)).proxy("bank").get("bob");
  await world.add(release, "bank");
  await clock.advance(120_000);
  expect(await clock.settle(bob.add(0))).toBe(101);
});
