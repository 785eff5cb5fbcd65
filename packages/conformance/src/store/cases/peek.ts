import type { Store } from "@rollcall/core/store";
import { check, outcome } from "../../verdict.js";
import { group } from "../context/context.js";
import {
  AT,
  type Change,
  claim,
  commit,
  holds,
  idOf,
  keysOf,
  numbered,
  put,
  same,
  writeOf,
} from "../context/records.js";

async function peekAll(store: Store, ids: readonly Change[] = [{}]): Promise<unknown> {
  return await store.peek?.(ids.map((id) => idOf(id)));
}

/** Reading without fencing. */
export const peek = group("peek", (it) => {
  it("peek sees the latest commit of another node", ["peek"], async (context) => {
    const [owner, other] = await context.createTwo();
    let version = await claim(owner);
    for (const state of ["first", "", '{ "b": 1.0, "a": "e\u0301\\\\" } ', "last"]) {
      await commit(owner, writeOf(version++, { state }));
      same(await peekAll(other), [state], "peek", "read the exact state from the primary, without a cache");
    }
  });

  it("peek gives null for a record that is missing, empty or removed", ["peek"], async (context) => {
    const [owner, other] = await context.createTwo();
    await put(owner, { key: "empty", alarms: { expire: AT } }, { key: "removed", state: "old" });
    await put(owner, { key: "removed", state: null, isLast: true });
    const ids = ["missing", "empty", "removed"].map((key) => ({ key }));
    same(await peekAll(other, ids), [null, null, null], "peek", "return null for each record without a state");
  });

  it("peek returns states in the order of its ids", ["peek"], async (context) => {
    const store = await context.create();
    const records = ["shop/$/tenures", "shop/$/slots"].flatMap((collection) =>
      numbered(50).map((key) => ({ collection, key, state: `${collection} ${key}` })),
    );
    await put(store, ...records);
    const ids = records.toReversed().toSpliced(30, 0, { collection: "shop/$/slots", key: "K0001", state: "" });
    const expected = ids.map(({ state }) => state || null);
    const advice = "return one result for each collection and key, in the order of the ids";
    same(await peekAll(store, ids), expected, "peek", advice);
    same(await peekAll(store, []), [], "peek", advice);
  });

  it("peek fences no write", ["peek"], async (context) => {
    const [owner, other] = await context.createTwo();
    const content = { state: "kept", alarms: { expire: AT } };
    const version = await claim(owner);
    await commit(owner, writeOf(version, content));
    await peekAll(other);
    same(await owner.commit([writeOf(version + 1)]), ["ok"], "commit", "peek must not change the version");
    await holds(owner, content, "peek must change nothing");
  });

  it("peek creates no record", ["peek"], async (context) => {
    const store = await context.create();
    await peekAll(store);
    const advice = "only claim creates records";
    for (const version of [0, 1]) same(await store.commit([writeOf(version)]), ["fenced"], "commit", advice);
    same(await keysOf(store), [], "keys", advice);
  });

  it("peek rejects while the database refuses connections", ["peek", "door"], async (context) => {
    const { store, door } = await context.createWithDoor();
    await put(store, { state: "kept" });
    await door.refuse();
    const { state } = await outcome(peekAll(store), context.timing.settleMs);
    check(state === "rejected", `peek is ${state} instead of rejected: never turn an error into a result.`);
  });
});
