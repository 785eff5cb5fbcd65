import type { Store } from "@rollcall/core/store";
import { check } from "../../verdict.js";
import { group } from "../context/context.js";
import { AT, type Change, claim, commit, dueOf, EMPTY, holds, keysOf, put, same, writeOf } from "../context/records.js";

const KEPT = { state: "kept", alarms: { stays: AT, ends: AT } };
const LATE: Change = { state: "late", alarms: { stays: AT + 1, ends: null, starts: AT } };
/** More commits than a counter of claims could catch up with. */
const COMMITS = 20;

async function isFenced(store: Store, version: number, change: Change, advice: string): Promise<void> {
  same(await store.commit([writeOf(version, change)]), ["fenced"], "commit", advice);
}

/** Claims a record and commits several times. Returns the version that the record has after that. */
export async function useUp(store: Store, last: Change): Promise<number> {
  let version = await claim(store);
  for (let count = 0; count < COMMITS; count++) await commit(store, writeOf(version++, { state: `${count}` }));
  await commit(store, writeOf(version++, last));
  return version;
}

export async function claimsAbove(store: Store, earlier: number, advice: string): Promise<void> {
  const version = await claim(store);
  check(version > earlier, `claim gave the version ${version} to a record that has had ${earlier}: ${advice}.`);
}

/** Loading is fencing. */
export const versions = group("versions", (it) => {
  it("each claim gives a higher version", [], async (context) => {
    const [one, other] = await context.createTwo();
    for (const next of [one, other]) await claimsAbove(next, await claim(one), "raise the version in each claim");
  });

  it("a claim fences the writes of the former owner", [], async (context) => {
    const [former, next] = await context.createTwo();
    const old = await claim(former);
    const version = await claim(next);
    await isFenced(former, old, { state: "late" }, "compare the version in the database");
    await commit(next, writeOf(version, { state: "new" }));
  });

  it("a fenced write changes neither the state, the alarms nor the version", [], async (context) => {
    const [former, next] = await context.createTwo();
    const old = await claim(former);
    const version = await claim(next);
    await commit(next, writeOf(version, KEPT));
    await isFenced(former, old, LATE, "compare the version in the database");
    await isFenced(former, old, { state: null, isLast: true }, "compare the version also if isLast is set");
    await commit(next, writeOf(version + 1));
    await holds(next, KEPT, "a fenced write must change nothing");
  });

  it("a commit adds 1 to the version, so that its repetition is fenced", [], async (context) => {
    const store = await context.create();
    let version = await claim(store);
    for (const change of [{ state: "first" }, { alarms: { expire: AT } }, { state: "first" }, { state: null }]) {
      await commit(store, writeOf(version, change));
      await isFenced(store, version++, change, "add 1 to the version in each write");
    }
  });

  it("a write without changes checks the version and adds 1", [], async (context) => {
    const store = await context.create();
    const version = await claim(store);
    await commit(store, writeOf(version));
    await isFenced(store, version, {}, "treat a write without changes like any other");
    await commit(store, writeOf(version + 1));
  });

  it("a write with a later version is fenced", [], async (context) => {
    const store = await context.create();
    await isFenced(store, (await claim(store)) + 1, LATE, "the versions must be equal");
  });

  it("a write to a record that was never claimed is fenced", [], async (context) => {
    const store = await context.create();
    for (const version of [0, 1]) await isFenced(store, version, LATE, "only claim creates records");
    await holds(store, EMPTY, "a fenced write must change nothing");
  });

  it("a claim gives a version above those that commits have reached", [], async (context) => {
    const [one, other] = await context.createTwo();
    await claimsAbove(other, await useUp(one, { state: null }), "count the versions of commits, too");
  });

  it("a version is not repeated after the last write of a record", [], async (context) => {
    const [one, other] = await context.createTwo();
    for (const next of [other, one]) {
      const earlier = await useUp(one, { state: null, isLast: true });
      await claimsAbove(next, earlier, "keep the record, or keep the highest version of all removed records");
    }
  });

  it("the last write of a record applies its deletions", [], async (context) => {
    const store = await context.create();
    await put(store, KEPT);
    await put(store, { state: null, alarms: { stays: null, ends: null }, isLast: true });
    const advice = "delete the state and the alarms also if isLast is set";
    same([await keysOf(store), await dueOf(store)], [[], []], "keys and due", advice);
    await holds(store, EMPTY, advice);
  });

  it("due and keys change nothing", [], async (context) => {
    const [owner, other] = await context.createTwo();
    const version = await claim(owner);
    await commit(owner, writeOf(version, KEPT));
    await dueOf(other);
    await keysOf(other);
    await commit(owner, writeOf(version + 1));
    await holds(owner, KEPT, "only a write removes an alarm");
  });
});
