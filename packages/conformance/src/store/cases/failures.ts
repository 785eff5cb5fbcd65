import { toDiscoveryError } from "@rollcall/core/adapter";
import type { Store } from "@rollcall/core/store";
import { leftovers } from "../../discovery/context/active-resources.js";
import { check, outcome } from "../../verdict.js";
import { group, type StoreContext } from "../context/context.js";
import { AT, claim, commit, dueOf, EMPTY, holds, KEY, keysOf, put, same, writeOf } from "../context/records.js";
import { claimsAbove, useUp } from "./versions.js";

const CONTENT = { state: "confirmed", alarms: { expire: AT } };
const DURABLE = "resolve only after the database has made the write durable";

async function allReject({ timing }: StoreContext, store: Store, version: number, advice: string): Promise<void> {
  const requests: Record<string, Promise<unknown>> = {
    claim: claim(store, { key: "bob" }),
    commit: store.commit([writeOf(version, CONTENT)]),
    due: dueOf(store),
    keys: keysOf(store),
  };
  const checks = Object.entries(requests).map(async ([method, request]) => {
    const { state } = await outcome(request, timing.settleMs);
    check(state === "rejected", `${method} is ${state} instead of rejected: ${advice}.`);
  });
  await Promise.all(checks);
}

/** What a confirmation promises. */
export const durability = group("durability", (it) => {
  it("another node sees a write as soon as its commit resolves", [], async (context) => {
    const [owner, other] = await context.createTwo();
    for (let round = 0; round < 5; round++) {
      await put(owner, { state: `${round}`, alarms: { expire: AT + round } });
      same(await dueOf(other), [{ key: KEY, at: AT + round }], "due", DURABLE);
      await put(owner, { state: `${round} again` });
      await holds(other, { state: `${round} again`, alarms: { expire: AT + round } }, DURABLE);
    }
  });

  it("records outlive the store that wrote them", [], async (context) => {
    const store = await context.create();
    await put(store, CONTENT);
    await store[Symbol.asyncDispose]?.();
    await holds(await context.create(), CONTENT, "delete nothing when a store starts or is disposed");
  });

  it("confirmed writes survive a crash of the database", ["restart"], async (context) => {
    const store = await context.create();
    await put(store, CONTENT);
    await context.restart();
    await context.recovered(store);
    await holds(store, CONTENT, DURABLE);
  });

  it("a version is not repeated after a crash of the database", ["restart"], async (context) => {
    const store = await context.create();
    await useUp(store, { state: null, isLast: true });
    const earlier = await claim(store);
    await context.restart();
    await context.recovered(store);
    await claimsAbove(store, earlier, "a claim has to be as durable as a commit");
  });
});

/** Outages, and the end of a store. */
export const failures = group("failures", (it) => {
  it("requests reject while the database refuses connections, and succeed afterwards", ["door"], async (context) => {
    const { store, door } = await context.createWithDoor();
    const version = await claim(store);
    await door.refuse();
    await allReject(context, store, version, "never turn an error into a result");
    await door.open();
    await context.recovered(store);
    await put(store, CONTENT);
  });

  it("a commit without a connection fails with an error after which nodes repeat it", ["door"], async (context) => {
    const { store, door } = await context.createWithDoor();
    const write = writeOf(await claim(store), CONTENT);
    await door.refuse();
    const refusal = store.commit([write]).then(
      () => ({}),
      (error: unknown) => ({ ...Object(Object(error).cause), ...Object(error), code: toDiscoveryError(error).code }),
    );
    await allReject(context, store, write.version, "never turn an error into a result");
    const advice = "give it the code UNAVAILABLE or TIMED_OUT, or none, and neither isRejected nor locked";
    const { code, isRejected, locked } = await refusal;
    check(
      ["UNAVAILABLE", "TIMED_OUT"].includes(code) && !isRejected && !locked?.length,
      `its error fails the call at once: ${advice}.`,
    );
  });

  it("requests reject if the database does not respond", ["door"], async (context) => {
    const { store, door } = await context.createWithDoor();
    const version = await claim(store);
    await door.stall();
    await allReject(context, store, version, "give each request a timeout, as defineStore does");
  });

  it("a commit that arrives after the claim of another node changes nothing", ["door"], async (context) => {
    const { store, door } = await context.createWithDoor();
    const next = await context.create();
    const old = await claim(store);
    await door.stall();
    const late = outcome(store.commit([writeOf(old, CONTENT)]), context.timing.settleMs);
    const version = await claim(next);
    await door.open();
    const result = await late;
    const advice = "compare the version in the database";
    if (result.state === "fulfilled") same(result.value, ["fenced"], "the late commit", advice);
    await commit(next, writeOf(version));
    await holds(next, EMPTY, advice);
  });

  it("a disposed store leaves no handles open", ["handles"], async (context) => {
    const left = await leftovers(async () => {
      const store = await context.create();
      await put(store, CONTENT);
      await store[Symbol.asyncDispose]?.();
    }, context.timing.settleMs);
    check(left === "", `still open after dispose: ${left}. Close connections and timers in dispose.`);
  });
});
