import type { DueAlarm, Store } from "@rollcall/core/store";
import { group } from "../context/context.js";
import { AT, claim, dueOf, keysOf, numbered, put, same } from "../context/records.js";
import { TRICKY } from "./contents.js";

const alarmAt = (key: string, at: number, shard = 0) => ({ key, shard, alarms: { expire: at } });

/** Reads pages until one is short, or until there are more than `most` alarms. */
async function pagesOfDue(store: Store, limit: number, most: number): Promise<DueAlarm[]> {
  const all: DueAlarm[] = [];
  for (;;) {
    const page = await dueOf(store, { limit, after: all.at(-1) });
    all.push(...page);
    if (page.length < limit || all.length > most) return all;
  }
}

/** How a node finds its alarms. */
export const due = group("due", (it) => {
  it("due lists alarms by time and then by key", [], async (context) => {
    const store = await context.create();
    const several = { key: "b", shard: 2, alarms: { a: AT + 2, b: 999 } };
    await put(store, alarmAt("c", AT, 0), several, alarmAt("d", AT + 1, 3), alarmAt("a", AT, 1));
    const found = (await dueOf(store)).map(({ at, key }) => `${key} ${at}`);
    const expected = ["b 999", `a ${AT}`, `c ${AT}`, `d ${AT + 1}`, `b ${AT + 2}`];
    same(found, expected, "due", "order the alarms of all shards by their time as a number, and then by key");
  });

  it("due lists alarms up to and including its time", [], async (context) => {
    const store = await context.create();
    await put(store, alarmAt("a", AT - 1), alarmAt("b", AT), alarmAt("c", AT + 1));
    const keys = (await dueOf(store, { until: AT })).map(({ key }) => key);
    same(keys, ["a", "b"], "due", "until is inclusive");
  });

  it("due lists only the given shards, and fills its page from them", [], async (context) => {
    const store = await context.create();
    await put(store, ...[5, 6, 7, 1_023, 0, 1].map((shard, index) => alarmAt(`k${shard}`, AT + index, shard)));
    const keysIn = async (shards: number[]) => (await dueOf(store, { shards, limit: 2 })).map(({ key }) => key);
    const advice = "select by shard first, and apply the limit after that";
    same(await keysIn([1, 0, 1_023]), ["k1023", "k0"], "due", advice);
    same(await keysIn([1]), ["k1"], "due", advice);
    same(await keysIn([2]), [], "due", advice);
    same(await keysIn([]), [], "due without shards", advice);
  });

  it("pages of due list each alarm once, also if many have the same time", [], async (context) => {
    const store = await context.create();
    const alarms = numbered(60).map((key, index) => ({ key, at: AT + 2 - Math.floor(index / 20) }));
    await put(store, ...alarms.map(({ at, key }, index) => alarmAt(key, at, index % 7)).toReversed());
    const expected = alarms.toSorted((one, other) => one.at - other.at);
    const advice = "list at most limit alarms, whose pair of time and key is above that of after";
    same(await dueOf(store, { limit: 7 }), expected.slice(0, 7), "due", advice);
    same(await pagesOfDue(store, 7, alarms.length), expected, "the pages of due", advice);
  });

  it("a page of due can follow an alarm that no longer exists", [], async (context) => {
    const store = await context.create();
    await put(store, alarmAt("a", AT), alarmAt("b", AT), alarmAt("c", AT));
    await put(store, { key: "b", alarms: { expire: null } });
    const page = await dueOf(store, { after: { key: "b", at: AT } });
    same(page, [{ key: "c", at: AT }], "due", "compare with after, and do not search for it");
  });

  it("pages of due have one order for all keys", [], async (context) => {
    const store = await context.create();
    await put(store, ...TRICKY.map((key) => alarmAt(key, AT)));
    const keys = (await pagesOfDue(store, 1, TRICKY.length)).map(({ key }) => key);
    same(keys.toSorted(), TRICKY.toSorted(), "the pages of due", "sort and compare keys in the same way");
  });

  it("dueOfAll gives each query its own page, in the order of the queries", ["dueOfAll"], async (context) => {
    const store = await context.create();
    const collections = numbered(64)
      .map((name) => `shop/type-${name}`)
      .toReversed();
    // Each fifth collection has no alarm.
    const inUse = collections.filter((_, index) => index % 5 > 0);
    const alarms = ["d", "c", "b", "a"].map((key, shard) => alarmAt(key, AT + (shard >> 1), shard));
    await put(
      store,
      ...inUse.flatMap((collection) =>
        alarms.map((alarm) => ({ ...alarm, collection, key: `${alarm.key} ${collection}` })),
      ),
    );
    const queries = collections.map((collection, index) => ({
      collection,
      shards: [0, 1, 2, 3].slice(index % 3),
      until: AT + (index % 2),
      limit: 1 + (index % 7),
    }));
    const expected: DueAlarm[][] = [];
    for (const query of queries) expected.push(await dueOf(store, query));
    for (const count of [64, 3, 1]) {
      const pages = await store.dueOfAll?.(queries.slice(0, count));
      const found = pages?.map((page) => page.map(({ at, key }) => ({ key, at })));
      same(
        found,
        expected.slice(0, count),
        "dueOfAll",
        "apply the shards, the time and the limit of each query to its page alone",
      );
    }
  });
});

/** How a node finds the records that no actor has loaded. */
export const keys = group("keys", (it) => {
  it("keys lists each record with a state or an alarm once", [], async (context) => {
    const store = await context.create();
    const alarms = { first: AT, second: AT };
    await put(store, { key: "c", state: "c", alarms }, { key: "a", state: "a" }, { key: "b", alarms });
    same(await keysOf(store), ["a", "b", "c"], "keys", "a state or an alarm is enough, and each key is listed once");
  });

  it("keys skips empty records, and fills its page", [], async (context) => {
    const store = await context.create();
    await claim(store, { key: "a" });
    await put(store, { key: "b", state: "b" }, alarmAt("c", AT), { key: "d", state: "d" }, alarmAt("e", AT));
    await put(store, { key: "b", state: null }, { key: "c", alarms: { expire: null } });
    same(await keysOf(store, "", 2), ["d", "e"], "keys", "skip empty records first, and apply the limit after that");
  });

  it("a page of keys starts at its first key, or at the next one", [], async (context) => {
    const store = await context.create();
    await put(store, ...["d", "b", "e", "a"].map((key) => ({ key, state: key })));
    const advice = "list at most limit keys that are not below from";
    same(await keysOf(store, "b", 2), ["b", "d"], "keys", advice);
    same(await keysOf(store, "c", 3), ["d", "e"], "keys", advice);
    same(await keysOf(store, "f", 1), [], "keys", advice);
  });

  it("pages of keys have one order for all keys", [], async (context) => {
    const store = await context.create();
    await put(store, ...TRICKY.map((key) => ({ key, state: "state" })));
    const all = await keysOf(store);
    const advice = "sort and compare keys in the same way";
    same(all.toSorted(), TRICKY.toSorted(), "keys", advice);
    for (const [index, key] of all.entries()) {
      same(await keysOf(store, key, 2), all.slice(index, index + 2), `keys from ${JSON.stringify(key)}`, advice);
    }
  });
});
