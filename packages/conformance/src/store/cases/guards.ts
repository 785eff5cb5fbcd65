import type { RecordId, RecordWrite, Store, StoredRecord } from "@rollcall/core/store";
import { check } from "../../verdict.js";
import { group } from "../context/context.js";
import {
  AT,
  type Change,
  claim,
  commit,
  contentOf,
  EMPTY,
  holds,
  idOf,
  keysOf,
  numbered,
  put,
  read,
  same,
  writeOf,
} from "../context/records.js";

const GUARD = { collection: "shop/$/slots", key: "cart/0" };
const PEEKED = { collection: "shop/~identity", key: "copy/0" };
const CONTENT = { state: "kept", alarms: { expire: AT } };
/** Stores have shortcuts for a lone record, and for many. */
const SIZES = [1, 3, 20];

/** Claims as a node does for its actors. The first result is that of {@link PEEKED}. */
function load(store: Store, ids: readonly Change[]): Promise<readonly StoredRecord[]> {
  const guardOf = ({ collection }: RecordId) => (collection === PEEKED.collection ? undefined : GUARD);
  return store.claim([PEEKED, ...ids.map((id) => idOf(id))], { peeked: PEEKED, guardOf, maxBytes: 1_000_000 });
}

async function prepareGuarded(store: Store, changes: readonly Change[]): Promise<RecordWrite[]> {
  const [, ...records] = await load(store, changes);
  return records.map(({ guard, version }, at) => writeOf(version, { ...changes[at], ...(guard && { guard }) }));
}

const changesOf = (size: number, change: Change) =>
  numbered(size).map((key) => ({ ...change, key: `${size} 鍵 ${key}` }));

/** `peeked` and `guardOf` of a claim. A store that ignores both passes, too. */
export const guards = group("guards", (it) => {
  it("a peeked record is returned with its state, and with the version 0 unless it is claimed", [], async (context) => {
    const store = await context.create();
    for (const size of SIZES) {
      const before = await claim(store, PEEKED);
      await commit(store, writeOf(before, { ...PEEKED, state: "identity" }));
      const [{ state, version }] = (await load(store, changesOf(size, {}))) as [StoredRecord];
      same(state, "identity", "claim", "return the state of the peeked record");
      check(
        version === 0 || version > before + 1,
        "claim repeated a version: return 0 for a record that is only read.",
      );
      await commit(store, writeOf(version || before + 1, PEEKED));
    }
  });

  it("with a guard, a record that exists is claimed", [], async (context) => {
    const [former, next] = await context.createTwo();
    await claim(former, GUARD);
    for (const content of [CONTENT, { ...CONTENT, state: "x".repeat(20_000) }]) {
      for (const changes of SIZES.map((size) => changesOf(size, content))) {
        await put(former, ...changes);
        const late = await prepareGuarded(former, changes);
        const [, ...records] = await load(next, changes);
        same(
          records.map(contentOf),
          changes.map(() => content),
          "claim",
          "return each whole record",
        );
        same(
          await former.commit(late),
          late.map(() => "fenced"),
          "commit",
          "raise the version of a record that exists",
        );
      }
    }
  });

  it("with a guard, a first write is applied once", [], async (context) => {
    const store = await context.create();
    await put(store, GUARD, { key: "3 鍵 k0001", state: "earlier" });
    for (const size of SIZES) {
      const content = size === 1 ? { ...CONTENT, alarms: {} } : CONTENT;
      const changes = changesOf(size, content);
      const writes = await prepareGuarded(store, changes);
      await commit(store, ...writes);
      same(
        await store.commit(writes),
        writes.map(() => "fenced"),
        "commit",
        "create only a record that is missing",
      );
      await commit(store, ...writes.map(({ key, version }) => writeOf(version + 1, { key })));
      same(
        await read(store, changes),
        changes.map(() => content),
        "claim",
        "apply the whole write",
      );
    }
  });

  it("with a guard, the next owner fences a first write", [], async (context) => {
    const [former, next] = await context.createTwo();
    for (const changes of SIZES.map((size) => changesOf(size, { state: "late" }))) {
      await claim(former, GUARD);
      const late = await prepareGuarded(former, changes);
      await claim(next, GUARD);
      await load(next, changes);
      same(
        await former.commit(late),
        late.map(() => "fenced"),
        "commit",
        "compare the version of the guard",
      );
    }
    const late = await prepareGuarded(former, [CONTENT]);
    await claim(next);
    same(await former.commit(late), ["fenced"], "commit", "create only a record that is missing");
    await holds(next, EMPTY, "a fenced write must change nothing");
  });

  it("with a guard, a first write that races with the next owner is either loaded or fenced", [], async (context) => {
    const [former, next] = await context.createTwo();
    await claim(former, GUARD);
    for (const key of numbered(20)) {
      const writes = await prepareGuarded(former, [{ key, state: "raced" }]);
      const [[result], [, record]] = await Promise.all([
        former.commit(writes),
        claim(next, GUARD).then(() => load(next, [{ key }])),
      ]);
      same(
        record?.state,
        result === "ok" ? "raced" : null,
        "claim",
        "keep the guard locked until the write is visible",
      );
    }
  });

  it("with a guard, a write without content leaves no key", [], async (context) => {
    const store = await context.create();
    await claim(store, GUARD);
    await commit(store, ...(await prepareGuarded(store, [{ isLast: true }])));
    same(await keysOf(store), [], "keys", "create the record without a state");
  });
});
