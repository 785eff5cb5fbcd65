import { setImmediate } from "node:timers/promises";
import { realTimers } from "@rollcall/core/internal";
import { vi } from "vitest";

/** More event loop turns than any sequence of requests to the in-process registry takes. */
const TURNS = 24;

/**
 * Runs a function with a virtual clock, which jumps to the next timer whenever nothing else can happen. So the result
 * does not depend on the machine's speed or load. Not for functions that count real timers.
 */
export async function inVirtualTime<T>(run: () => Promise<T>): Promise<T> {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance"] });
  // `systemClock` would also follow real time.
  const real = { ...realTimers };
  Object.assign(realTimers, { setTimeout, clearTimeout });
  try {
    let over = false;
    const running = run().finally(() => {
      over = true;
    });
    running.catch(() => {});
    while (!over) {
      for (let turn = 0; turn < TURNS; turn++) await setImmediate();
      if (!over) vi.advanceTimersToNextTimer();
    }
    return await running;
  } finally {
    Object.assign(realTimers, real);
    vi.useRealTimers();
  }
}
