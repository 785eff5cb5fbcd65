import { sleep } from "@rollcall/core";
import type { RecordId, RecordWrite } from "@rollcall/core/store";
import { expect, it } from "vitest";
import { keysUpTo, StoredWorld } from "../support/stored-world.js";

/** Notes the requests that are no renewals. A commit takes the time that `commitMs` says. */
class MeteredWorld extends StoredWorld {
  readonly requests: (readonly (RecordId & Partial<RecordWrite>)[])[] = [];
  commitMs = (_: readonly RecordWrite[]) => 0;

  override wrap: StoredWorld["wrap"] = (store) => ({
    ...store,
    claim: (ids, request) => {
      this.requests.push(ids);
      return store.claim(ids, request);
    },
    commit: async (writes, request) => {
      if (!writes[0]?.collection.endsWith("tenures")) this.requests.push(writes);
      await sleep(this.clock, this.commitMs(writes), request?.signal);
      return await store.commit(writes, request);
    },
  });
}

it("a running node makes two requests for the load and the first write of a key, also after idle minutes", async () => {
  await using world = new MeteredWorld({ idleMs: 600_000 });
  const { boxes } = await world.add();
  for (const key of keysUpTo(5)) await world.outcome(boxes.get(key).add());
  await world.clock.advance(120_000);
  world.requests.length = 0;
  for (const key of keysUpTo(20)) await world.outcome(boxes.get(`new-${key}`).add());
  expect(world.requests).toHaveLength(40);
});

it("a node with a few keys locks only their shards", async () => {
  await using world = new MeteredWorld();
  const { boxes } = await world.add();
  for (const key of keysUpTo(3)) await world.outcome(boxes.get(key).add());
  expect(Math.max(...world.requests.map(({ length }) => length))).toBe(2);
});

it("locking ahead fails no call on a database that is slow for each row", async () => {
  await using world = new MeteredWorld();
  const { boxes } = await world.add();
  world.commitMs = ({ length }) => 8 * length;
  for (const key of keysUpTo(20)) expect(await world.outcome(boxes.get(key).add())).toBe(1);
});

it("a commit has a bounded number of alarms", async () => {
  await using world = new MeteredWorld();
  const { boxes } = await world.add();
  await world.outcome(Promise.all(keysUpTo(30).map((key) => boxes.get(key).add())));
  const plan = (key: string) =>
    world.call(boxes.get(key), (storage) => {
      for (const name of keysUpTo(1_000)) storage.setAlarm(name, 4e12);
    });
  await world.clock.settle(Promise.all(keysUpTo(30).map(plan)));
  const rows = world.requests.map((writes) => writes.flatMap(({ alarms = [] }) => alarms).length);
  expect([Math.max(...rows), rows.reduce((sum, each) => sum + each)]).toEqual([5_000, 30_000]);
});

it("a small write does not wait for the commit of a large state", async () => {
  await using world = new MeteredWorld();
  const { boxes } = await world.add();
  await world.outcome(Promise.all([boxes.get("small").add(), boxes.get("large").add()]));
  world.commitMs = (writes) => (writes.some(({ key }) => key === "large") ? 500 : 0);
  const began = world.clock.now();
  const large = world.call(boxes.get("large"), (storage) => storage.set("text", "あ".repeat(200_000)));
  for (const _ of keysUpTo(10)) await world.outcome(boxes.get("small").add());
  expect(world.clock.now() - began).toBeLessThan(100);
  await world.clock.settle(large);
});

it.each([1, 31, 32, 100])("the node that takes over %i due alarms finds them with few requests", async (count) => {
  await using world = new StoredWorld();
  const { boxes, system } = await world.add();
  const at = Math.ceil(world.now + 20_000);
  const set = (key: string) => world.call(boxes.get(key), (storage) => storage.setAlarm("ring", at));
  await world.clock.settle(Promise.all(keysUpTo(count).map(set)));
  await world.clock.settle(system.shutdown());
  await world.clock.advance(30_000);
  const firedBefore: number[] = [];
  world.wrap = (store) => ({
    ...store,
    async due(query, request) {
      firedBefore.push(world.fired.length);
      await sleep(world.clock, 200, request?.signal);
      return await store.due(query, request);
    },
  });
  await world.add();
  await world.clock.advance(10_000);
  expect(world.fired).toHaveLength(count);
  // The first page has 32 alarms. If it is full, a second request lists all.
  expect(firedBefore.filter((fired) => fired === 0)).toHaveLength(count < 32 ? 1 : 2);
});
