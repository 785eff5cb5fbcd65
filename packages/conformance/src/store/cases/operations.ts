import type { RecordWrite, Store } from "@rollcall/core/store";
import { check, outcome } from "../../verdict.js";
import { group, type StoreContext } from "../context/context.js";
import {
  AT,
  claim,
  commit,
  dueOf,
  EMPTY,
  idOf,
  keysOf,
  prepare,
  put,
  read,
  same,
  writeOf,
} from "../context/records.js";

const CONTENT = { state: "confirmed", alarms: { expire: AT } };
const REFUSED = "refused";

async function isConfirmed({ timing }: StoreContext, store: Store, write: RecordWrite): Promise<boolean> {
  const result = await outcome(store.commit([write]), timing.settleMs);
  return result.state === "fulfilled" && result.value[0] === "ok";
}

/** What the operators of a database do to it, and what they see of it. */
export const operations = group("operations", (it) => {
  it("a record that the database refuses is neither confirmed nor applied in part", ["refuse"], async (context) => {
    const store = await context.create();
    const ids = [{ key: "a" }, { key: "b" }, { key: "c" }];
    const writes = await prepare(
      store,
      ids.map((id) => ({ ...id, ...CONTENT, ...(id.key === "b" && { state: REFUSED }) })),
    );
    await context.backend.refuse?.(REFUSED);
    const result = await outcome(store.commit(writes), context.timing.settleMs);
    check(
      result.state === "rejected",
      `commit is ${result.state} instead of rejected: never turn an error into a result.`,
    );
    const { isRejected } = { ...Object(Object(result.reason).cause), ...Object(result.reason) };
    if (isRejected === true) {
      const others = writes.filter(({ state }) => state !== REFUSED);
      same(
        await store.commit(others),
        ["ok", "ok"],
        "the repeated commit",
        "set isRejected only if nothing has changed",
      );
    }
    same(await read(store, [{ key: "b" }]), [EMPTY], "claim", "change the state and the alarms of a record together");
  });

  it("a store whose tables vanish confirms nothing, and does not create them again", ["vanish"], async (context) => {
    const store = await context.create();
    const write = writeOf(await claim(store), CONTENT);
    await context.backend.vanish?.();
    for (let round = 0; round < 3; round++) {
      check(!(await isConfirmed(context, store, write)), "a write was confirmed: check that the data still exists.");
      const { state } = await outcome(claim(store), context.timing.settleMs);
      check(
        state === "rejected",
        `claim is ${state} instead of rejected: create tables only before the first request.`,
      );
    }
  });

  it("a write is not confirmed after the database has gone back", ["backUp"], async (context) => {
    const store = await context.create();
    const version = await claim(store);
    const restore = await context.backend.backUp?.();
    await commit(store, writeOf(version, CONTENT));
    await restore?.();
    const isOk = await isConfirmed(context, store, writeOf(version + 1, CONTENT));
    check(!isOk, "a version that the database has lost was accepted: compare versions for equality, in the database.");
    const found = await outcome(Promise.resolve(store.read?.([idOf()])), context.timing.settleMs);
    if (found.state !== "fulfilled" || found.value === undefined) return;
    same(found.value, [{ version, state: null, alarms: [] }], "read", "read from the database, without a cache");
  });

  it("a commit that is not durable is not confirmed", ["withoutDurability"], async (context) => {
    const store = await context.create();
    const write = writeOf(await claim(store), CONTENT);
    await context.backend.withoutDurability?.(async () => {
      check(
        !(await isConfirmed(context, store, write)),
        "it was confirmed: reject if the wait for durability ends early.",
      );
    });
  });

  it("an empty write is not confirmed before it is durable", ["withoutDurability"], async (context) => {
    const store = await context.create();
    const write = writeOf(await claim(store), {});
    await context.backend.withoutDurability?.(async () => {
      const why = "nodes take its response as the proof that the write before it is durable";
      check(!(await isConfirmed(context, store, write)), `it was confirmed: ${why}.`);
    });
  });

  it("keys, states and the names of alarms stay out of the log of the database", ["log"], async (context) => {
    const store = await context.create();
    const key = "private-key";
    await put(store, { key, state: "private-state", alarms: { "private-alarm": AT } });
    await Promise.all([store.peek?.([idOf({ key })]), store.read?.([idOf({ key })]), keysOf(store, key)]);
    await dueOf(store, { after: { key, at: AT } });
    const [found] = /private-(key|state|alarm)/.exec((await context.backend.log?.()) ?? "") ?? [];
    check(found === undefined, `the log contains ${found}: pass values as parameters, not in the statement.`);
  });

  it("other users have no access to the records of a new store", ["isPublic"], async (context) => {
    await put(await context.create(), CONTENT);
    check(!(await context.backend.isPublic?.()), "other users have access: create tables and files as private ones.");
  });
});
