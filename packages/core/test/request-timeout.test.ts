import { getEventListeners } from "node:events";
import { expect, it, vi } from "vitest";
import { withTimeout } from "../src/adapter/index.js";
import { sleep } from "../src/index.js";
import { world } from "./support/world.js";

/** A request that takes so long, whatever its signal says. */
function request(ms: number) {
  const { clock } = world();
  const caller = new AbortController();
  const onLate = vi.fn();
  const signals: AbortSignal[] = [];
  const act = async (signal: AbortSignal) => {
    signals.push(signal);
    await sleep(clock, ms);
    return "result";
  };
  const limits = { clock, timeoutMs: 1_000, signal: caller.signal, late: () => "late" };
  const start = () => withTimeout(limits, act, onLate).catch((reason) => `${reason} at ${clock.now()}`);
  return { caller, clock, onLate, signals, start };
}

it("a request that ends in time is never aborted, and leaves no listener on the caller's signal", async () => {
  const { caller, clock, onLate, signals, start } = request(999);
  expect(await clock.settle(start())).toBe("result");
  expect(getEventListeners(caller.signal, "abort")).toEqual([]);
  await clock.advance(5_000);
  expect([signals[0]?.aborted, onLate.mock.calls]).toEqual([false, []]);
});

it("a request that hangs fails at its timeout, and its late result is handed over", async () => {
  const { clock, onLate, signals, start } = request(3_000);
  expect([await clock.settle(start()), signals[0]?.reason]).toEqual(["late at 1000", "late"]);
  await clock.advance(5_000);
  expect(onLate.mock.calls).toEqual([["result"]]);
});

it("a request fails with the reason of its caller, and is not begun after an abort", async () => {
  const { caller, clock, signals, start } = request(3_000);
  const running = start();
  caller.abort("left");
  expect([await clock.settle(running), await start(), signals.length]).toEqual(["left at 0", "left at 0", 1]);
});
