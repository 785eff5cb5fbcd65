import type { RecordId, StoredRecord } from "@rollcall/core/store";
import { check, outcome } from "../../verdict.js";
import { group, type StoreContext } from "../context/context.js";
import { AT, claim, commit, contentOf, EMPTY, idOf, numbered, put, same, writeOf } from "../context/records.js";

type Loaded = readonly (StoredRecord | null)[] | undefined;

const contentsOf = (records: Loaded) => records?.map((record) => record && contentOf(record));

/** A store may ignore `maxBytes`. A result that ends early has to be the first records, and to reach the limit. */
async function loadsInParts(context: StoreContext, method: "claim" | "read"): Promise<void> {
  const store = await context.create();
  const contents = numbered(6).map((key) => ({ state: key.padEnd(100, "x"), alarms: { expire: AT } }));
  const ids: RecordId[] = numbered(6)
    .toReversed()
    .map((key) => idOf({ key }));
  await put(store, ...ids.map((id, at) => ({ ...id, ...contents[at] })));
  for (const [maxBytes, least] of [
    [1, 1],
    [250, 3],
    [10_000, 6],
  ] as const) {
    const found = contentsOf(await store[method]?.(ids, { maxBytes })) ?? [];
    const what = `${method} with maxBytes ${maxBytes}`;
    check(found.length >= least, `${what} gave ${found.length} records: include the one that reaches the limit.`);
    same(found, contents.slice(0, found.length), what, "return the first records, whole and in the order of the ids");
  }
}

/** Reading whole records, limits of size, and the list of collections. */
export const loads = group("loads", (it) => {
  it("read returns the latest records with their versions, in the order of its ids", ["read"], async (context) => {
    const [owner, other] = await context.createTwo();
    await claim(owner, { key: "empty" });
    let version = await claim(owner);
    for (const state of ["first", ""]) {
      const content = { state, alarms: { expire: AT, remind: AT + (version % 1_000) } };
      await commit(owner, writeOf(version++, content));
      const found = await other.read?.(["missing", "empty", "alice"].map((key) => idOf({ key })));
      same(contentsOf(found), [null, EMPTY, content], "read", "return each whole record, and null for a missing one");
      same(found?.[2]?.version, version, "the version from read", "return the version that the next write needs");
    }
  });

  it("read changes nothing", ["read"], async (context) => {
    const [owner, other] = await context.createTwo();
    const version = await claim(owner);
    const ids = [idOf(), idOf({ key: "missing" })];
    await other.read?.(ids);
    same((await other.read?.(ids))?.[1], null, "read", "only claim creates records");
    same(await owner.commit([writeOf(version)]), ["ok"], "commit", "read must not change the version");
  });

  it("read rejects while the database refuses connections", ["read", "door"], async (context) => {
    const { store, door } = await context.createWithDoor();
    await put(store, { state: "kept" });
    await door.refuse();
    const { state } = await outcome(Promise.resolve(store.read?.([idOf()])), context.timing.settleMs);
    check(state === "rejected", `read is ${state} instead of rejected: never turn an error into a result.`);
  });

  it("a claim with maxBytes ends no earlier than at that size", [], (context) => loadsInParts(context, "claim"));

  it("a read with maxBytes ends no earlier than at that size", ["read"], (context) => loadsInParts(context, "read"));

  it("collections lists each collection with a record once", ["collections"], async (context) => {
    const [owner, other] = await context.createTwo();
    same(await other.collections?.(), [], "collections", "list nothing in an empty database");
    await put(owner, { state: "a" }, { key: "bob", state: "b" }, { collection: "shop/Cart", alarms: { expire: AT } });
    const found = (await other.collections?.())?.toSorted();
    same(found, ["shop/Cart", "shop/cart"], "collections", "list each once, also one with nothing but alarms");
  });

  it("many nodes can claim one record at once, each with others", [], async (context) => {
    const stores = [...(await context.createTwo()), ...(await context.createTwo())];
    const shared = idOf({ collection: "shop/~identity" });
    const versions: unknown[] = [];
    for (let round = 0; round < 4; round++) {
      const claims = stores.map((store, at) => store.claim([idOf({ key: `k${at}` }), shared]));
      versions.push(...(await Promise.all(claims)).map((records) => records[1]?.version));
    }
    check(new Set(versions).size === versions.length, "two claims got one version: raise it in one atomic step.");
  });
});
