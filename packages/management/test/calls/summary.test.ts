import { DistributedActor, receptionKey } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import type { NodesReport } from "@rollcall/management";
import { expect, it } from "vitest";
import { summariseCalls } from "../../src/findings/calls.js";
import { findPools } from "../../src/findings/pools.js";
import { pictureFrom } from "../support/picture.js";
import { ManagedCluster } from "../support/world.js";

class Account extends DistributedActor.with("pay", "credit") {
  pay(): void {
    for (const cents of [1, 0, -1]) this.context.storage.send(this.context.entity(Account, "b")).credit(cents);
  }

  credit(cents: number): void {
    if (cents <= 0) throw Object.assign(new Error("refused"), { expected: cents === 0 });
  }

  onSendFailed(): void {}
}

it("a send counts as one call, and as an error if its receiver rejects it", async () => {
  await using world = new ManagedCluster();
  const systems = await world.form(2);
  world.manage(systems);
  const accounts = entities(systems[0]).host("account", { actor: Account, store: world.store.connect() });
  await world.clock.settle(accounts.get("a").pay());
  await world.clock.advance(2_000);
  const { nodes } = (await world.ask(systems[0], "/nodes")).report as NodesReport;
  const { errors, methods } = summariseCalls({ reports: nodes });
  expect(methods[0]).toMatchObject({ actorClass: "Account", method: "credit", calls: 3, errors: 1, expectedErrors: 1 });
  expect(errors).toBe(1);
});

it("the totals are the sums of the methods, also if a caller gives no report or lacks the class", () => {
  const of = (actorClass: string, method: string) => ({ actorClass, method, calls: 5, errors: 2, meanMs: 0, maxMs: 0 });
  const calls = { sinceMs: 1, minutes: [], methods: [of("Account", "pay"), of("Account", "credit")] };
  const madeCalls = { sinceMs: 1, minutes: [{ at: 0, calls: 5, errors: 2 }], methods: [of("unknown", "pay")] };
  const summary = summariseCalls({ reports: [{ node: "a", calls, madeCalls }] });
  expect(summary).toMatchObject({ calls: 10, errors: 4, methods: calls.methods });
});

it("a pool is summed up over the members that call it", async () => {
  await using world = new ManagedCluster();
  const systems = await world.form(2);
  const [first] = systems;
  const key = receptionKey<Account>("accounts");
  const calls = systems.map((system) => system.pool(key).credit(1));
  expect(findPools(pictureFrom(world, first))).toMatchObject([{ actors: 0, callers: 2, waitingCalls: 2 }]);
  first.receptionist.register(key, first.spawn(Account));
  await world.clock.settle(Promise.all(calls));
  expect(findPools(pictureFrom(world, first))).toMatchObject([{ key: "accounts", actors: 1, waitingCalls: 0 }]);
});
