import { expect, it } from "vitest";
import { VirtualClock } from "../../../testkit/src/virtual-clock.js";
import { wallTime } from "../../src/adapter/index.js";
import { type LeaseRecord, versionedTake } from "../../src/lease/index.js";

/** One record, and a process that takes it. The server's clock can be ahead. */
function database(aheadMs = 0) {
  const clock = new VirtualClock();
  let held: LeaseRecord | undefined;
  let versions = 0;
  const process = (owner: string) => {
    const take = versionedTake(clock, {
      randomUUID: () => crypto.randomUUID(),
      read: async () => ({ held, timeMs: wallTime(clock) + aheadMs }),
      async replace(_, replacement) {
        if (replacement.held !== held) return false;
        held = { owner, token: replacement.token, version: `${++versions}`, ttlMs: 1_000, renewedMs: wallTime(clock) };
        return true;
      },
    });
    return () => take("billing", { owner, ttlMs: 1_000, signal: new AbortController().signal, started() {} });
  };
  return { clock, process };
}

it("one of two processes that read a free key together gets it", async () => {
  const { process } = database();
  const taken = await Promise.all([process("a")(), process("b")()]);
  expect(taken.map((each) => each !== undefined)).toEqual([true, false]);
});

it("a new process takes an expired key at once, with a higher token", async () => {
  const { clock, process } = database();
  const first = await process("a")();
  await clock.advance(1_000);
  expect((await process("b")())?.token).toBeGreaterThan(first?.token as number);
});

it("a server whose clock is ahead does not expire a holder", async () => {
  const { clock, process } = database(3_600_000);
  await process("a")();
  const second = process("b");
  expect(await second()).toBeUndefined();
  await clock.advance(1_000);
  expect(await second()).toBeDefined();
});
