import type { Store, StoreSnapshot } from "@rollcall/core/store";
import { check, fail, outcome, within } from "../../verdict.js";
import { group } from "../context/context.js";
import { AT, type Change, contentOf, idOf, KEY, numbered, put, same } from "../context/records.js";

const EARLIER = { state: "earlier", alarms: { expire: AT } };
const LATER = { state: "later", alarms: { expire: null, remind: AT + 1 } };
/** More than the connections of a usual pool. */
const MANY = 12;

async function open(store: Store): Promise<StoreSnapshot> {
  return (await store.snapshot?.()) ?? fail("snapshot gave undefined, although the same server has had snapshots.");
}

async function contentsIn(snapshot: StoreSnapshot, ids: readonly Change[] = [{}]) {
  return (await snapshot.read(ids.map((id) => idOf(id)))).map((record) => record && contentOf(record));
}

function keysIn(snapshot: StoreSnapshot, from = "", limit = 1_000): Promise<readonly string[]> {
  return snapshot.keys({ collection: idOf().collection, from, limit });
}

/** Reading all records as they were at one moment. */
export const snapshots = group("snapshots", (it) => {
  it("snapshot shows each earlier commit, as keys and read do", ["snapshot"], async (context) => {
    const [owner, other] = await context.createTwo();
    const keys = numbered(5);
    await put(owner, ...keys.map((key) => ({ key, state: key, alarms: { [key]: AT } })), { key: "empty" });
    await using snapshot = await open(other);
    const advice = "include each commit that has resolved, and follow the rules of the methods of the store";
    same(await keysIn(snapshot), keys, "keys of the snapshot", advice);
    same(await keysIn(snapshot, keys[1], 2), keys.slice(1, 3), "a page of keys of the snapshot", advice);
    const asked = [...keys.toReversed(), "missing"].map((key) => ({ key }));
    const expected = asked.map(({ key }) => (key === "missing" ? null : { state: key, alarms: { [key]: AT } }));
    same(await contentsIn(snapshot, asked), expected, "read of the snapshot", advice);
    same(await snapshot.collections(), [idOf().collection], "collections of the snapshot", advice);
  });

  it("snapshot fixes its moment before it resolves", ["snapshot"], async (context) => {
    const [owner, other] = await context.createTwo();
    await put(owner, EARLIER);
    await using snapshot = await open(other);
    await put(owner, LATER);
    const advice = "read something before you resolve, because many databases take the snapshot at the first read";
    same(await contentsIn(snapshot), [EARLIER], "read of the snapshot", advice);
  });

  it("snapshot hides later changes, removals and new records from each method", ["snapshot"], async (context) => {
    const [owner, other] = await context.createTwo();
    await put(owner, EARLIER, { key: "removed", state: "kept" });
    await using snapshot = await open(other);
    await contentsIn(snapshot);
    await put(owner, LATER, { key: "removed", state: null, isLast: true });
    await put(other, { key: "new", state: "new" }, { collection: "shop/order", state: "new" });
    const advice = "use the same transaction for all methods of a snapshot, and for no other request";
    same(await keysIn(snapshot), [KEY, "removed"], "keys of the snapshot", advice);
    const expected = [EARLIER, { state: "kept", alarms: {} }, null];
    same(
      await contentsIn(snapshot, [{}, { key: "removed" }, { key: "new" }]),
      expected,
      "read of the snapshot",
      advice,
    );
    same(await snapshot.collections(), [idOf().collection], "collections of the snapshot", advice);
  });

  it("snapshot delays no claim and no commit", ["snapshot"], async (context) => {
    const [owner, other] = await context.createTwo();
    await put(owner, EARLIER);
    await using snapshot = await open(other);
    await keysIn(snapshot);
    await contentsIn(snapshot);
    for (const store of [owner, other]) {
      await within(put(store, LATER), context.timing.settleMs, "a write waits for a snapshot: read without locks");
    }
  });

  it("snapshot frees its connection when it is disposed", ["snapshot"], async (context) => {
    const store = await context.create();
    for (let round = 0; round < MANY; round++) {
      const content = { state: `round ${round}`, alarms: {} };
      await put(store, content);
      const advice = "end the transaction and free the connection of a snapshot that is disposed";
      await using snapshot = await within(open(store), context.timing.settleMs, `snapshot waits: ${advice}`);
      same(await contentsIn(snapshot), [content], "read of a new snapshot", advice);
    }
  });

  it("snapshot does not continue at a later moment after an outage", ["snapshot", "door"], async (context) => {
    const { store, door } = await context.createWithDoor();
    const owner = await context.create();
    await put(owner, EARLIER);
    await using snapshot = await open(store);
    await door.refuse();
    await put(owner, LATER);
    await door.open();
    for (let round = 0; round < 2; round++) {
      const result = await outcome(contentsIn(snapshot), context.timing.settleMs);
      check(result.state !== "pending", "read of the snapshot is pending: give each request a timeout.");
      if (result.state !== "fulfilled") continue;
      same(
        result.value,
        [EARLIER],
        "read of the snapshot",
        "reject instead of repeating a request on a new connection",
      );
    }
  });

  it("snapshot rejects while the database does not respond", ["snapshot", "door"], async (context) => {
    const { store, door } = await context.createWithDoor();
    await put(store, EARLIER);
    await door.stall();
    const { state } = await outcome(open(store), context.timing.settleMs);
    check(state === "rejected", `snapshot is ${state} instead of rejected: give it a timeout, as defineStore does.`);
  });
});
