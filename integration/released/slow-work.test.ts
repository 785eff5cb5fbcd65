import type * as Actors from "@rollcall/cluster/actors";
import type * as Entities from "@rollcall/entities";
import { expect, it } from "vitest";
import { SIXTH_RELEASE } from "./releases.ts";
import { load } from "./support/mixed-world.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";
import { WalletWorld } from "./support/wallet-world.ts";
import type { WalletNode } from "./support/wallets.ts";

const release = await findRelease(SIXTH_RELEASE);
const ada = ({ wallets }: WalletNode) => wallets.get("ada");

it(`a task is refused with the address of a host of ${SIXTH_RELEASE}`, async () => {
  await using world = await WalletWorld.create();
  const [old, { system, wallets }] = [await world.add(release), await world.add(TODAY)];
  const key = [..."abcdefghijklmnop"].find((each) => wallets.ownerOf(each) === String(system.cluster.self)) as string;
  const message = `${old.system.cluster.self.address} runs a release of Rollcall without tasks`;
  await expect(world.clock.settle(wallets.get(key).earn())).rejects.toThrow(message);
});

it(`a task outlasts a rollback to ${SIXTH_RELEASE}, which opens its key once the task has ended`, async () => {
  await using world = await WalletWorld.create();
  const { clock } = world;
  const first = await world.add(TODAY);
  await clock.settle(ada(first).earn());
  world.kill(first.system);
  await clock.advance(60_000);
  const old = await world.add(release);
  await clock.advance(30_000);
  await expect(clock.settle(ada(old).add(0))).rejects.toThrow("format 4 of a later release");
  const current = await world.replace(old, TODAY);
  await clock.advance(30_000);
  expect(await clock.settle(ada(await world.replace(current, release)).add(0))).toBe(100);
});

it(`a reader of ${SIXTH_RELEASE} follows a list as an ordinary stream, and is told when that ends`, async () => {
  await using world = await WalletWorld.create();
  const [{ wallets }, { system }] = [await world.add(release), await world.add(TODAY)];
  const key = [..."abcdefghijklmnop"].find((each) => wallets.ownerOf(each) === String(system.cluster.self)) as string;
  const notes = wallets.get(key).follow();
  const [first] = await world.clock.settle(Promise.all([notes.next(), wallets.get(key).note(["one"])]));
  expect(first.value).toEqual([0, "one"]);
  const [next] = await world.clock.settle(Promise.allSettled([notes.next(), system.shutdown()]));
  expect(next).toMatchObject({ reason: { code: "ACTOR_STOPPED" } });
});

it(`a method can be a query on one node while a node of ${SIXTH_RELEASE} calls and hosts it`, async () => {
  await using world = await WalletWorld.create();
  const hosts = await Array.fromAsync([release, TODAY], async (packages) => {
    const { system } = await world.add(packages);
    const { DistributedActor } = load<typeof Actors>(packages, "@rollcall/cluster/actors");
    class Counter extends DistributedActor.with("add", packages === TODAY ? { queries: ["read"] } : "read") {
      add(): Actors.ActorRef<Counter> {
        this.context.storage.set("count", this.read() + 1);
        return this.context.ref<Counter>();
      }
      read(): number {
        return this.context.storage.get<number>("count") ?? 0;
      }
    }
    return load<typeof Entities>(packages, "@rollcall/entities")
      .entities(system)
      .host("counter", {
        actor: Counter,
        store: world.simulated.store.connect(world.clockOf(system), system.cluster.self.host),
      });
  });
  await world.clock.advance(5_000);
  for (const [at, counters] of hosts.entries()) {
    const counts = [..."abcdefghij"].map(async (key) => await (await counters.get(key).add()).read());
    expect(new Set(await world.clock.settle(Promise.all(counts)))).toEqual(new Set([at + 1]));
  }
});
