import type { RecordWrite, Store, StoredRecord } from "@rollcall/core/store";
import { pause } from "../../lease/context/context.js";
import { check, fail, showError } from "../../verdict.js";
import { group } from "../context/context.js";
import {
  AT,
  type Content,
  claim,
  claimAll,
  commit,
  contentOf,
  dueOf,
  EMPTY,
  keysOf,
  numbered,
  prepare,
  put,
  read,
  same,
  writeOf,
} from "../context/records.js";

/** How often a race is run. */
const ROUNDS = 12;
/** How long a claim starts after a commit, in milliseconds. With a negative time, it starts first. */
const LEADS_MS = [-2, -1, 0, 0, 0, 1, 1, 2, 3, 5];

const contentFor = (number: number): Content => ({ state: `${number}`, alarms: { expire: AT + number } });
const idsOf = (count: number) => numbered(count).map((key) => ({ key }));

async function after<T>(ms: number, start: () => Promise<T>): Promise<T> {
  if (ms > 0) await pause(ms);
  return start();
}

/** Sends the entries through one store, and at once in the opposite order through the other. */
async function crossing<Entry, Result>(
  [one, other]: readonly [Store, Store],
  entries: readonly Entry[],
  send: (store: Store, entries: readonly Entry[]) => Promise<readonly Result[]>,
): Promise<(readonly [Result, Result])[]> {
  const [first, second] = await Promise.all([send(one, entries), send(other, entries.toReversed())]).catch((error) =>
    fail(`a batch failed with ${showError(error)}: lock records in one order, so that no deadlock occurs.`),
  );
  return first.map((result, index) => [result, second.at(-1 - index) as Result]);
}

/** Many records in one request. */
export const batches = group("batches", (it) => {
  it("an empty batch has an empty result", [], async (context) => {
    const store = await context.create();
    const results = await Promise.all([store.claim([]), store.commit([])]).catch(showError);
    same(results, [[], []], "claim and commit", "accept an empty array");
  });

  it("a claim returns new and existing records in the order of its ids", [], async (context) => {
    const store = await context.create();
    await put(store, ...[1, 2, 3].map((number) => ({ key: `k${number}`, ...contentFor(number) })));
    const found = await read(store, [{ key: "k3" }, { key: "new" }, { key: "k1" }, { key: "k2" }]);
    same(found, [contentFor(3), EMPTY, contentFor(1), contentFor(2)], "claim", "keep the order of the ids");
  });

  it("a fenced write does not affect the others of its batch", [], async (context) => {
    const [owner, other] = await context.createTwo();
    const changes = [3, 1, 4, 2].map((number) => ({ key: `k${number}`, ...contentFor(number) }));
    const writes = await prepare(owner, changes);
    await claim(other, { key: "k1" });
    const advice = "decide each write alone, and keep the order of the writes";
    same(await owner.commit(writes), ["ok", "fenced", "ok", "ok"], "commit", advice);
    same(await read(other, changes), [contentFor(3), EMPTY, contentFor(4), contentFor(2)], "claim", advice);
  });

  it("a batch can have 1,000 entries", [], async (context) => {
    const store = await context.create();
    const keys = numbered(1_000);
    const changes = keys.map((key, index) => ({ key, shard: index, ...contentFor(index) }));
    await put(store, ...changes);
    const advice = "accept 1,000 entries in a request and in its result";
    const expected = keys.map((_, index) => contentFor(index));
    same(await read(store, changes), expected, "claim", advice);
    same(await keysOf(store), keys, "keys", advice);
    same((await dueOf(store)).length, keys.length, "the length of the result of due", advice);
  });
});

/** Two nodes at once. */
export const races = group("races", (it) => {
  it("of two claims at once, each gets its own version, and the higher one can write", [], async (context) => {
    const stores = await context.createTwo();
    for (let round = 0; round < ROUNDS; round++) {
      const id = { key: `k${round >> 1}` }; // A new record, and then an existing one.
      const [one, other] = await Promise.all([claim(stores[0], id), claim(stores[1], id)]);
      check(one !== other, `two claims got the version ${one}: raise and read it in one atomic step.`);
      await commit(stores[0], writeOf(Math.max(one, other), id));
    }
  });

  it("of two commits with one version, exactly one is applied", [], async (context) => {
    const stores = await context.createTwo();
    const advice = "compare the version and write in one atomic step";
    for (let round = 0; round < ROUNDS; round++) {
      const version = await claim(stores[0]);
      const sending = stores.map((store, index) => store.commit([writeOf(version, contentFor(2 * round + index))]));
      const results = (await Promise.all(sending)).flat();
      same(results.toSorted(), ["fenced", "ok"], "the two commits", advice);
      same(await read(stores[1]), [contentFor(2 * round + results.indexOf("ok"))], "claim", advice);
    }
  });

  it("a claim during a commit sees its state and its alarms, or fences it", [], async (context) => {
    const [former, next] = await context.createTwo();
    const ids = idsOf(20);
    const expected = ids.map(() => EMPTY);
    const advice = "write a record in one transaction, and read its state and alarms after the claim has locked it";
    for (const [round, leadMs] of [...LEADS_MS, ...LEADS_MS, ...LEADS_MS].entries()) {
      const changes = ids.map((id) => ({ ...id, ...contentFor(round) }));
      const writes = await prepare(former, changes);
      const [results, records] = await Promise.all([
        after(-leadMs, () => former.commit(writes)),
        after(leadMs, () => claimAll(next, ids)),
      ]);
      for (const [index, result] of results.entries()) if (result === "ok") expected[index] = contentFor(round);
      same(records.map(contentOf), expected, "a claim during a commit", advice);
      await commit(next, ...records.map(({ version }, index) => writeOf(version, ids[index])));
    }
    same(await read(next, ids), expected, "claim", advice);
  });

  it("batches in opposite orders both succeed", [], async (context) => {
    const stores = await context.createTwo();
    const ids = idsOf(200);
    const advice = "compare the version and write in one atomic step";
    for (let round = 0; round < ROUNDS / 3; round++) {
      const claimed = await crossing<{ key: string }, StoredRecord>(stores, ids, claimAll);
      const writes = claimed.map(([one, other], index): RecordWrite => {
        check(one.version !== other.version, "two claims got one version: raise and read it in one atomic step.");
        return writeOf(Math.max(one.version, other.version), { ...ids[index], ...contentFor(round) });
      });
      const committed = await crossing(stores, writes, (store, entries) => store.commit(entries));
      for (const results of committed) same(results.toSorted(), ["fenced", "ok"], "the two commits", advice);
    }
  });
});
