import { sleep } from "@rollcall/core";
import type { RecordId, StoreRequest } from "@rollcall/core/store";
import { entities, rendezvous } from "@rollcall/entities";
import { expect, it } from "vitest";
import { codeOf } from "../../support/misbehaving-world.js";
import { addMany, Box, keysUpTo, type StoredNode, StoredWorld } from "../../support/stored-world.js";

type Kind = "claim" | "commit" | "read";
type Send<Id, Result> = (ids: readonly Id[], request?: StoreRequest) => Promise<Result>;

const areLocks = (ids: readonly RecordId[]) => ids.some(({ collection }) => collection.endsWith("/$/slots"));

/** A request takes effect after the time that `delayMs` says. */
class SlowWorld extends StoredWorld {
  delayMs = (_kind: Kind, _ids: readonly RecordId[]) => 0;

  override wrap: StoredWorld["wrap"] = (store) => ({
    ...store,
    claim: this.#delayed("claim", store.claim),
    commit: this.#delayed("commit", store.commit),
    ...(store.peek && { peek: this.#delayed("read", store.peek) }),
    ...(store.read && { read: this.#delayed("read", store.read) }),
  });

  get lockedShards(): number {
    const lockOf = (shard: number) => this.store.read({ collection: "simulated/$/slots", key: `box/${shard}` });
    return keysUpTo(1_024).filter((_, shard) => lockOf(shard)?.state).length;
  }

  /** Uses enough keys for a node to lock ahead. */
  async warmUp({ boxes }: StoredNode): Promise<void> {
    for (const key of keysUpTo(5)) await this.outcome(boxes.get(key).add());
    await this.clock.advance(1_000);
  }

  #delayed<Id extends RecordId, Result>(kind: Kind, send: Send<Id, Result>): Send<Id, Result> {
    return async (ids, request) => {
      await sleep(this.clock, this.delayMs(kind, ids), request?.signal);
      return await send(ids, request);
    };
  }
}

it.each([
  { requestMs: 400, rowMs: 1 },
  { requestMs: 20, rowMs: 15 },
])("a deploy fails no call if a request takes $requestMs ms and a row $rowMs ms", async ({ requestMs, rowMs }) => {
  await using world = new SlowWorld({ placement: rendezvous() });
  world.delayMs = (kind, { length }) => requestMs + (kind === "read" ? 0 : rowMs * length);
  const [old, caller] = (await addMany(world, 3)) as [StoredNode, StoredNode];
  const outcomes = keysUpTo(120).map(async (key, at) => {
    await sleep(world.clock, 150 * at);
    return await caller.boxes.get(key).add().catch(codeOf);
  });
  await world.clock.advance(8_000);
  await world.clock.settle(old.system.shutdown());
  await world.clock.advance(4_000);
  await world.add();
  expect(new Set(await world.clock.settle(Promise.all(outcomes)))).toEqual(new Set([1]));
});

it("a timer that has read a write which is lost with its instance calls no other actor", async () => {
  await using world = new StoredWorld({ hookTimeoutMs: 1_000 });
  const { boxes } = await world.add();
  const hanging = world.call(boxes.get("a"), (storage, { clock }) => {
    storage.set("count", 5);
    // biome-ignore lint/nursery/noMisusedPromises: the clock of an actor takes asynchronous callbacks
    clock.schedule(10, async () => {
      const count = storage.get<number>("count");
      await sleep(world.clock, 20_000);
      await boxes.get("b").add(count).catch(codeOf);
    });
    return new Promise(() => {});
  });
  await world.outcome(hanging);
  await world.add();
  await world.clock.advance(30_000);
  expect([world.stored("a"), world.stored("b")]).toEqual([undefined, undefined]);
});

it.each(["joins", "leaves"])("a running key does not wait for the unused locks when a node %s", async (event) => {
  await using world = new SlowWorld();
  const [caller, owner] = (await addMany(world, 2)) as [StoredNode, StoredNode];
  await world.warmUp(caller);
  expect(world.lockedShards).toBe(1_024);
  world.delayMs = (_, ids) => (areLocks(ids) && ids.length > 6 ? 2_500 : 0);
  await (event === "joins" ? world.add() : world.clock.settle(owner.system.shutdown()));
  const began = world.clock.now();
  const counts = await world.outcome(Promise.all(keysUpTo(5).map((key) => caller.boxes.get(key).add())));
  expect(counts).toEqual([2, 2, 2, 2, 2]);
  expect(world.clock.now() - began).toBeLessThan(200);
});

it("the next owner of a shard does not keep fencing the slow commit that gives the shard back", async () => {
  await using world = new SlowWorld();
  const system = await world.start();
  const store = world.wrap(world.storeOf(system));
  const boxes = world.host(system, { store });
  await world.clock.advance(2_000);
  await world.outcome(boxes.get("moved").add());
  // Another type keeps the tenure of the node alive.
  const others = entities(system).host("other", { actor: Box, handsOverCache: true, store }, world);
  await world.outcome(others.get("stays").add());
  world.delayMs = (kind, ids) => (kind === "commit" && areLocks(ids) ? 800 : 0);
  const outcomes = keysUpTo(50).map(async (_, at) => {
    await sleep(world.clock, 100 * at);
    return await boxes.get("moved").add(0).catch(codeOf);
  });
  await world.add();
  expect(new Set(await world.clock.settle(Promise.all(outcomes)))).toEqual(new Set([1]));
});
