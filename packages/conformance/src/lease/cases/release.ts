import { isDiscoveryError } from "@rollcall/core";
import { leftovers, ROUNDS } from "../../discovery/context/active-resources.js";
import { DEPARTURE_MS } from "../../discovery/context/watcher.js";
import { CONNECTING_MS, inBlackHole } from "../../proxy/black-hole.js";
import { FaultProxy } from "../../proxy/fault-proxy.js";
import { check, outcome } from "../../verdict.js";
import { group, KEY, pause } from "../context/context.js";

const SOON = "a key that is released has to be free at once, and not only when its time is over";

/** Release, abort and dispose. */
export const release = group("release", (it) => {
  it("a released key can be acquired at once, with a higher token", [], async (context) => {
    const a = await context.create();
    const b = await context.create();
    let last = 0;
    for (const [lease, owner] of [
      [a, "a"],
      [b, "b"],
      [a, "a"],
    ] as const) {
      const held = await context.takeWithin(context.timing.settleMs, lease, owner, SOON);
      check(
        Number.isSafeInteger(held.token) && held.token > last,
        `the token ${held.token} follows ${last}: tokens must be safe integers that grow, also after a release.`,
      );
      last = held.token;
      await held.release();
    }
  });

  it("tokens grow over a restart of the registry", ["restart"], async (context) => {
    const before = await context.take(await context.create(), "a");
    await before.release();
    await context.restart();
    const after = await context.takeWithin(context.timing.expiryMs, await context.create(), "b", SOON);
    check(after.token > before.token, `the token ${after.token} follows ${before.token}: store the last token.`);
  });

  it("release can be called repeatedly, and does not take the key from the next owner", [], async (context) => {
    const first = await context.take(await context.create(), "a");
    await Promise.all([first.release(), first.release()]);
    check(!first.lost.aborted, "lost must not abort when the owner releases the key.");
    await context.takeWithin(context.timing.settleMs, await context.create(), "b", SOON);
    await first[Symbol.asyncDispose]();
    await context.staysHeld(await context.create(), "a former owner released it: release only once, and only its own");
  });

  it("a former owner does not release the lease of the next one", ["forget"], async (context) => {
    const first = await context.take(await context.create(), "a");
    await context.forget(KEY);
    await context.takeWithin(context.timing.expiryMs, await context.create(), "b", "the registry has lost the lease");
    await first.release();
    await context.staysHeld(await context.create(), "a former owner released it: give must compare the acquisition");
  });

  it("an aborted request takes nothing", [], async (context) => {
    const lease = await context.create();
    const reason = new Error("too late");
    const result = await outcome(lease.acquire(KEY, { owner: "a", signal: AbortSignal.abort(reason) }), 1_000);
    check(
      result.state === "rejected" && result.reason === reason,
      "acquire with an aborted signal must reject with the signal's reason.",
    );
    await context.take(await context.create(), "b");
  });

  it("a request that was given up is released if it succeeds late", ["door"], async (context) => {
    const { lease, door } = await context.createWithDoor();
    // Opens the connection, so that the stalled request is the one that takes the key.
    await context.take(lease, "a", "other");
    await door.stall();
    const abort = new AbortController();
    const reason = new Error("given up");
    const asking = lease.acquire(KEY, { owner: "a", signal: abort.signal });
    asking.catch(() => {});
    await pause(100);
    abort.abort(reason);
    const result = await outcome(asking, 1_000);
    check(
      result.state === "rejected" && result.reason === reason,
      "acquire must reject with the signal's reason as soon as that aborts.",
    );
    await door.open();
    await pause(100);
    const late = "the registry carried out the request after the abort: wait for its answer, and then release the key";
    await context.takeWithin(context.timing.settleMs, await context.create(), "b", late);
  });

  it(
    "a request that was given up does not take the key from a later one of the same owner",
    ["door"],
    async (context) => {
      const { lease, door } = await context.createWithDoor();
      await context.take(lease, "a", "other");
      await door.stall();
      const abort = new AbortController();
      const asking = lease.acquire(KEY, { owner: "a", signal: abort.signal });
      asking.catch(() => {});
      await pause(100);
      abort.abort();
      const later = await context.take(await context.create(), "a");
      await door.open();
      await pause(lease.ttlMs / 2);
      check(!later.lost.aborted, "the later lease was lost: write only if the record is still the one that was read.");
      await context.staysHeld(
        await context.create(),
        "a delayed request of the same owner took the key and released it",
      );
    },
  );

  it("dispose releases all keys, after lost has aborted", [], async (context) => {
    const lease = await context.create();
    const held = await context.take(lease, "a");
    await Promise.all([lease[Symbol.asyncDispose]?.(), lease[Symbol.asyncDispose]?.()]);
    check(held.lost.aborted, "dispose must abort lost, because the work under the lease has to stop.");
    await context.takeWithin(context.timing.settleMs, await context.create(), "b", SOON);
    const result = await outcome(lease.acquire(KEY, { owner: "a" }), 1_000);
    check(
      result.state === "rejected" && isDiscoveryError(result.reason) && result.reason.code === "DISPOSED",
      "acquire after dispose must reject with the code DISPOSED.",
    );
  });

  it("a disposed lease leaves no handles open", ["handles"], async (context) => {
    const left = await leftovers(async () => {
      const lease = await context.create();
      await (await context.take(lease, "a")).release();
      await lease[Symbol.asyncDispose]?.();
    }, context.timing.settleMs);
    check(left === "", `still open after dispose: ${left}. Close connections and timers in dispose.`);
  });

  it(
    "a lease that is disposed while it connects leaves no handles open",
    ["handles", "door", "connecting"],
    async (context) => {
      const nodes = await Promise.all(Array.from({ length: 1 + ROUNDS }, () => context.createWithDoor()));
      const doors = nodes.map(({ door }) => door);
      const use = async () => {
        const lease = nodes.pop()?.lease;
        await outcome(Promise.resolve(lease?.acquire(KEY, { owner: "a" })), DEPARTURE_MS);
        await lease?.[Symbol.asyncDispose]?.();
      };
      // Other doors can only stall.
      for (const door of doors) await door.stall();
      const proxies = doors.filter((door) => door instanceof FaultProxy);
      const left = await inBlackHole(proxies, () => leftovers(use, CONNECTING_MS));
      check(left === "", `still open after dispose: ${left}. Destroy sockets that are still connecting.`);
    },
  );
});
